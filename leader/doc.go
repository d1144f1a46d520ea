// Package leader elects one leader among the replicas of a service, using a PostgreSQL advisory lock. The replica whose
// database session holds the lock leads, and all others are standbys.
//
// Every replica creates one [Elector] with [New], and calls [Elector.Run]:
//
//	elector, err := leader.New(leader.Config{Pool: pool, Registerer: prometheus.DefaultRegisterer})
//	if err != nil {
//		return err
//	}
//	var election sync.WaitGroup
//	election.Go(func() { elector.Run(ctx) })
//	defer election.Wait() // until ctx has ended and the lock is released
//
//	// Whenever work is due. On a standby, Do returns false and does not call the function.
//	ran, err := elector.Do(ctx, func(term context.Context) error {
//		return leader.BeginFunc(term, pool, writeInvoices)
//	})
//
// The time in which a replica leads is its term.
//
//   - [Elector.Run] takes part in the election until its context ends. Once per [Config.CheckInterval], a standby tries
//     the lock and the leader verifies it.
//   - [Elector.Do] runs one unit of work if the replica leads, with a context that ends with the term.
//   - [Elector.Term] returns such a context for work that sets its own pace. [Elector.Wait] blocks until there is one.
//   - [Elector.IsLeader] reports whether the replica leads, without a query.
//   - The plexsphere_background_leader gauge is 1 on the leader and 0 on a standby. [Config.Registerer] receives it.
//
// All methods are safe for concurrent use, but only one Run may be active. Most services use this package through
// package background, which also runs their loops and scheduled jobs.
//
// # What is guaranteed
//
// A replaced leader cannot commit a transaction of [BeginFunc]. That function ends the transaction with the guard, a
// statement that fails if the leader no longer has its lock. A new term begins only when no such transaction of an
// earlier term can still commit.
//
// You need the guard because two replicas can work at once. PostgreSQL grants the lock to one session at a time, but a
// network fault can hide from the leader that its session has ended. It then goes on for up to two CheckIntervals, and
// work that ignores its context for longer. Make all work without the guard safe in that case: use conditional updates
// or idempotency keys, or compare [Elector.Fence].
//
// A term ends when the lock session ends or a check fails, after three CheckIntervals without a good check, if the pool
// cannot work, and on [Elector.StepDown]. A leader that stops cleanly ends its term before it releases the lock.
//
// A connection pooler in transaction mode cannot carry a session lock. Behind one, no replica leads.
//
// docs/leader.md has all guarantees and the times of a takeover. To read the source, start at election.go.
package leader
