package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/prometheus/common/model"
	"github.com/spf13/cobra"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
	"github.com/plexsphere/leader-exporter/internal/exporter/console"
	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/lockwatch"
	"github.com/plexsphere/leader-exporter/schedule"
)

// jobsCommand is one run of jobs, or of a command below it.
type jobsCommand struct {
	*program
	target, datname string
	job             schedule.Ref
	pauseFor        model.Duration
	printsError     bool // The change needs the job's last error.

	elections config.Elections
	conn      *pgx.Conn
	tables    jobtable.Tables
	stored    jobtable.Job // the one to change, as it was before; zero if it could not be read
	storedAt  time.Time    // when it was read, by the database's clock
}

// newJobs returns the command jobs with the commands below it.
func (p *program) newJobs() *cobra.Command {
	c := &jobsCommand{program: p, pauseFor: model.Duration(24 * time.Hour)}
	jobs := c.newCommand("jobs", "List the scheduled jobs, or run, skip, pause or remove a job.", c.list)
	jobs.SuggestionsMinimumDistance = 2
	p.declareOutput(jobs, "table")
	list := c.newCommand("list", "List the scheduled jobs. This is the default.", c.list)
	p.declareOutput(list, "table")
	pause := c.newCommand("pause NAME", "Pause a job for a limited time.", c.pause)
	pause.Flags().Var(&c.pauseFor, "for", "How long a pause lasts, such as 30m or 7d.")
	commands := []*cobra.Command{
		list,
		c.newCommand("run NAME", "Make the leader run a job now.", c.runNow),
		c.newCommand("skip NAME", "Skip a job's pending runs.", c.skip),
		pause,
		c.newCommand("resume NAME", "Resume a paused job.", c.resume),
		c.newCommand("remove NAME", "Delete the rows of a job that the service no longer has.", c.remove),
	}
	for _, cmd := range append(commands, jobs) {
		cmd.Flags().StringVar(&c.job.Election, "election", "", "The `name` or lock key of the election. Default: all, "+
			"but if you have configured a named election, changes apply only to the configured elections.")
	}
	jobs.AddCommand(commands...)
	jobs.AddCommand(c.newCommand("sql", "Print the SQL that creates the table for pauses and errors.", c.printSQL))
	return jobs
}

// newCommand returns a command that calls do once it has found the tables. If use ends in NAME, it takes that argument.
func (c *jobsCommand) newCommand(use, short string, do func(context.Context) error) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, ValidArgsFunction: cobra.NoFileCompletions}
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if strings.HasSuffix(use, " NAME") {
			if len(args) == 0 {
				return fmt.Errorf("jobs %s: want the name of a job", cmd.Name())
			}
			c.job.Name, args = args[0], args[1:]
		}
		if len(args) > 0 {
			return fmt.Errorf("unexpected %s", args[0])
		}
		return nil
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		err := cmp.Or(c.readEnvironment(cmd.Root().PersistentFlags()), c.validate())
		switch {
		case err != nil:
		case c.configCheck:
			c.code = c.checkConfig(ctx)
		default:
			c.code = c.execute(ctx, do)
		}
		return err
	}
	flags := cmd.Flags()
	flags.StringVar(&c.target, "target", "", "The `name` of the server, if --config.file lists several targets.")
	flags.StringVar(&c.datname, "datname", "", "The `database` of the jobs. Default: the configured database or, "+
		"if that has no jobs, the leader's database.")
	flags.StringVar(&c.job.Schema, "schema", "", "The `schema` of the jobs' tables. Default: jobs.schema in "+
		"--config.file, or the only schema with such tables.")
	return cmd
}

// execute connects, finds the tables and calls do. It returns the exit code.
func (c *jobsCommand) execute(ctx context.Context, do func(context.Context) error) int {
	file, err := c.load()
	if err != nil {
		return c.invalid(err)
	}
	timeout := cmp.Or(c.targets.PollTimeout, file.PollTimeout, lockwatch.DefaultPollTimeout)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer c.disconnect()
	if err = c.findTables(ctx, file); err == nil {
		err = do(ctx)
	}
	if err != nil {
		return c.fail("jobs: %s%s", strings.TrimPrefix(err.Error(), "schedule: "), c.advice(ctx, err))
	}
	return exitOK
}

// advice returns what to append to an error: the flag or the command that helps.
func (c *jobsCommand) advice(ctx context.Context, err error) string {
	const codeReadOnly = "25006"
	refusal, isRefusal := errors.AsType[*pgconn.PgError](err)
	switch {
	case errors.Is(err, schedule.ErrRunning) && c.stored.MayHang:
		return "; it " + console.LongRun(c.stored)
	case isRefusal && refusal.Code == codeReadOnly && c.isStandby(ctx):
		return ": the server is a hot standby: connect to the primary"
	case errors.Is(err, jobtable.ErrNoTable):
		return ": set --datname and --schema to those of the replicas, or wait until their first job has started. " +
			"This command lists no loops: for a loop, read the leader's log"
	case errors.Is(err, jobtable.ErrSeveralSchemas):
		return ": choose one with --schema"
	case errors.Is(err, jobtable.ErrSeveralElections):
		return ": choose one with --election"
	case errors.Is(err, jobtable.ErrNoAttempts):
		return `: "leader-exporter jobs sql" prints these statements`
	case errors.Is(err, schedule.ErrNoJob):
		return `: "leader-exporter jobs" lists the names`
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return ": --poll.timeout sets the time limit"
	default:
		return ""
	}
}
