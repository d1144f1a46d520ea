package stack

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Deployment is a group of replicas that elect one leader, and the exporter that watches their lock.
type Deployment struct {
	*processes
	Cfg      Config
	Name     string           // value of the label deployment, and the name of the exporter's target
	DSN      string           // of the replicas
	Watched  string           // DSN of the exporter
	Replicas []ReplicaProcess // ordered by number
	exporter string           // address
}

// replicaPrefix starts the name of each replica.
const replicaPrefix = "plexsphere-"

// ReplicaProcess identifies the process of one replica.
type ReplicaProcess struct{ Name, Address string }

// NewDeployment chooses the addresses of all processes. It does not start them.
func NewDeployment(folder, name, dsn string, cfg Config) (*Deployment, error) {
	d := &Deployment{processes: newProcesses(folder), Cfg: cfg, Name: name, DSN: dsn, Watched: dsn}
	var err error
	for i := range cfg.Replicas {
		r := ReplicaProcess{Name: fmt.Sprint(replicaPrefix, i+1)}
		if r.Address, err = cfg.address(firstReplicaPort + i); err != nil {
			return nil, err
		}
		d.Replicas = append(d.Replicas, r)
	}
	d.exporter, err = cfg.address(exporterPort)
	return d, err
}

// StartAll starts the replicas and then the exporter, which would otherwise see their start as a gap.
func (d *Deployment) StartAll(ctx context.Context) error {
	var problems []error
	for _, r := range d.Replicas {
		problems = append(problems, d.StartReplica(r))
	}
	if err := errors.Join(problems...); err != nil {
		return err
	}
	d.AwaitClaim(ctx)
	return d.StartExporter()
}

// AwaitClaim waits until a replica claims to lead. It gives up if one exits, and after startTimeout.
func (d *Deployment) AwaitClaim(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for ctx.Err() == nil && d.Fault() == nil && len(d.Observe(ctx).claims) == 0 {
		time.Sleep(observeInterval)
	}
}

// StartReplica starts or restarts a replica, with additional flags.
func (d *Deployment) StartReplica(r ReplicaProcess, flags ...string) error {
	return d.launch(r.Name, d.Cfg.Demo, []string{"PLEXSPHERE_DSN=" + d.DSN}, append([]string{
		"replica", "--name=" + r.Name, "--web.listen-address=" + r.Address,
		"--check-interval=" + d.Cfg.CheckInterval.String(), "--loop-interval=" + d.Cfg.LoopInterval.String(),
	}, flags...)...)
}

// exporterConfig is the exporter's configuration: one target with the name of the deployment.
const exporterConfig = `poll_interval: 200ms
targets:
  - name: %[1]q
    dsn: ${PLEXSPHERE_DSN}
    labels: {deployment: %[1]q}
    locks:
      - name: background-leader
        key: 1886156915/1
        check_interval: %[2]v
        expected_application_names: ["plexsphere-*"]
`

// StartExporter starts or restarts the exporter. It polls without a duty cycle limit and saves its history, because the
// checks of the demo rely on the terms that it records.
func (d *Deployment) StartExporter() error {
	const config = "leader-exporter.yml"
	return errors.Join(d.write(config, fmt.Appendf(nil, exporterConfig, d.Name, d.Cfg.CheckInterval)),
		d.launch("leader-exporter", d.Cfg.Exporter, []string{"PLEXSPHERE_DSN=" + d.Watched},
			"serve", "--config.file="+d.Path(config), "--web.listen-address="+d.exporter, "--poll.max-duty-cycle=1",
			"--history.path="+d.Path("history.jsonl")))
}
