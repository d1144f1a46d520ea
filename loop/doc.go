// Package loop runs background work only on the leader, and reports its results.
//
// Most services use it through Every and WhileLeader of package background. It has three kinds of loop:
//
//   - A [Ticker] runs a function, the pass, at a fixed interval while the replica leads.
//   - A [WhileLeader] calls a long-running function once per term.
//   - A [Gate] is for loops that run on every replica but contain a step that only the leader may do.
//
// The readiness probe [Ticker.Ready] reports the result of the last pass:
//
//	                 ┌────────────────────────────────────────────────┐
//	result of Boot ──┤ nil                                            │
//	                 │   │ a pass fails        ^                      │
//	                 │   v                     │ a pass succeeds, or  │
//	                 │ the error of the pass ──┘ a tick on a standby  │
//	                 └────────────────────────────────────────────────┘
//
// # Without package background
//
// Add the Run methods of the elector, the loops and the scheduled jobs to a worker.Supervisor, as the example does. A
// function of your own that you add runs on every replica. Then set what package background would set for you:
//
//   - Registerer, in the Config of each package. Without metrics, no alert reports work that fails.
//   - [Config.AtTermStart]. Without it, the first pass comes one period after the process starts, so frequent
//     deployments can postpone it for ever.
//   - A period of at most an hour, because a failed pass is not repeated before the next tick. For rarer work, use
//     package schedule.
//   - RetryExhausted in worker.Config. Without it, a function that fails for about five minutes stays stopped.
//   - A context from leader.Elector.WithDrain for the supervisor. Without it, SIGTERM cancels running work at once.
//
// In your readiness handler, call Ready of the supervisor and of each Ticker. In tests, set [Config.Leader] to a
// leadertest.Elector.
//
// # Invariants
//
//   - I1: A Ticker runs at most one pass at a time. A WhileLeader runs at most one call at a time.
//   - I2: Nothing runs on a standby, except the pass of [Ticker.Boot].
//   - I3: The context of a pass or call ends when the replica loses leadership.
//   - I4: A pass that ends because leadership was lost is not a failure. It does not change the readiness probe.
//   - I5: A pass that panics or calls runtime.Goexit is a failed pass. The Ticker continues.
//
// # Concurrency
//
// Ready and Gate.Open are safe for concurrent use. Run and Boot return an error while another call of either is active.
// Run waits for the function it calls.
//
// # Limits
//
// Leadership can overlap for a short time (see package leader), so two replicas may run the same pass at once. Write to
// the database with leader.BeginFunc, which keeps the old leader from committing. Make other work safe to repeat.
//
// A pass that ignores its context continues after the term has ended, and blocks its loop. So does the
// function of a WhileLeader, which then logs one warning.
//
// Ready only reports passes that have ended. A pass that hangs logs one warning, and
// plexsphere_background_loop_running stays 1. The warning comes when the pass has run for longer than both its Timeout
// and its period. For this warning, a period counts as at least one minute and at most ten.
package loop
