// Package hacluster runs a PostgreSQL failover cluster on the loopback interface: etcd, three nodes with Patroni,
// HAProxy and PgBouncer, all from Debian's packages.
//
// HAProxy listens on two addresses that lead to the primary. They differ in what happens to open sessions when a server
// stops being the primary: see [Cluster.Cutting] and [Cluster.Keeping].
package hacluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
)

const probeEvery = 100 * time.Millisecond

// Cluster is a running failover cluster. Its methods are not safe for concurrent use, except for those that return a
// connection string.
type Cluster struct {
	Nodes []*Node

	*processes
	etcd, cutting, keeping, pgbouncer string // addresses
}

// Start starts a cluster of three nodes and waits until it is healthy and all addresses lead to the primary. Stop it
// with Close.
func Start(ctx context.Context) (*Cluster, error) {
	c := &Cluster{}
	if err := c.start(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("hacluster: start: %w\n%s", err, c.Logs()), c.Close())
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context) (err error) {
	const nodes = 3
	if c.processes, err = newProcesses(); err != nil {
		return err
	}
	for _, address := range []*string{&c.etcd, &c.cutting, &c.keeping, &c.pgbouncer} {
		if *address, err = freeport.Address(); err != nil {
			return err
		}
	}
	if err := c.startEtcd(); err != nil {
		return err
	}
	if err := c.await(ctx, time.Minute, c.etcdProblem); err != nil {
		return err
	}
	for i := range nodes {
		n, err := newNode(c, fmt.Sprintf("node%d", i+1))
		if err != nil {
			return err
		}
		c.Nodes = append(c.Nodes, n)
		if err := n.Start(); err != nil {
			return err
		}
	}
	if err := errors.Join(c.startHAProxy(), c.startPgBouncer()); err != nil {
		return err
	}
	if err := c.AwaitHealthy(ctx); err != nil {
		return err
	}
	return c.await(ctx, 30*time.Second, c.addressProblem)
}

// Close stops all processes and deletes all files. A second Close does nothing.
func (c *Cluster) Close() error {
	var problems []error
	for _, n := range c.Nodes {
		problems = append(problems, n.stop())
		n.Etcd.Close()
	}
	return errors.Join(append(problems, c.killAll())...)
}

// Cutting returns the connection string of a database at the address that closes all sessions to a server that stops
// being the primary.
func (c *Cluster) Cutting(database string) string { return dsn(c.cutting, database) }

// Keeping returns the connection string of a database at the address that moves to a new primary some seconds late and
// keeps the sessions to the old one, as DNS, a virtual IP or a Kubernetes Service may.
func (c *Cluster) Keeping(database string) string { return dsn(c.keeping, database) }

// Pooled returns the connection string of PgBouncer in the pool mode "session" or "transaction". It leads to the
// database postgres, through the address that cuts sessions.
func (c *Cluster) Pooled(mode string) string { return dsn(c.pgbouncer, mode) }

func dsn(address, database string) string {
	return fmt.Sprintf("postgres://postgres@%s/%s?sslmode=disable", address, database)
}

// AwaitHealthy waits until one node is the primary and the others stream from it. After 30 s, it replaces the standbys
// that do not: Patroni 3.0 may leave one on the timeline of a primary that was replaced.
func (c *Cluster) AwaitHealthy(ctx context.Context) error {
	err := c.await(ctx, 30*time.Second, c.problem)
	primary := c.Primary(ctx)
	if err == nil || primary == nil {
		return err
	}
	for _, n := range c.Nodes {
		if n != primary && !primary.streamsTo(ctx, n) {
			if err := errors.Join(n.Remove(), n.Start()); err != nil {
				return err
			}
		}
	}
	return c.await(ctx, 2*time.Minute, c.problem)
}

// AwaitOther waits until a node other than old is the primary, for at most a minute.
func (c *Cluster) AwaitOther(ctx context.Context, old *Node) (*Node, error) {
	var promoted *Node
	err := c.await(ctx, time.Minute, func(ctx context.Context) string {
		for _, n := range c.Nodes {
			if n != old && n.isPrimary(ctx) {
				promoted = n
				return ""
			}
		}
		return "no other node than " + old.Name + " is the primary"
	})
	return promoted, err
}

