package loop

import (
	"context"
	"sync"
)

// Ready is the loop's readiness probe. It returns the error of the last pass, or nil if that succeeded or there was
// none. On a standby, it returns nil from the next tick on, or from the end of the term with Config.AtTermStart. A pass
// that ended because leadership was lost does not change the result.
//
// Ready never blocks and ignores ctx, which is there to match the signature of other probes. The error of a pass
// can contain secrets, so do not serve its text.
func (t *Ticker) Ready(context.Context) error { return t.probe.get() }

// probe has the error that Ready returns.
type probe struct {
	mu  sync.Mutex // guards err
	err error
}

func (p *probe) get() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err
}

func (p *probe) set(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.err = err
}
