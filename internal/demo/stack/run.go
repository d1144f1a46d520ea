package stack

import (
	"context"
	"errors"
	"fmt"
	"io"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/demo/workload"
	"github.com/plexsphere/leader-exporter/internal/shell"
)

const (
	// observeInterval is the time between two observations.
	observeInterval = 100 * time.Millisecond
	// startTimeout limits the time until there is a leader and Prometheus has scraped all targets.
	startTimeout = time.Minute
)

// Run runs the demo until ctx ends or Config.Duration is over, and prints what happens. It then stops all processes and
// deletes their files.
//
// After Config.Duration, Run checks the result. It returns an error if there was more than one leader for longer than
// the documented overlap, if no replica leads at the end, or if the loops did not process every row once and on time.
// If a step of the tour has failed, Run returns an error however it ends.
func Run(ctx context.Context, cfg Config, stdout io.Writer) (err error) {
	say := func(format string, args ...any) {
		fmt.Fprintf(stdout, "%s  %s\n", time.Now().Format("15:04:05.000"), fmt.Sprintf(format, args...))
	}
	if err := cfg.reservePorts(); err != nil {
		return err
	}
	s := &stack{
		cfg: cfg, say: say, checker: newChecker(2*cfg.CheckInterval + observeInterval),
		stopped: make(map[string]time.Time), touring: cfg.Tour,
	}
	defer func() {
		s.say("stopping")
		err = errors.Join(errors.Join(s.missed...), err, s.close())
		s.say("stopped")
	}()
	if err = s.start(ctx); err == nil {
		err = s.watch(ctx)
	}
	if ctx.Err() != nil {
		return nil // stopped by the user
	}
	return err
}

// watch waits until everything runs, prints the addresses, and observes until ctx ends or the duration is over.
func (s *stack) watch(ctx context.Context) error {
	begin := time.Now()
	err := s.until(ctx, func(seen Observation) (bool, error) {
		if time.Since(begin) > startTimeout {
			return false, fmt.Errorf("no leader, or not all targets scraped, within %v", startTimeout)
		}
		return seen.Agrees() && s.monitor.Scrapes(ctx, s.Deployment), nil
	})
	if err != nil {
		return err
	}
	s.showAddresses(ctx)
	if s.cfg.Tour {
		if err := s.takeTour(ctx); err != nil {
			return err
		}
	}
	s.showCommands()
	if err := s.follow(ctx); err != nil {
		s.say("leader changes: %d, replicas killed: %d", s.checker.changes, s.kills)
		return err
	}
	return s.verify(ctx)
}

// leadersGraph is a page of Prometheus that shows who has led.
const leadersGraph = "/graph?g0.expr=plexsphere_background_leader&g0.tab=0&g0.range_input=5m"

// showAddresses prints where to look.
func (s *stack) showAddresses(ctx context.Context) {
	s.say("everything runs. The status page shows who leads: http://%s/", s.exporter)
	for _, p := range s.programs(ctx) {
		s.say("  %-15s  process %-7d  %s", p.name, s.processOf(p).PID(), p.address)
	}
	s.showInGrafana(ctx)
	s.say("log files: %s", s.Path("*.log"))
	s.say("An empty database for your own replicas: %s", s.database.DSN("tutorial"))
	s.say("To see the sum, and whether it would page you: %s doctor --prometheus.url=http://%s",
		shell.Quote(s.cfg.Exporter), s.monitor.Prometheus)
}

// showCommands prints what to try.
func (s *stack) showCommands() {
	s.say("To see another replica take over, kill the leader: %s", s.killCommand())
	s.say("To cause a short gap and see its warning: %s", s.gapCommand())
	s.say("Ctrl-C stops everything")
}

// killCommand returns a shell command that kills the leader.
func (s *stack) killCommand() string {
	return fmt.Sprintf("kill -9 %d", s.Running[s.checker.holder].PID())
}

// gapCommand returns a shell command that takes the lock from the leader, for too short a time to page.
func (s *stack) gapCommand() string {
	return fmt.Sprintf(`psql -X '%s' -c "SELECT pg_terminate_backend(pid), pg_advisory_lock(1886156915, 1), pg_sleep(%v)`+
		` FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE classid = 1886156915 AND objsubid = 2`+
		` AND datname = 'plexsphere'"`,
		s.DSN, (2*s.cfg.CheckInterval + time.Second).Seconds())
}

