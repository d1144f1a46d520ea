package stack

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// deployment is a group of replicas that elect one leader, and the exporter that watches their lock.
type deployment struct {
	*processes
	cfg      Config
	name     string           // value of the label deployment, and the name of the exporter's target
	dsn      string           // of the replicas
	watched  string           // DSN of the exporter
	replicas []replicaProcess // ordered by number
	exporter string           // address
}

// replicaPrefix starts the name of each replica.
const replicaPrefix = "plexsphere-"

// replicaProcess identifies the process of one replica.
type replicaProcess struct{ name, address string }

// newDeployment chooses the addresses of all processes. It does not start them.
func newDeployment(folder, name, dsn string, cfg Config) (*deployment, error) {
	d := &deployment{processes: newProcesses(folder), cfg: cfg, name: name, dsn: dsn, watched: dsn}
	var err error
	for i := range cfg.Replicas {
		r := replicaProcess{name: fmt.Sprint(replicaPrefix, i+1)}
		if r.address, err = cfg.address(firstReplicaPort + i); err != nil {
			return nil, err
		}
		d.replicas = append(d.replicas, r)
	}
	d.exporter, err = cfg.address(exporterPort)
	return d, err
}

// startAll starts the replicas and then the exporter, which would otherwise see their start as a gap.
func (d *deployment) startAll(ctx context.Context) error {
	var problems []error
	for _, r := range d.replicas {
		problems = append(problems, d.startReplica(r))
	}
	if err := errors.Join(problems...); err != nil {
		return err
	}
	d.awaitClaim(ctx)
	return d.startExporter()
}

// awaitClaim waits until a replica claims to lead. It gives up if one exits, and after startTimeout.
func (d *deployment) awaitClaim(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for ctx.Err() == nil && d.fault() == nil && len(d.observe(ctx).claims) == 0 {
		time.Sleep(observeInterval)
	}
}

// startReplica starts or restarts a replica, with additional flags.
func (d *deployment) startReplica(r replicaProcess, flags ...string) error {
	return d.launch(r.name, d.cfg.Demo, []string{"PLEXSPHERE_DSN=" + d.dsn}, append([]string{
		"replica", "--name=" + r.name, "--web.listen-address=" + r.address,
		"--check-interval=" + d.cfg.CheckInterval.String(), "--loop-interval=" + d.cfg.LoopInterval.String(),
	}, flags...)...)
}

// exporterConfig is the exporter's configuration: one target with the name of the deployment.
const exporterConfig = `poll_interval: 200ms
targets:
  - name: %q
    dsn: ${PLEXSPHERE_DSN}
    locks:
      - name: background-leader
        key: 1886156915/1
        check_interval: %v
        expected_application_names: ["plexsphere-*"]
`

// startExporter starts or restarts the exporter. It polls without a duty cycle limit and saves its history, because the
// checks of the demo rely on the terms that it records.
func (d *deployment) startExporter() error {
	const config = "leader-exporter.yml"
	return errors.Join(d.write(config, fmt.Appendf(nil, exporterConfig, d.name, d.cfg.CheckInterval)),
		d.launch("leader-exporter", d.cfg.Exporter, []string{"PLEXSPHERE_DSN=" + d.watched},
			"serve", "--config.file="+d.path(config), "--web.listen-address="+d.exporter, "--poll.max-duty-cycle=1",
			"--history.path="+d.path("history.jsonl")))
}
