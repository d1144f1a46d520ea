// Package lockwatch reads pg_locks to find out which sessions hold PostgreSQL advisory locks.
//
// A [Watcher] keeps one connection to one server, the target. Once per interval, it looks who holds the locks. That is
// called a poll. Most polls do not read pg_locks, but only ask whether the known holders are gone. [Watcher.Snapshot]
// returns the result without waiting for the server:
//
//	                 poll succeeded
//	┌──────┐ ─────────────────────────────> ┌────┐
//	│ down │                                │ up │ ─┐ poll succeeded
//	└──────┘ <───────────────────────────── └────┘ <┘
//	    poll failed, or no poll for three intervals
//
// [LockState.Verdict] says whether the holder leads, and [Leadership] measures the gaps in which nobody does.
//
// # Who counts as a replica
//
// A replica that uses package leader takes a second advisory lock for its term, which every role can see. For a holder
// without that lock, the key decides. On a key that does not begin with 1886156915/, it counts as a replica. On the key
// of a named election, it does not. In the default election, it counts except in three cases:
//
//   - The lock has ExpectedApplicationNames, and its name matches none of them.
//   - The lock has none, and it has the default name of psql, pgcli, pgAdmin, DBeaver or DataGrip.
//   - Its last statement looks like an application's work, such as an INSERT or a SELECT with FROM. It is then probably
//     a connection that went back to a pool with the lock.
//
// # When a holder is silent
//
// The section of that name in docs/exporter.md says how long a holder may send no statement. The lock's check_interval
// there is [Lock.CheckInterval], the top-level one is [Config.CheckInterval], and none is [NoHeartbeat].
//
// Measuring a replica's interval takes about two checks. The Watcher cannot measure it if it polls too rarely to see
// each check, or if the real interval is less than half the configured one.
//
// If the Watcher cannot see a holder's statements, it cannot detect that the holder is silent or waiting. If it
// only cannot see the transactions for which the holder waits, it needs two polls.
//
// # The next poll
//
// One function, plan, decides what a poll does. The budget keeps the readings of pg_locks within MaxDutyCycle:
//
//	is there a holder to ask for? ── no ──> wait for the budget and the backoff, then READ
//	  │ yes
//	is one gone, or another lock without one? ── yes ──> READ if the budget allows it, else ASK
//	  │ no
//	can a holder's statement have released its lock? ── yes ──> READ if the budget allows two readings, else ASK
//	  │ no
//	is the last reading 15 seconds old? ── yes ──> READ if the budget allows two readings, else ASK
//	  │ no
//	ASK, and decide again with the answers
//
// With the default budget, a reading of 100 ms is followed by a pause of 5 seconds. One reading stays in reserve, so
// that the Watcher can usually look for a successor as soon as a leader is gone. If it knows of no leader and must wait
// for the budget, the leader is unknown. If a reading exceeds PollTimeout, the target is down, and the Watcher waits up
// to 30 seconds between attempts. If one of several hosts hangs, the same poll tries the next.
//
// On a direct connection, the query is a prepared statement, which the server logs as "EXECUTE read_pg_locks_…". Behind
// a pooler, every poll reads pg_locks, and the server plans the query each time.
//
// # Invariants
//
//   - I1: A Snapshot names a holder only if the last poll succeeded. Otherwise the holder is unknown.
//   - I2: Readers never wait for the server.
//   - I3: A term belongs to one backend. The Watcher recognizes a backend by its pid, its start time and the start time
//     of the server. If the role cannot see when the backend started, the other two are enough.
//   - I4: Ages and the times of terms come from the server's clock. The statement that reads the locks returns them.
//   - I5: What a poll saw expires after three poll intervals. Time that no poll saw counts neither as led nor as a gap.
//     A handover during that time is not measured.
//   - I6: A term ends once. The first successful poll of its lock on the same cluster decides whether it continues.
//     Polls of another cluster do not.
//   - I7: The locks of a hot standby are ignored, because they are not the primary's.
//   - I8: A poll only reads. It runs no functions of other roles. It leaves no settings on its session, because a
//     connection pooler may share that session.
//   - I9: The Watcher follows the address of the server. If new connections lead to another primary or database, it
//     leaves the old one within 30 seconds, or within one poll during the first minute on a hot standby. It never
//     leaves a server for a standby.
//   - I10: If an election has lost its leader for longer than a healthy handover takes, the Watcher looks for another
//     primary every five seconds while nobody leads. It does so for one minute, and at most once in ten minutes.
//   - I11: The Watcher follows its login. If a new connection would see the details of a holder, it sees them within 45
//     seconds, unless MaxDutyCycle delays the reading. The change of session ends no term and skips no poll.
//
// # Concurrency
//
// One goroutine polls. It owns the connection and all other state except the snapshot. Any goroutine may call
// [Watcher.Snapshot]. A returned [Snapshot] never changes, and its readers must not change it either.
//
// # Limits
//
// A Watcher sees only the locks that exist at the moment of a poll. It misses a term that starts and ends between two
// polls. It notices up to one interval late that a holder is gone. That includes an unlock on a session that lives on,
// if the role can see its statements and the budget allows a reading. Other changes show when it next reads pg_locks.
// So an unlock usually shows within two polls, but can take 15 seconds if the holder is unverified. The first leader of
// a database under [AllDatabases] can take as long.
//
// A gap is measured from the first to the last poll that sees no leader, so the real gap can be two poll intervals
// longer. The gap of a silent holder begins only with that verdict. If unknown time splits a gap, only its longest part
// is reported.
package lockwatch
