package loop

import (
	"context"
	"sync"
	"time"

	passes "github.com/plexsphere/leader-exporter/internal/pass"
	"github.com/plexsphere/leader-exporter/internal/private"
)

// bootRetryPause is the time from a failed boot pass to its next try.
const bootRetryPause = time.Minute

// runWithRetry lets package background have a failed boot pass repeated. Other users of a Ticker cannot reach it.
type runWithRetry = private.Field[passes.RunWithRetry]

// retryBoot repeats a failed boot pass until it succeeds, the first tick is due, or a term begins. The last two also
// end the context of a running pass. That pass has no term, so nothing else would make it give way to a new leader.
func (t *Ticker) retryBoot(ctx context.Context, retry passes.BootRetry) {
	firstTick := *t.due.Load()
	ctx, cancel := context.WithDeadline(ctx, firstTick)

	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	watching.Go(func() {
		if _, leave, err := t.config.Leader.Wait(ctx); err == nil {
			leave()
			cancel()
		}
	})

	for t.probe.get() != nil && time.Until(firstTick) > bootRetryPause {
		pause, endPause := context.WithTimeout(ctx, bootRetryPause)
		<-pause.Done()
		endPause()
		if ctx.Err() != nil {
			return
		}

		retry(ctx, t.bootAgain)
	}
}

// bootAgain runs the boot pass once more. If that is cut short, the probe keeps the error that names the real cause.
func (t *Ticker) bootAgain(ctx context.Context) error {
	err := t.callBoot(ctx)
	if err == nil || ctx.Err() == nil {
		t.probe.set(err)
	}
	return err
}
