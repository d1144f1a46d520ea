// Package replica runs a replica of the demo.
//
// Deprecated: Run "plexsphere-demo replica", or start your own program from examples/loops.
package replica

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/internal/demo/replica"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/worker"
)

// Booting is the probe that fails until the replica is ready.
const Booting = replica.Booting

// Readiness is the response of /readyz.
type Readiness struct {
	Ready  bool             `json:"ready"`
	Probes map[string]Probe `json:"probes"`
}

// Probe is the result of one probe.
type Probe replica.Probe

// Break is a fault to inject into a loop.
type Break string

// The faults of the flag --break.
const (
	BreakError  Break = "error"
	BreakPanic  Break = "panic"
	BreakGoexit Break = "goexit"
	BreakHang   Break = "hang"
	BreakExit   Break = "exit"
)

// ParseBreak fails unless there is a fault of that name.
func ParseBreak(name string) (Break, error) {
	if _, ok := replica.Faults()[name]; !ok {
		return "", fmt.Errorf("%q: want error, panic, goexit, hang, or exit", name)
	}
	return Break(name), nil
}

// Options are the settings of "plexsphere-demo replica".
type Options struct {
	Name, Address, DSN                    string
	CheckInterval, LoopInterval, NonceTTL time.Duration
	Restarts                              int
	MinBackoff                            time.Duration
	StepDownExhausted                     bool
	Cooldown, BootTimeout                 time.Duration
	Breaks                                map[string]Break // by loop
}

// Runtime groups the parts of a replica. No function takes or returns it.
type Runtime struct {
	Options    Options
	Logger     *slog.Logger
	Registry   *prometheus.Registry
	Supervisor *worker.Supervisor
	Pool       *pgxpool.Pool
	Leader     *leader.Elector
}

// Run runs a replica until ctx ends.
func Run(ctx context.Context, opts Options, logger *slog.Logger) error {
	faults := make(map[string]string)
	for loop, fault := range opts.Breaks {
		faults[loop] = string(fault)
	}
	return replica.Run(ctx, replica.Options{
		Name: opts.Name, Address: opts.Address, DSN: opts.DSN, CheckInterval: opts.CheckInterval,
		LoopInterval: opts.LoopInterval, NonceTTL: opts.NonceTTL, Restarts: opts.Restarts, MinBackoff: opts.MinBackoff,
		StepDownExhausted: opts.StepDownExhausted, Cooldown: opts.Cooldown, BootTimeout: opts.BootTimeout, Faults: faults,
	}, logger)
}
