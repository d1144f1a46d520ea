// Package worker runs named workers and restarts those that fail, within a budget.
//
// A [Supervisor] starts all of its workers together. It restarts each worker on its own, so a failure does not affect
// the others.
//
//	          error, panic, or Goexit,
//	          budget left              ┌─────────┐
//	     ┌───────────────────────────> │ waiting │
//	     │                             └─────────┘
//	┌─────────┐ <─────────────────────────┘ after the backoff
//	│ running │
//	└─────────┘ ── error, panic, or Goexit, budget spent ──> exhausted: reported by Ready; see RetryExhausted
//	     │
//	     └─────── nil ──> finished: never restarted
//
// In every state, a worker stops when the context of [Supervisor.Run] ends.
//
// # Invariants
//
//   - I1: At most one call of a worker's function runs at a time.
//   - I2: A worker that fails is either restarted, or exhausted and reported by [Supervisor.Ready].
//   - I3: A worker starts at most 1 + Config.Restarts times within any Config.Window.
//   - I4: When the context of Run ends, a backoff ends at once and no worker starts.
//
// # Concurrency
//
// All methods are safe for concurrent use. Add returns an error after Run has started, and so does a second Run. Each
// worker runs in its own goroutine, and Run waits for it.
//
// # Limits
//
// Go cannot stop a goroutine that ignores its context. The Supervisor does not restart a worker that hangs, and Ready
// does not report it. Run waits for such a worker for at most Config.StopTimeout.
//
// A panic in a goroutine that a worker started itself ends the process.
//
// Workers are restarted independently. If two of them depend on each other, combine them into one.
package worker
