// Package background runs the background work of a service that has several replicas. Define the work, and call Run:
//
//	bg, err := background.New(background.Config{Pool: pool})
//
//	bg.Every("expire", time.Minute, expire)      // on the leader
//	bg.CronTx("invoices", "0 3 * * *", invoices) // commits at most once for a due time
//	bg.Cron("report", "@daily", report)          // can run again for a due time
//	bg.WhileLeader("archiver", archive)          // once in each term of the leader
//	bg.Everywhere("capacity", sample)            // on every replica
//
//	err = bg.Run(ctx) // until ctx ends, as on SIGTERM
//
// The replicas elect one leader through PostgreSQL. The time in which a replica leads is its term, and the context of
// the leader's work ends with it. Work that fails is tried again until it succeeds. At a stop, running work has 20
// seconds to finish.
//
// After a network fault, an old leader can work beside the new one for a few seconds. The transaction of CronTx is
// guarded: PostgreSQL refuses its commit if another replica has taken over. In other work, write with
// [leader.BeginFunc] to get the same guard.
//
// Metrics go to the default registry of Prometheus. Serve /metrics yourself, so that the alerts can see the work.
//
// The package connects the packages leader, loop, schedule and worker. docs/background.md is its guide.
package background
