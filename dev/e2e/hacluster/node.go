package hacluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
)

// Node is a PostgreSQL server and its Patroni.
type Node struct {
	Name string
	Port int
	// Etcd is the network between Patroni and etcd.
	Etcd *faultproxy.Proxy

	cluster *Cluster
	api     string // address of Patroni
	data    string // folder
}

func newNode(c *Cluster, name string) (*Node, error) {
	n := &Node{Name: name, cluster: c, data: c.Path(name)}
	var err error
	if n.Port, err = freeport.Take(); err != nil {
		return nil, err
	}
	if n.api, err = freeport.Address(); err != nil {
		return nil, err
	}
	bin, err := pgserver.BinFolder()
	if err != nil {
		return nil, err
	}
	if n.Etcd, err = faultproxy.Start(c.etcd); err != nil {
		return nil, err
	}
	return n, c.Write(name+".yml",
		fmt.Sprintf(patroniConfig, name, n.api, n.Etcd.Addr(), n.Port, n.data, bin, c.folder))
}

// Start starts Patroni, which starts PostgreSQL. It does not wait for it.
func (n *Node) Start() error {
	return n.cluster.launch(n.Name, syscall.SIGTERM, "patroni", n.cluster.Path(n.Name+".yml"))
}

// Remove stops the node and deletes its data. Start creates it again, as a copy of the primary.
func (n *Node) Remove() error {
	return errors.Join(n.stop(), os.RemoveAll(n.data))
}

// KillPatroni kills Patroni. PostgreSQL continues.
func (n *Node) KillPatroni() error { return n.cluster.kill(n.Name) }

// Signal sends a signal to the main process of PostgreSQL. SIGTERM, SIGINT and SIGQUIT shut it down.
func (n *Node) Signal(signal syscall.Signal) error {
	pid, err := n.postmaster()
	if err == nil {
		err = syscall.Kill(pid, signal)
	}
	return err
}

// SignalAll sends a signal to all processes of PostgreSQL.
func (n *Node) SignalAll(signal syscall.Signal) error {
	pid, err := n.postmaster()
	if err != nil {
		return err
	}
	return pgserver.SignalAll(pid, signal)
}

// postmaster returns the ID of PostgreSQL's main process.
func (n *Node) postmaster() (int, error) {
	content, err := os.ReadFile(filepath.Join(n.data, "postmaster.pid"))
	if err != nil {
		return 0, err
	}
	line, _, _ := strings.Cut(string(content), "\n")
	return strconv.Atoi(line)
}

// Switchover makes Patroni promote the candidate, or any other node if that is nil.
func (n *Node) Switchover(ctx context.Context, candidate *Node) error {
	request := fmt.Sprintf(`{"leader": %q}`, n.Name)
	if candidate != nil {
		request = fmt.Sprintf(`{"leader": %q, "candidate": %q}`, n.Name, candidate.Name)
	}

	status, body, err := call(ctx, http.MethodPost, "http://"+n.api+"/switchover", request)
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("hacluster: switchover: status %d: %s", status, body)
	}
	return err
}

func (n *Node) isPrimary(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	status, _, err := call(ctx, http.MethodGet, "http://"+n.api+"/primary", "")
	return err == nil && status == http.StatusOK
}

// streamsTo reports whether the standby receives the WAL of n.
func (n *Node) streamsTo(ctx context.Context, standby *Node) bool {
	var streams bool
	err := n.query(ctx, fmt.Sprintf(
		"SELECT EXISTS (SELECT FROM pg_stat_replication WHERE state = 'streaming' AND application_name = '%s')",
		standby.Name), &streams)
	return err == nil && streams
}

// call sends a request to Patroni or etcd.
func call(ctx context.Context, method, url, body string) (status int, answer string, err error) {
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(content), err
}

// query runs a query on the node itself and scans its single row.
func (n *Node) query(ctx context.Context, sql string, result ...any) error {
	return query(ctx, dsn("127.0.0.1:"+strconv.Itoa(n.Port), "postgres"), sql, result...)
}

// DSN returns the connection string of the node's Unix socket, on which the server reports no address.
func (n *Node) DSN() string {
	return fmt.Sprintf("host=%s port=%d user=postgres dbname=postgres", n.cluster.folder, n.Port)
}

func query(ctx context.Context, dsn, sql string, result ...any) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	conn, err := pgx.Connect(ctx, dsn)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	return conn.QueryRow(ctx, sql).Scan(result...)
}

// stop kills Patroni and stops PostgreSQL, which may be paused.
func (n *Node) stop() error {
	err := n.KillPatroni()
	pid, missing := n.postmaster()
	if missing != nil {
		return err
	}
	_ = syscall.Kill(pid, syscall.SIGQUIT)
	_ = pgserver.SignalAll(pid, syscall.SIGCONT)
	for begin := time.Now(); pgserver.IsRunning(pid); time.Sleep(probeEvery) {
		if time.Since(begin) > stopTimeout {
			_ = pgserver.SignalAll(pid, syscall.SIGKILL) // it may have ended meanwhile
		}
	}
	return err
}
