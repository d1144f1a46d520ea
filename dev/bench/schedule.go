package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

// jobReplica is a replica with scheduled jobs. They have a separate pool, whose messages are counted.
type jobReplica struct {
	config  schedule.Config
	sent    atomic.Int64
	running sync.WaitGroup
	close   func() // call it after the context has ended
}

type countingConn struct {
	net.Conn
	sent *atomic.Int64
}

func (c countingConn) Write(p []byte) (int, error) {
	if !bytes.Contains(p, []byte("-- ping")) {
		c.sent.Add(1)
	}
	return c.Conn.Write(p)
}

func startJobReplica(ctx context.Context, dsn string) (*jobReplica, error) {
	r, quiet := &jobReplica{}, slog.New(slog.DiscardHandler)
	own, err := pgxpool.New(ctx, dsn)
	if err != nil {
		return nil, err
	}
	config := own.Config()
	config.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
		return countingConn{conn, &r.sent}, err
	}
	pool, errPool := pgxpool.NewWithConfig(ctx, config)
	elector, err := leader.New(leader.Config{Pool: own, Logger: quiet})
	if err := errors.Join(errPool, err); err != nil {
		return nil, err
	}
	r.config = schedule.Config{Pool: pool, Leader: elector, Logger: quiet, Registerer: prometheus.NewRegistry()}
	r.running.Go(func() { _ = elector.Run(ctx) })
	r.close = func() { r.running.Wait(); own.Close(); pool.Close() }
	return r, nil
}

// add runs that many jobs until ctx ends.
func (r *jobReplica) add(ctx context.Context, count int, spec string, work func(due time.Time)) error {
	for i := range count {
		config := r.config
		config.Name, config.Spec = fmt.Sprint(spec, i), spec
		job, err := schedule.NewTx(config, func(_ context.Context, _ pgx.Tx, due time.Time) error { work(due); return nil })
		if err != nil {
			return err
		}
		r.running.Go(func() { _ = job.Run(ctx) })
	}
	return nil
}

// measureSchedule measures how punctual a job is, and what jobs cost on a leader and on a standby.
func measureSchedule(ctx context.Context, b *bench) error {
	server, err := b.server(ctx, 0)
	if err != nil {
		return err
	}
	defer func() { _ = server.Close() }()
	var replicas [2]*jobReplica
	outer := ctx
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for i := range replicas {
		if replicas[i], err = startJobReplica(ctx, server.DSN("postgres")); err != nil {
			return err
		}
		defer func() { stop(); replicas[i].close() }() //nolint:gocritic // both run until the end
		if err := eventually(ctx, "a leader", replicas[0].config.Leader.IsLeader); err != nil {
			return err
		}
	}
	err = cmp.Or(b.measureWaitingJobs(ctx, replicas[0], replicas[1]), b.measureLateness(ctx, replicas[0]))
	if stop(); err != nil {
		return err
	}
	return b.measureJobCost(outer)
}

func (b *bench) measureWaitingJobs(ctx context.Context, leads, standby *jobReplica) error {
	jobs, before, nothing := 2*b.plan.targets, memoryInUse(), func(time.Time) {}
	var rows int
	if err := cmp.Or(leads.add(ctx, jobs, "@yearly", nothing), eventually(ctx, "a row for each job", func() bool {
		return leads.config.Pool.QueryRow(ctx, "SELECT count(*) FROM plexsphere_schedule").Scan(&rows) == nil && rows == jobs
	}), pause(ctx, b.plan.minute/10)); err != nil {
		return err
	}
	memory, held := memoryInUse()-before, leads.config.Pool.Stat().AcquiredConns()
	if err := cmp.Or(standby.add(ctx, jobs, "@yearly", nothing), pause(ctx, b.plan.minute/10)); err != nil {
		return err
	}
	sent, looks := leads.sent.Load(), standby.sent.Load() // a standby looks for each row when it starts
	if err := pause(ctx, b.plan.minute); err != nil {
		return err
	}
	ofStandby := samples{float64(standby.sent.Load() - looks)}
	each, of := float64(leads.sent.Load()-sent)/float64(jobs), fmt.Sprint(jobs, " waiting jobs: ")
	return cmp.Or(
		b.add(row{what: of + "memory", unit: "MiB", ours: samples{memory}, maxValue: 20}),
		b.add(row{what: of + "connections held", ours: samples{float64(held)}}),
		b.add(row{what: of + "statements per job and minute", ours: samples{each}, maxValue: 1}),
		b.add(row{what: of + "statements of a standby per minute", ours: ofStandby}),
	)
}

// measureLateness compares the start of a job with a timer that begins a transaction.
func (b *bench) measureLateness(ctx context.Context, leads *jobReplica) error {
	late := make(chan time.Duration, 1)
	r := row{what: "Delay until a due job starts", unit: "ms", alternative: "a timer and BEGIN", maxValue: 100}
	err := leads.add(ctx, 1, "@every 200ms", func(due time.Time) {
		select {
		case late <- time.Since(due):
		default:
		}
	})
	for len(r.ours) < 3*b.plan.losses && err == nil {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case took := <-late:
			r.ours = append(r.ours, took.Seconds()*1000)
		}
		due := time.Now().Add(100 * time.Millisecond)
		err = cmp.Or(pause(ctx, time.Until(due)), pgx.BeginFunc(ctx, leads.config.Pool, func(pgx.Tx) error {
			r.theirs = append(r.theirs, time.Since(due).Seconds()*1000)
			return nil
		}))
	}
	return cmp.Or(err, b.add(r))
}

// memoryInUse returns the heap and the stacks of this process in MiB.
func memoryInUse() float64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc+stats.StackInuse) / (1 << 20)
}
