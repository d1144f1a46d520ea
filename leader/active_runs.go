package leader

import (
	"context"
	"log/slog"
	"sync"
)

// activeRuns knows the calls of Run of the electors that share their metrics. Safe for concurrent use.
type activeRuns struct {
	mu       sync.Mutex // guards contexts
	contexts map[*Elector]context.Context
}

// add records a call of Run. It reports whether another elector takes part in the same election. One that has been told
// to stop does not count, because a reload may start its successor at once.
func (a *activeRuns) add(ctx context.Context, e *Elector) (hasTwin bool) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if a.contexts == nil {
		a.contexts = map[*Elector]context.Context{}
	}
	a.contexts[e] = ctx

	staying := 0
	for other, otherCtx := range a.contexts {
		// A drain is forgotten only after it has ended the context, so this order misses no stop.
		if other.key == e.key && !other.isDraining() && otherCtx.Err() == nil {
			staying++
		}
	}
	return staying > 1
}

// remove records that the call of Run has returned.
func (a *activeRuns) remove(e *Elector) {
	a.mu.Lock()
	defer a.mu.Unlock()

	delete(a.contexts, e)
}

// warnOfTwin names the mistake of two Runners for one election. The work of one of them would run on no replica.
func (e *Elector) warnOfTwin(ctx context.Context) {
	e.logger.WarnContext(ctx, "background leader runs twice in this process",
		slog.String("key", e.key.String()),
		slog.String("hint", "if both use one database, only one can lead, so define all work on one Runner; "+
			"if their databases differ, set Config.Key of each to this key, so that its lock stays, and give each a "+
			"Config.Election of its own"))
}
