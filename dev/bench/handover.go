package main

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"
	"k8s.io/client-go/tools/leaderelection"

	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// checkInterval is the check interval of both libraries. client-go needs a lease of whole seconds.
const checkInterval = time.Second

const (
	// faultSpread is the time over which the faults are spread. A standby of client-go waits up to 2.2 intervals.
	faultSpread = 3 * checkInterval
	// startEvery keeps the pairs from delaying each other, and from using up the server's connections.
	startEvery = 60 * time.Millisecond
)

// The faults. After a crash the kernel closes the sockets of the process. PostgreSQL notices this, but a Kubernetes
// lease does not.
const (
	cleanStop = "clean stop"
	crash     = "crash (kill -9)"
	partition = "partition"
)

// pair is two replicas. The first one leads until the fault.
type pair interface {
	// inject causes the fault on the first replica.
	inject(fault string)
	// first and second report whether the replica considers itself the leader.
	first() bool
	second() bool
	close()
}

// handovers contains the samples by fault, in seconds.
type handovers struct {
	mu                 sync.Mutex
	demoted, succeeded samplesByName
}

// measureHandover measures each fault with both libraries. The measurements overlap, because they mostly wait.
func measureHandover(ctx context.Context, b *bench) error {
	server, err := b.server(ctx, 0)
	if err != nil {
		return err
	}
	defer func() { _ = server.Close() }()
	ourTimes := &handovers{demoted: samplesByName{}, succeeded: samplesByName{}}
	theirTimes := &handovers{demoted: samplesByName{}, succeeded: samplesByName{}}
	var all errgroup.Group
	start := func(into *handovers, fault string, wait time.Duration, open func() (pair, error)) {
		all.Go(func() error {
			if err := into.measure(ctx, fault, wait, open); err != nil {
				return fmt.Errorf("%s: %w", fault, err)
			}
			return nil
		})
	}
	number := int32(0)
	for n := 0; n < b.plan.takeovers && ctx.Err() == nil; n++ {
		for _, fault := range []string{cleanStop, crash, partition} {
			number++
			key := number
			wait := moment(faultSpread, n, b.plan.takeovers)
			start(ourTimes, fault, wait, func() (pair, error) { return newElectors(ctx, server, key) })
			start(theirTimes, fault, wait, func() (pair, error) { return newLeases(ctx) })
			time.Sleep(startEvery)
		}
	}
	if err := all.Wait(); err != nil {
		return err
	}
	for _, fault := range []string{cleanStop, crash, partition} {
		err := b.add(row{
			what: "Until the next leader, after a " + fault, unit: "s", ours: ourTimes.succeeded[fault],
			alternative: "client-go", theirs: theirTimes.succeeded[fault], isRough: true,
		})
		if err != nil {
			return err
		}
	}
	return b.add(row{
		what: "Until the old leader stops leading, after a " + partition, unit: "s", isRough: true,
		ours: ourTimes.demoted[partition], alternative: "client-go", theirs: theirTimes.demoted[partition],
	})
}

func (h *handovers) measure(ctx context.Context, fault string, wait time.Duration, open func() (pair, error)) error {
	p, err := open()
	if err != nil {
		return err
	}
	defer p.close()
	if err := eventually(ctx, "the first replica leads", p.first); err != nil {
		return err
	}
	if err := pause(ctx, 2*checkInterval+wait); err != nil {
		return err
	}
	begin := time.Now()
	p.inject(fault)
	var old sync.WaitGroup
	old.Go(func() {
		if fault == partition && eventually(ctx, "the old leader stops leading", func() bool { return !p.first() }) == nil {
			h.note(h.demoted, fault, begin)
		}
	})
	err = eventually(ctx, "the second replica leads", p.second)
	if err == nil {
		h.note(h.succeeded, fault, begin)
	}
	old.Wait()
	return err
}

func (h *handovers) note(into samplesByName, fault string, begin time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	into.add(fault, time.Since(begin).Seconds())
}

// awaitStandbyStart waits until the first replica leads, and then for a random part of an interval. A standby in step
// with its leader would always ask just after the leader's session has timed out, which is its best case.
func awaitStandbyStart(ctx context.Context, firstLeads func() bool) error {
	if err := eventually(ctx, "the first replica leads", firstLeads); err != nil {
		return err
	}
	return pause(ctx, rand.N(checkInterval))
}

