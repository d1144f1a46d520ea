package loop

import (
	"context"
	"sync"

	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// fence identifies a term. See leader.Elector.Fence.
type fence uint64

// unknownFence stands for no term, and for each term of a Leader that is not one of ours.
const unknownFence fence = 0

func fenceOf(term context.Context) fence {
	if t := termctx.From(term); t != nil {
		return fence(t.Fence)
	}
	return unknownFence
}

// watchTerms sends the fence of each term that begins, until stop is called. Without Config.AtTermStart, it sends
// nothing.
func (t *Ticker) watchTerms(ctx context.Context) (termStarts <-chan fence, stop func()) {
	starts := make(chan fence)
	if !t.config.AtTermStart {
		return starts, func() {}
	}

	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() { t.followTerms(ctx, starts) })

	return starts, func() {
		cancel()
		watching.Wait()
	}
}

// followTerms is the goroutine of watchTerms.
func (t *Ticker) followTerms(ctx context.Context, starts chan<- fence) {
	for ctx.Err() == nil {
		term, leave, err := t.config.Leader.Wait(ctx)
		if err != nil {
			return
		}

		select {
		case starts <- fenceOf(term):
		case <-term.Done():
		}

		<-term.Done()
		leave()

		// This cannot wait for the next tick, which can be an hour away.
		if ctx.Err() == nil {
			t.becomeStandby()
		}
	}
}
