package background

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/poolqueue"
	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/loop"
	"github.com/plexsphere/leader-exporter/schedule"
)

type function = func(ctx context.Context) error

// Every runs pass on the leader: when its term begins, and then once per period. A pass that fails is tried again after
// the period. A handover can bring a pass forward, so let it look for what is due. Write with leader.BeginFunc.
//
// The period is at most an hour. For rarer work, or for a time of day, use [Runner.CronTx] or [Runner.Cron].
//
// Every takes the options [Timeout], [Probe], [NamedProbe] and [Boot].
func (r *Runner) Every(name string, period time.Duration, pass func(ctx context.Context) error, options ...Option) {
	r.define(name, options, []string{"Timeout", "Probe", "Boot"}, func(s settings) (function, error) {
		cfg := r.loopConfig(name)
		cfg.Every, cfg.Timeout, cfg.AtTermStart = min(max(period, time.Millisecond), time.Hour), s.timeout, true
		ticker, err := loop.NewTicker(cfg, pass)
		if period > time.Hour {
			err = errors.Join(err, fmt.Errorf("the period of %v is more than an hour: use Cron or CronTx", period))
		} else if period < time.Millisecond {
			err = errors.Join(err, fmt.Errorf("the period of %v is too short: it needs a unit, as in 5 * time.Second", period))
		}
		if err != nil {
			return nil, err
		}
		if s.probe != "" {
			if r.probes[s.probe] != nil {
				return nil, fmt.Errorf("there is already a probe %q", s.probe)
			}
			r.probes[s.probe] = ticker.Ready
		}
		if s.boots {
			return r.afterBoot(name, ticker), nil
		}
		return leavingRoom(ticker.Run), nil
	})
}

// CronTx runs job on the leader, at the due times of spec. Its transaction commits at most once for a due time,
// whatever crashes. A job that fails is rolled back and tried again. If several due times have passed, one run makes up
// for them, with the oldest as due. So let job do all outstanding work. spec is cron's five fields, or a name such as
// @daily. See [schedule.NewTx].
//
// CronTx takes the options [Timeout], [In] and [Isolation].
func (r *Runner) CronTx(name, spec string, job func(ctx context.Context, tx pgx.Tx, due time.Time) error,
	options ...Option,
) {
	allowed := []string{"Timeout", "In", "Isolation"}
	r.defineJob(name, spec, options, allowed, func(cfg schedule.Config) (*schedule.Job, error) {
		return schedule.NewTx(cfg, job)
	})
}

// Cron is [Runner.CronTx] for work outside the database, such as a call to another service. job runs at least once for
// a due time, so use due as an idempotency key.
//
// Cron takes the options [Timeout] and [In].
func (r *Runner) Cron(name, spec string, job func(ctx context.Context, due time.Time) error, options ...Option) {
	r.defineJob(name, spec, options, []string{"Timeout", "In"}, func(cfg schedule.Config) (*schedule.Job, error) {
		if job == nil {
			return schedule.New(cfg, nil)
		}
		return schedule.New(cfg, func(ctx context.Context, due time.Time) error { return job(poolqueue.ForWork(ctx), due) })
	})
}

// WhileLeader calls run once in each term of the leader, for work that sets its own pace. Its context ends with the
// term. If it returns an error before that, it is called again after a pause. See [loop.WhileLeader].
//
// WhileLeader takes the option [StayReady].
func (r *Runner) WhileLeader(name string, run func(ctx context.Context) error, options ...Option) {
	r.define(name, options, []string{"StayReady"}, func(settings) (function, error) {
		w, err := loop.NewWhileLeader(r.loopConfig(name), leavingRoom(run))
		return w.Run, err
	})
}

// Everywhere calls run once on every replica, for work that sets its own pace. Its context ends when the replica stops.
// If it returns an error before that, it is called again after a pause. If it returns nil, it has finished.
//
// Everywhere takes the option [StayReady].
func (r *Runner) Everywhere(name string, run func(ctx context.Context) error, options ...Option) {
	r.define(name, options, []string{"StayReady"}, func(settings) (function, error) {
		if run == nil {
			return nil, errors.New("the function is nil")
		}
		return leavingRoom(func(ctx context.Context) error { return run(termctx.WithWork(ctx, name, r.config.Logger)) }), nil
	})
}

// define adds a worker, or records a mistake. build runs under the mutex.
func (r *Runner) define(name string, options []Option, allowed []string, build func(settings) (function, error)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s, err := apply(name, options, allowed)
	if r.names[name] {
		err = errors.Join(err, errors.New("the name is already in use"))
	}
	r.names[name] = true
	run, errBuild := build(s)
	switch err = errors.Join(err, errBuild); {
	case r.hasStarted:
		err = errors.Join(err, errors.New("it was defined after Run had begun, so it does not run"))
		r.config.Logger.ErrorContext(context.Background(), "background work was defined too late", slog.String("loop", name))
	case err == nil:
		if err = r.supervisor.Add(name, run); err == nil && s.staysReady {
			err = r.supervisor.StayReady(name)
		}
	}
	if err != nil {
		r.mistakes = append(r.mistakes, fmt.Errorf("background: work %q: %w", name, err))
	}
}

func (r *Runner) defineJob(name, spec string, options []Option, allowed []string,
	build func(schedule.Config) (*schedule.Job, error),
) {
	r.define(name, options, allowed, func(s settings) (function, error) {
		c := r.config
		cfg := schedule.Config{
			Name: name, Spec: spec, Location: s.zone, Timeout: s.timeout, Schema: c.Schema, IsoLevel: s.level,
			Pool: c.Pool, Leader: c.Leader, Logger: c.Logger, Registerer: c.Registerer,
		}
		if c.Pool == nil { // a test without PostgreSQL
			cfg.Pool, cfg.Registerer = new(pgxpool.Pool), nil
			_, err := build(cfg)
			return func(context.Context) error { return nil }, err
		}
		job, err := build(cfg)
		return job.Run, err
	})
}

func (r *Runner) loopConfig(name string) loop.Config {
	return loop.Config{Name: name, Leader: r.config.Leader, Logger: r.config.Logger, Registerer: r.config.Registerer}
}

// afterBoot returns a worker that begins with the boot pass. The election does not wait for it: the pass may need a row
// lock that only a new leader frees.
func (r *Runner) afterBoot(name string, ticker *loop.Ticker) function {
	r.booting++
	var once sync.Once
	return func(ctx context.Context) error {
		once.Do(func() {
			if err := r.boot(ctx, name, ticker); err != nil && ctx.Err() == nil {
				r.config.Logger.WarnContext(ctx, "background boot pass failed", slog.String("loop", name), slog.Any("error", err))
			}
			r.mu.Lock()
			defer r.mu.Unlock()
			r.booting--
		})
		return ticker.Run(poolqueue.ForWork(ctx))
	}
}

// boot runs the boot pass when the pool has room for it. The wait is not part of its Timeout.
func (r *Runner) boot(ctx context.Context, name string, ticker *loop.Ticker) error {
	if r.config.Pool != nil {
		slot, err := poolqueue.Enter(termctx.WithWork(ctx, name, r.config.Logger), r.config.Pool, poolqueue.Boot)
		if err != nil {
			return err
		}
		defer slot.Leave()
	}
	return ticker.Boot(ctx)
}

// leavingRoom keeps the guarded transactions of all work from taking the pool's last connection. When a term begins,
// they all start at once.
func leavingRoom(run function) function {
	if run == nil {
		return nil
	}
	return func(ctx context.Context) error { return run(poolqueue.ForWork(ctx)) }
}
