package leader_test

import (
	"context"
	"fmt"
	"time"

	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// The provider of this stream accepts one connection per account, so only the leader connects.
func ExampleElector_Wait() {
	elector := &leadertest.Elector{} // a service uses leader.New instead
	elector.Lead()
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	readStream := func(term context.Context) {
		fmt.Println("connected")
		stop() // as on SIGTERM
		<-term.Done()
		fmt.Println("disconnected")
	}

	for {
		term, cancel, err := elector.Wait(ctx) // blocks until this replica leads
		if err != nil {
			return // ctx has ended
		}
		readStream(term)
		cancel()
		time.Sleep(time.Second) // the stream may have failed
	}
	// Output:
	// connected
	// disconnected
}
