package loop

import (
	"context"
	"sync"
	"time"
)

// bootRetryPause is the time from a failed boot pass to its next try.
const bootRetryPause = time.Minute

// BootRetry makes one more try of a boot pass that has failed. It calls boot at most once.
type BootRetry func(ctx context.Context, boot func(context.Context) error)

// retryBoot repeats a failed boot pass until it succeeds, the first tick is due, or a term begins. The last two also
// end the context of a running pass. That pass has no term, so nothing else would make it give way to a new leader.
func (t *Ticker) retryBoot(ctx context.Context, retry BootRetry) {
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