// until observes at a fixed interval and prints changes, until done returns true or an error.
func (s *stack) until(ctx context.Context, done func(seen Observation) (bool, error)) error {
	ticker := time.NewTicker(observeInterval)
	defer ticker.Stop()
	for {
		seen := s.Observe(ctx)
		if ctx.Err() != nil {
			return ctx.Err() // a cancelled observation is incomplete
		}
		if len(s.stopped) > 0 {
			seen.unready = nil // as expected
		}
		// One observation can show a kill and the successor. heal goes first, while the checker still knows who led.
		if err := errors.Join(s.heal(ctx, seen), s.report(seen)); err != nil {
			return err
		}
		if ok, err := done(seen); ok || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
		case <-ticker.C:
		}
	}
}

// follow adds rows for the loops and kills leaders, until the duration is over.
func (s *stack) follow(ctx context.Context) error {
	begin, lastKill, lastSeed := time.Now(), time.Now(), time.Now()
	return s.until(ctx, func(seen Observation) (done bool, err error) {
		if s.cfg.Duration > 0 && time.Since(begin) >= s.cfg.Duration {
			return true, nil
		}
		if time.Since(lastSeed) >= s.cfg.LoopInterval {
			if err = s.seed(ctx); err == nil {
				lastSeed = time.Now()
			} else if time.Since(lastSeed) < startTimeout {
				err = nil // PostgreSQL was killed
			}
		}
		if s.cfg.KillEvery > 0 && time.Since(lastKill) >= s.cfg.KillEvery && seen.Agrees() && len(s.stopped) == 0 {
			lastKill = time.Now()
			err = errors.Join(err, s.Running[seen.Holder].Signal(syscall.SIGKILL))
		}
		return false, err
	})
}

// seed adds rows for the loops: some are due now, some later.
func (s *stack) seed(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	return s.pool.AcquireFunc(ctx, func(conn *pgxpool.Conn) error {
		return errors.Join(
			workload.Seed(ctx, conn.Conn(), 0), workload.Seed(ctx, conn.Conn(), s.cfg.LoopInterval/2))
	})
}

// verify checks that exactly one replica leads and that the loops did their work. It allows time for a handover and
// some passes.
func (s *stack) verify(ctx context.Context) error {
	handover := 5 * s.cfg.CheckInterval
	patience := handover + 20*s.cfg.LoopInterval
	begin := time.Now()
	return s.until(ctx, func(seen Observation) (bool, error) {
		if !seen.Agrees() {
			if time.Since(begin) > handover {
				return false, fmt.Errorf("there is not exactly one leader at the end: %v", seen)
			}
			return false, nil
		}
		var summary string
		terms, err := Fetch(ctx, s.exporter, "/api/v1/terms?limit=1000")
		if err == nil {
			err = s.pool.AcquireFunc(ctx, func(conn *pgxpool.Conn) error {
				summary, err = workload.Verify(ctx, conn.Conn(), terms, s.cfg.LoopInterval, patience)
				return err
			})
		}
		if err != nil && time.Since(begin) < patience {
			return false, nil // the loops may still be processing rows
		}
		if err != nil {
			return false, err
		}
		s.say("at the end %s leads; leader changes: %d, replicas killed: %d",
			seen.Holder, s.checker.changes, s.kills)
		s.say("%s", summary)
		return true, nil
	})
}

// report prints changes of the observation and new alert updates.
func (s *stack) report(seen Observation) error {
	line, err := s.checker.check(seen)
	if s.touring {
		return err
	}
	if line != "" && seen.Agrees() {
		line += ". To kill it: " + s.killCommand()
	}
	if line != "" {
		s.say("%s", line)
	}
	for _, p := range s.newAlerts() {
		s.say("%s", p)
	}
	return err
}

// newAlerts returns the alert updates that have arrived since its last call.
func (s *stack) newAlerts() []AlertUpdate {
	updates := s.monitor.Receiver.After(s.printedAlerts)
	s.printedAlerts += len(updates)
	return updates
}