// electors is a pair of [leader.Elector]. The first one connects through a proxy.
type electors struct {
	proxy         *faultproxy.Proxy
	pools         []*pgxpool.Pool
	stopFirst     context.CancelFunc
	cancel        context.CancelFunc // stops both
	all           sync.WaitGroup
	before, after *leader.Elector
}

func newElectors(ctx context.Context, server *pgserver.Server, key int32) (p *electors, err error) {
	p = &electors{}
	ctx, p.cancel = context.WithCancel(ctx)
	defer func() {
		if err != nil {
			p.close()
		}
	}()
	if p.proxy, err = faultproxy.Start(fmt.Sprintf("127.0.0.1:%d", server.Port())); err != nil {
		return p, err
	}
	first, stopFirst := context.WithCancel(ctx)
	p.stopFirst = stopFirst
	if p.before, err = p.elector(ctx, server, key, p.proxy); err != nil {
		return p, err
	}
	if p.after, err = p.elector(ctx, server, key, nil); err != nil {
		return p, err
	}
	p.all.Go(func() { _ = p.before.Run(first) })
	if err := awaitStandbyStart(ctx, p.before.IsLeader); err != nil {
		return p, err
	}
	p.all.Go(func() { _ = p.after.Run(ctx) })
	return p, nil
}

// elector creates a replica with its own pool. The proxy is optional.
func (p *electors) elector(ctx context.Context, server *pgserver.Server, key int32,
	proxy *faultproxy.Proxy,
) (*leader.Elector, error) {
	config, err := pgxpool.ParseConfig(server.DSN("postgres"))
	if err != nil {
		return nil, err
	}
	config.MaxConns = 2
	if proxy != nil {
		config.ConnConfig.Host, config.ConnConfig.Port = proxy.Host(), proxy.Port()
	}
	pool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return nil, err
	}
	p.pools = append(p.pools, pool)
	return leader.New(leader.Config{
		Pool: pool, CheckInterval: checkInterval, Key: lockkey.Pair(9, key), Logger: slog.New(slog.DiscardHandler),
	})
}

func (p *electors) inject(fault string) {
	switch fault {
	case cleanStop:
		p.stopFirst()
	case crash: // the server only sees that the connection closes
		p.proxy.Close()
	case partition:
		p.proxy.Cut()
	}
}

func (p *electors) first() bool  { return p.before.IsLeader() }
func (p *electors) second() bool { return p.after.IsLeader() }

func (p *electors) close() {
	p.cancel()
	if p.proxy != nil {
		p.proxy.Close()
	}
	p.all.Wait()
	for _, pool := range p.pools {
		pool.Close()
	}
}

// leases is a pair of client-go electors.
type leases struct {
	lease                   *replicaLease // of the first replica
	firstLeads, secondLeads atomic.Bool
	stopFirst               context.CancelFunc
	cancel                  context.CancelFunc
	all                     sync.WaitGroup
}

func newLeases(ctx context.Context) (*leases, error) {
	l := newLease()
	p := &leases{lease: l.forReplica("a")}
	ctx, p.cancel = context.WithCancel(ctx)
	first, stopFirst := context.WithCancel(ctx)
	p.stopFirst = stopFirst
	before, err := leaderelection.NewLeaderElector(p.lease.config(checkInterval,
		func() { p.firstLeads.Store(true) }, func() { p.firstLeads.Store(false) }))
	if err != nil {
		return p, err
	}
	after, err := leaderelection.NewLeaderElector(l.forReplica("b").config(checkInterval,
		func() { p.secondLeads.Store(true) }, func() { p.secondLeads.Store(false) }))
	if err != nil {
		return p, err
	}
	p.all.Go(func() { before.Run(first) })
	if err := awaitStandbyStart(ctx, p.firstLeads.Load); err != nil {
		p.close()
		return p, err
	}
	p.all.Go(func() { after.Run(ctx) })
	return p, nil
}

func (p *leases) inject(fault string) {
	if fault == cleanStop {
		p.stopFirst()
		return
	}
	p.lease.disconnect() // in both other cases the replica no longer renews its lease
}

func (p *leases) first() bool  { return p.firstLeads.Load() }
func (p *leases) second() bool { return p.secondLeads.Load() }

func (p *leases) close() {
	p.cancel()
	p.all.Wait()
}
