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
package lockwatch
