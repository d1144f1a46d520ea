package worker_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/plexsphere/leader-exporter/worker"
)

// The supervisor calls a worker again after each failure.
func Example() {
	supervisor, err := worker.New(worker.Config{
		MinBackoff: time.Millisecond, RetryExhausted: time.Minute, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	attempts := 0
	err = supervisor.Add("consumer", func(context.Context) error {
		if attempts++; attempts < 3 {
			return errors.New("the queue is down")
		}
		fmt.Println("attempt", attempts, "succeeds")
		stop()
		return nil
	})
	fmt.Println(errors.Join(err, supervisor.Run(ctx)))
	// Output:
	// attempt 3 succeeds
	// <nil>
}
