package leader

import (
	"context"

	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// Fence returns a number that is higher than that of every earlier leader. On a standby it returns 0 and false. Safe
// for concurrent use.
//
// Store the number with what the work writes, and refuse writes with a lower one. Then a replaced leader that has not
// noticed yet cannot undo the work of its successor.
//
// The number is the time on the server when the leader got the lock, in microseconds since 1970. It rises across
// restarts and failovers, unless the clock of the server goes back or that of the new server is behind.
func (e *Elector) Fence() (uint64, bool) {
	if t := e.currentOrExpire(); t != nil {
		return t.Fence, true
	}
	return 0, false
}

// FenceFrom returns the fence of the term to which ctx belongs, even if that term has ended. It does not tell whether
// the replica leads. It returns false if ctx comes from neither Term, Wait nor Do. Safe for concurrent use.
func FenceFrom(ctx context.Context) (uint64, bool) {
	t := termctx.From(ctx)
	if t == nil {
		return 0, false
	}
	return t.Fence, true
}
