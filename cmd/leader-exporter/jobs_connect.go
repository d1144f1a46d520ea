package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
	"github.com/plexsphere/leader-exporter/internal/exporter/targets"
	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/pgconnect"
	"github.com/plexsphere/leader-exporter/internal/safesql"
)

// findTables connects to the database of the jobs. If the first one has no tables, it tries that of the leader.
func (c *jobsCommand) findTables(ctx context.Context, file config.Config) error {
	// psql takes a connection string for a database. The server would repeat its password, in an error and in the log.
	if strings.Contains(c.datname, "://") || strings.Contains(c.datname, "password=") {
		return errors.New("--datname: want the name of a database: put a connection string into LEADER_EXPORTER_DSN")
	}

	target, err := c.chooseTarget(file.Targets)
	if err != nil {
		return err
	}
	c.elections, c.job.Schema = target.Locks, cmp.Or(c.job.Schema, target.Jobs.Schema)
	settings, err := target.Source.Connector(ctx)()
	if err != nil {
		return err
	}
	settings.Database = cmp.Or(c.datname, target.JobsDatabase(), settings.Database)
	err = c.connect(ctx, settings)
	if !errors.Is(err, jobtable.ErrNoTable) || c.datname != "" || target.Jobs.Database != "" {
		return err
	}
	c.disconnect()
	file.Targets = []config.Target{target}
	switch others := c.leaderDatabases(ctx, file, settings.Database); len(others) {
	case 0:
		return err
	case 1:
		settings.Database = others[0]
		c.warn("using the database %s, in which a lock has had a holder; --datname selects another", others[0])
		return c.connect(ctx, settings)
	default:
		return fmt.Errorf("set --datname to one of %s", strings.Join(others, ", "))
	}
}

func (c *jobsCommand) chooseTarget(all []config.Target) (config.Target, error) {
	var names []string
	for _, target := range all {
		if target.Name == c.target || c.target == "" && len(all) == 1 {
			return target, nil
		}
		names = append(names, target.Name)
	}
	return config.Target{}, fmt.Errorf("set --target to one of %s", strings.Join(names, ", "))
}

// leaderDatabases returns the databases in which the lock of a wanted election is or was held, except one.
func (c *jobsCommand) leaderDatabases(ctx context.Context, file config.Config, except string) (names []string) {
	for _, lock := range targets.Poll(ctx, c.targets, file, c.pastLeaders(file)) {
		if job := (jobtable.Job{Election: lock.Key}); lock.Datname != except && (c.isWanted(job) || c.isNamed(job)) &&
			(lock.Holder != nil || lock.HadLeader) {
			names = append(names, lock.Datname)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// connect opens the connection and finds the tables on it.
func (c *jobsCommand) connect(ctx context.Context, settings *pgx.ConnConfig) (err error) {
	const maxMessage = 16 << 20 // the owner of the tables decides how large a row is
	settings = settings.Copy()
	settings.RuntimeParams["application_name"] = cmp.Or(settings.RuntimeParams["application_name"], "leader-exporter")
	settings.MaxProtocolMessageBodyLen = maxMessage
	settings.DefaultQueryExecMode = pgx.QueryExecModeExec // leaves no prepared statement on a pooler's backend
	pgconnect.ShareTimeout(ctx, &settings.Config)
	if c.conn, err = pgx.ConnectConfig(ctx, settings); err != nil {
		return err
	}
	if c.tables, err = jobtable.Find(ctx, c.conn.PgConn(), c.job.Schema); err == nil {
		c.job.Schema = c.tables.Schema
	}
	return err
}

func (c *jobsCommand) disconnect() {
	if c.conn != nil {
		safesql.Close(c.conn.PgConn())
		c.conn = nil
	}
}

// isStandby asks the server, because a pooler repeats the parameter in_hot_standby of its first login.
func (c *jobsCommand) isStandby(ctx context.Context) bool {
	if c.conn == nil {
		return false
	}
	result, err := safesql.Query(ctx, c.conn.PgConn(), safesql.ReadOnly+"SELECT WHERE pg_is_in_recovery()")
	return err == nil && len(result.Rows) > 0
}
