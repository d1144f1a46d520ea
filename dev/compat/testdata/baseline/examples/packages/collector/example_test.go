package collector_test

import (
	"fmt"
	"os"

	"github.com/jackc/pgx/v5"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"

	"github.com/plexsphere/leader-exporter/collector"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// This example adds the metrics of a lock to a registry. Your program also calls watcher.Run in a goroutine. Until a
// poll succeeds, the target is down, and leader_lock_held is absent.
func Example() {
	watcher, err := lockwatch.New(lockwatch.Config{
		ConnConfig: func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(os.Getenv("DATABASE_URL")) },
		Locks:      []lockwatch.Lock{{Name: "background-leader", Key: lockkey.BackgroundLeader()}},
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(collector.New([]collector.Target{
		{Name: "main", Labels: map[string]string{"deployment": "prod"}, Source: watcher},
	}))

	families, err := registry.Gather()
	if err != nil {
		fmt.Println(err)
		return
	}
	for _, family := range families {
		if name := family.GetName(); name == "leader_lock_up" || name == "leader_lock_held" {
			family.Help = nil
			_, _ = expfmt.MetricFamilyToText(os.Stdout, family)
		}
	}
	// Output:
	// # TYPE leader_lock_up gauge
	// leader_lock_up{deployment="prod",target="main"} 0
}
