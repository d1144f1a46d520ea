package leadertest_test

import (
	"context"
	"fmt"

	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// With the fake elector, the test decides when the replica leads.
func ExampleElector() {
	var elector leadertest.Elector
	job := func(context.Context) error {
		fmt.Println("the job runs")
		return nil
	}

	ran, _ := elector.Do(context.Background(), job)
	fmt.Println("on a standby:", ran)
	elector.Lead()
	ran, _ = elector.Do(context.Background(), job)
	fmt.Println("on the leader:", ran)
	// Output:
	// on a standby: false
	// the job runs
	// on the leader: true
}
