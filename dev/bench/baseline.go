package main

import (
	"context"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
)

// baseline names the testbed of the simplest possible poller: a process that runs SELECT 1 every second.
const baseline = "SELECT 1 every second"

// startBaseline starts this process and waits until it is connected.
func startBaseline(ctx context.Context, bed *testbed) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	if bed.exporter, err = child.Start(exec.Command(program, "-baseline",
		bed.server.DSN("postgres")+"&application_name=baseline"), syscall.SIGKILL); err != nil {
		return err
	}
	return eventually(ctx, "the baseline process connects", func() bool {
		var connected bool
		err := bed.admin.QueryRow(ctx, "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE application_name = 'baseline')").
			Scan(&connected)
		return err == nil && connected
	})
}

// runBaseline runs SELECT 1 every second until ctx is done.
func runBaseline(ctx context.Context, dsn string) error {
	conn, err := pgx.Connect(ctx, dsn)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	for pause(ctx, time.Second) == nil {
		var one int
		if err := conn.QueryRow(ctx, "SELECT 1").Scan(&one); err != nil && ctx.Err() == nil {
			return err
		}
	}
	return nil
}
