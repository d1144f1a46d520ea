package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/plexsphere/leader-exporter/internal/demo/grafanaapi"
	"github.com/plexsphere/leader-exporter/internal/demo/stack"
	"github.com/plexsphere/leader-exporter/internal/input"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
)

// upOptions are the flags of the command up.
type upOptions struct {
	stack.Config
	grafana string // address
}

func (o *upOptions) declare(flags *pflag.FlagSet) {
	flags.BoolVar(&o.Tour, "tour", false, "First show a takeover, the no-leader alert and the multiple-leader alert. "+
		"--duration and --kill-leader-every start after that.")
	flags.IntVar(&o.Replicas, "replicas", 3, "Number of replicas.")
	flags.DurationVar(&o.CheckInterval, "check-interval", 2*time.Second,
		"Time between two leadership checks of a replica.")
	flags.DurationVar(&o.LoopInterval, "loop-interval", 500*time.Millisecond,
		"Time between two passes of a background loop.")
	flags.DurationVar(&o.KillEvery, "kill-leader-every", 0,
		"Kill the leader at this interval, to see handovers. 0s means never.")
	flags.DurationVar(&o.Duration, "duration", 0, "Stop after this time. 0s means run until Ctrl-C.")
	flags.IntVar(&o.PortBase, "port-base", 0, "Port of the status page. Prometheus, Alertmanager, PostgreSQL and the "+
		"replicas use the ports after it. 0 means that all ports are chosen at random.")
	flags.StringVar(&o.grafana, "grafana", "", "Address of a Grafana server on this machine, such as "+
		"http://localhost:3000. \"up\" adds a data source and the dashboards, and deletes them at the end. Set "+
		"GRAFANA_TOKEN, or GRAFANA_USER (default: admin) and GRAFANA_PASSWORD.")
	flags.StringVar(&o.Exporter, "exporter", "", "Path of leader-exporter. Default: the folder of this program.")
	flags.StringVar(&o.Prometheus, "prometheus", "prometheus", "Path of Prometheus.")
	flags.StringVar(&o.Alertmanager, "alertmanager", stack.FindAlertmanager(), "Path of Alertmanager.")
}

func (o *upOptions) validate() error {
	const least = 50 * time.Millisecond
	err := errors.Join(
		atLeast(least, "check-interval", o.CheckInterval), atLeast(least, "loop-interval", o.LoopInterval),
		atLeast(0, "kill-leader-every", o.KillEvery), atLeast(0, "duration", o.Duration),
	)
	if o.Replicas < 1 || o.Replicas > 50 {
		err = errors.Join(err, fmt.Errorf("--replicas=%d: want 1 to 50", o.Replicas))
	}
	if o.Tour && o.Replicas == 1 {
		err = errors.Join(err, errors.New("--replicas=1: --tour needs at least 2"))
	}
	if most := 65000; o.PortBase < 0 || o.PortBase > most {
		err = errors.Join(err, fmt.Errorf("--port-base=%d: want 0 to %d", o.PortBase, most))
	}
	if o.grafana != "" {
		var grafanaErr error
		password, _ := input.Verbatim("GRAFANA_PASSWORD")
		o.Grafana, grafanaErr = grafanaapi.New(o.grafana, grafanaapi.Login{
			User: cmp.Or(input.Variable("GRAFANA_USER"), "admin"), Password: password,
			Token: input.Variable("GRAFANA_TOKEN"),
		})
		if grafanaErr != nil {
			err = errors.Join(err, fmt.Errorf("--grafana: %w", grafanaErr)) // the value may contain a password
		}
	}
	if _, rulesErr := o.Rules(); rulesErr != nil && err == nil {
		err = fmt.Errorf("--check-interval=%v: %w", o.CheckInterval, rulesErr)
	}
	return err
}

// findPrograms returns an error if a program is missing, before anything is started.
func (o *upOptions) findPrograms() (err error) {
	if o.Demo, err = os.Executable(); err != nil {
		return err
	}
	if o.Exporter == "" {
		o.Exporter = filepath.Join(filepath.Dir(o.Demo), "leader-exporter")
	}
	for _, program := range []struct{ flag, path, hint string }{
		{"exporter", o.Exporter, `"make build" puts both programs into bin`},
		{"prometheus", o.Prometheus, "on Debian: apt-get install prometheus"},
		{"alertmanager", o.Alertmanager, "on Debian: apt-get install prometheus-alertmanager"},
	} {
		if _, err := exec.LookPath(program.path); err != nil {
			return fmt.Errorf("--%s=%s: %w; %s", program.flag, program.path, err, program.hint)
		}
	}
	return nil
}

// ignoreConnectionSettings unsets the variables of libpq and of the exporter. They describe the user's database, and
// would keep the demo and its programs from using their own.
func ignoreConnectionSettings() {
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		isSetting := strings.HasPrefix(name, "PG") || strings.HasPrefix(name, "LEADER_EXPORTER_")
		if isSetting && name != pgserver.BinVariable {
			_ = os.Unsetenv(name) // the name is valid
		}
	}
}
