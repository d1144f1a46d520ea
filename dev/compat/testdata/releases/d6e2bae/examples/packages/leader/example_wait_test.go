package leader_test

import (
	"context"

	"github.com/plexsphere/leader-exporter/leader"
)

// The provider of this stream accepts one connection per account, so only the leader connects.
func ExampleElector_Wait() {
	var elector *leader.Elector // created with leader.New
	readStream := func(ctx context.Context) {
		<-ctx.Done() // connect, and read until ctx ends
	}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()

	for {
		term, cancel, err := elector.Wait(ctx) // blocks until this replica leads
		if err != nil {
			return // ctx has ended
		}
		readStream(term)
		cancel()
	}
}