// await waits until look finds no problem.
func (c *Cluster) await(ctx context.Context, limit time.Duration, look func(context.Context) (problem string)) error {
	ticker := time.NewTicker(probeEvery)
	defer ticker.Stop()
	for begin := time.Now(); ; {
		problem := look(ctx)
		if problem == "" {
			return nil
		}
		if time.Since(begin) > limit {
			return fmt.Errorf("hacluster: for %v: %s", limit, problem)
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("hacluster: %s: %w", problem, context.Cause(ctx))
		case <-ticker.C:
		}
	}
}

// problem returns why the cluster is not healthy, or "".
func (c *Cluster) problem(ctx context.Context) string {
	primary := c.Primary(ctx)
	if primary == nil {
		return "there is no primary"
	}
	for _, n := range c.Nodes {
		if n != primary && !primary.streamsTo(ctx, n) {
			return fmt.Sprintf("%s does not stream from %s", n.Name, primary.Name)
		}
	}
	return ""
}

// addressProblem returns which address does not lead to the primary, or "". HAProxy may notice a new primary later than
// [Cluster.AwaitHealthy].
func (c *Cluster) addressProblem(ctx context.Context) string {
	for _, dsn := range []string{c.Cutting("postgres"), c.Keeping("postgres"), c.Pooled("session")} {
		var standby bool
		if err := query(ctx, dsn, "SELECT pg_is_in_recovery()", &standby); err != nil {
			return fmt.Sprintf("%s: %v", dsn, err)
		}
		if standby {
			return dsn + " leads to a standby"
		}
	}
	return ""
}

// Primary returns the node that Patroni reports as the primary, or nil.
func (c *Cluster) Primary(ctx context.Context) *Node {
	for _, n := range c.Nodes {
		if n.isPrimary(ctx) {
			return n
		}
	}
	return nil
}

// CloseStandbySessions closes all client sessions on servers other than the primary.
func (c *Cluster) CloseStandbySessions(ctx context.Context) error {
	primary := c.Primary(ctx)
	var problems []error
	for _, n := range c.Nodes {
		const sql = "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity " +
			"WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"
		if n != primary {
			problems = append(problems, n.query(ctx, sql, new(int)))
		}
	}
	return errors.Join(problems...)
}

// RestartHAProxy closes all connections through HAProxy.
func (c *Cluster) RestartHAProxy() error {
	return errors.Join(c.kill("haproxy"), c.startHAProxy())
}

// RestartPgBouncer closes all connections through PgBouncer.
func (c *Cluster) RestartPgBouncer() error {
	return errors.Join(c.kill("pgbouncer"), c.startPgBouncer())
}

func (c *Cluster) startEtcd() error {
	url := "http://" + c.etcd
	peers, err := freeport.Address()
	if err != nil {
		return err
	}
	return c.Launch("etcd", "etcd", "--data-dir="+c.Path("etcd"), "--log-level=warn",
		"--listen-client-urls="+url, "--advertise-client-urls="+url, "--listen-peer-urls=http://"+peers,
		"--initial-advertise-peer-urls=http://"+peers, "--initial-cluster=default=http://"+peers)
}

// etcdProblem returns why Patroni cannot use etcd yet, or "". A new etcd answers before it has chosen the version of
// its cluster, and Patroni exits if it gets that answer.
func (c *Cluster) etcdProblem(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	status, body, err := call(ctx, http.MethodGet, "http://"+c.etcd+"/version", "")
	if err != nil {
		return "etcd: " + err.Error()
	}
	if status != http.StatusOK || strings.Contains(body, "not_decided") {
		return fmt.Sprintf("etcd: status %d: %s", status, body)
	}
	return ""
}

func (c *Cluster) startHAProxy() error {
	var servers strings.Builder
	for _, n := range c.Nodes {
		fmt.Fprintf(&servers, "\tserver %s 127.0.0.1:%d check port %s\n", n.Name, n.Port, portOf(n.api))
	}
	const config = "haproxy.cfg"
	text := fmt.Sprintf(haproxyConfig, c.cutting, servers.String(), c.keeping, servers.String())
	return errors.Join(c.Write(config, text), c.Launch("haproxy", "haproxy", "-db", "-f", c.Path(config)))
}

func (c *Cluster) startPgBouncer() error {
	const config = "pgbouncer.ini"
	text := fmt.Sprintf(pgbouncerConfig, portOf(c.cutting), portOf(c.pgbouncer), c.Path("users"))
	return errors.Join(c.Write("users", "\"postgres\" \"\"\n"), c.Write(config, text),
		c.Launch("pgbouncer", "pgbouncer", c.Path(config)))
}

func portOf(address string) string { return address[strings.LastIndex(address, ":")+1:] }
