package main

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os/exec"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/schedule"
)

// jobCost is what a replica has used from its start until all its jobs wait, in each round.
type jobCost struct{ cpu, blocks, statements samples }

// measureJobCost compares a replica's start with that of one with a tenth of the jobs, and a run's statements with
// those of the release.
func (b *bench) measureJobCost(ctx context.Context) error {
	server, err := b.server(ctx, 0)
	if err != nil {
		return err
	}
	defer func() { _ = server.Close() }()
	var programs [2]string
	for i, module := range []string{b.root, b.released} {
		if programs[i], err = b.buildProgram(ctx, module, "jobcost"); err != nil {
			return err
		}
	}
	few := b.plan.targets
	for _, kind := range []string{"CronTx", "Cron", "standby"} {
		var ofFew, ofMany, before jobCost
		for range b.plan.rounds {
			if err := cmp.Or(ofFew.measure(ctx, server, programs[0], kind, few),
				ofMany.measure(ctx, server, programs[0], kind, 10*few)); err != nil {
				return err
			}
		}
		what, other := fmt.Sprintf("%d %#q jobs are due together: ", 10*few, kind), fmt.Sprint(few, " jobs")
		if kind == "standby" {
			what = fmt.Sprintf("A standby with %d jobs starts: ", 10*few)
			err = b.add(row{
				what: what + "blocks read by the server", ours: ofMany.blocks, alternative: other, theirs: ofFew.blocks,
				maxRatio: 12,
			})
		} else {
			err = cmp.Or(before.measure(ctx, server, programs[1], kind, few), b.add(row{
				what: "Statements per run of `" + kind + "`, including the first read", ours: ofFew.statements,
				alternative: released, theirs: before.statements, maxRatio: 1,
			}))
		}
		if err := cmp.Or(err, b.add(row{
			what: what + "CPU time", unit: "s", ours: ofMany.cpu, alternative: other, theirs: ofFew.cpu, maxRatio: 12,
		})); err != nil {
			return err
		}
	}
	return nil
}

// measure runs one replica on new tables, in which all jobs are due.
func (c *jobCost) measure(ctx context.Context, server *pgserver.Server, program, kind string, jobs int) error {
	admin, err := connect(ctx, server, "admin")
	if err != nil {
		return err
	}
	defer admin.Close(ctx)
	prepare := fmt.Sprintf(`DROP TABLE IF EXISTS plexsphere_schedule, plexsphere_schedule_attempts; %s; %s;
		INSERT INTO plexsphere_schedule SELECT '1886156915/1', n, '@yearly', 'UTC', date_trunc('year', now(), 'UTC')
		FROM generate_series(0, %d) AS n`, schedule.TableSQL, schedule.AttemptsSQL, jobs-1)
	if kind == "standby" {
		prepare += "; SELECT pg_advisory_lock(1886156915, 1)"
	}
	if _, err := admin.Exec(ctx, prepare); err != nil {
		return err
	}
	out, err := exec.CommandContext(ctx, program, server.DSN("postgres")+"&application_name=jobcost", fmt.Sprint(jobs),
		kind).CombinedOutput()
	var cpu, statements, blocks float64
	if _, errScan := fmt.Sscan(string(out), &cpu, &statements); err != nil || errScan != nil {
		return fmt.Errorf("jobcost: %w\n%s", cmp.Or(err, errScan), out)
	}
	// A session reports its blocks when it ends.
	err = eventually(ctx, "the replica's sessions end", func() bool {
		return admin.QueryRow(ctx, `SELECT heap_blks_hit + heap_blks_read + idx_blks_hit + idx_blks_read
			FROM pg_statio_user_tables WHERE relname = 'plexsphere_schedule'
			AND NOT EXISTS (SELECT FROM pg_stat_activity WHERE application_name = 'jobcost')`).Scan(&blocks) == nil
	})
	c.cpu, c.blocks = append(c.cpu, cpu), append(c.blocks, blocks)
	c.statements = append(c.statements, math.Round(statements/float64(jobs)))
	return err
}
