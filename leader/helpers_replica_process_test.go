package leader_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
	"github.com/plexsphere/leader-exporter/internal/testing/testapp"
	"github.com/plexsphere/leader-exporter/leader"
)

// processConfigEnv is an environment variable. If it has a processConfig as JSON, the test binary runs as a replica and
// writes its history to standard output.
const processConfigEnv = "LEADER_TEST_REPLICA"

// processConfig configures a replica that runs as a process. The process steps down on SIGUSR1, and stops on SIGTERM.
type processConfig struct {
	Name          string
	DSN           string
	CheckInterval time.Duration
	WakeOnRelease bool
	Cooldown      time.Duration // after a step-down
	Drain         time.Duration // the limit of WithDrain; 0 means without it
	JobInterval   time.Duration
	Service       testapp.Address // without it, the job only records that it began
	Busy          bool            // requests keep the pool full
}

// runReplicaProcess runs the replica until SIGTERM.
func runReplicaProcess(text string) error {
	var c processConfig
	if err := json.Unmarshal([]byte(text), &c); err != nil {
		return err
	}
	history := &electioncheck.History{Sink: os.Stdout}
	pool, err := newProcessPool(c)
	if err != nil {
		return err
	}
	defer pool.Close()
	elector, err := leader.New(leader.Config{
		Pool:          pool,
		Name:          c.Name, // the application_name already, so the elector adds nothing
		CheckInterval: c.CheckInterval,
		WakeOnRelease: c.WakeOnRelease,
		Logger:        c.logger(),
		Registerer:    history.Registerer(c.Name),
	})
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if c.Drain > 0 {
		ctx = elector.WithDrain(ctx, c.Drain)
	}
	stepDowns := make(chan os.Signal, 1)
	signal.Notify(stepDowns, syscall.SIGUSR1)
	go func() {
		for range stepDowns {
			_ = elector.StepDown(ctx, c.Cooldown)
		}
	}()
	go runJobs(ctx, history, elector, pool, c)
	history.Record(electioncheck.Event{Kind: electioncheck.ProcessStarted, Replica: c.Name})
	return elector.Run(ctx)
}

func newProcessPool(c processConfig) (*pgxpool.Pool, error) {
	config, err := pgxpool.ParseConfig(c.DSN)
	if err != nil {
		return nil, err
	}
	config.MaxConns = 4
	config.ConnConfig.Tracer = c.Service.Tracer()
	config.ConnConfig.ConnectTimeout = c.CheckInterval
	config.ConnConfig.RuntimeParams["application_name"] = c.Name
	return pgxpool.NewWithConfig(context.Background(), config)
}

// runJobs runs the application, and records what its job does.
func runJobs(ctx context.Context, history *electioncheck.History, elector *leader.Elector, pool *pgxpool.Pool,
	c processConfig,
) {
	app := testapp.App{
		Name: c.Name, Service: c.Service, Elector: elector, Pool: pool, Busy: c.Busy, Every: c.JobInterval,
		Logger: c.logger(),
		Began: func(term context.Context) {
			fence, _ := leader.FenceFrom(term)
			history.Record(electioncheck.Event{Kind: electioncheck.JobBegan, Replica: c.Name, Fence: fence})
		},
		Updated: func(_ context.Context, _ pgx.Tx, value int64) error {
			history.Record(electioncheck.Event{Kind: electioncheck.IncrementTried, Value: value})
			return nil
		},
		Committed: func(value int64) { history.Record(electioncheck.Event{Kind: electioncheck.Incremented, Value: value}) },
	}
	app.Run(ctx)
}

func (c processConfig) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(os.Stderr, nil)).With(slog.String("replica", c.Name))
}

// command returns the command that runs the replica. If before is not empty, it is a program that starts the replica.
func (c processConfig) command(t *testing.T, before ...string) *exec.Cmd {
	t.Helper()
	text, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	args := slices.Concat(before, []string{os.Args[0]})
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = append(os.Environ(), processConfigEnv+"="+string(text))
	return cmd
}
