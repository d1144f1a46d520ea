package stack

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"syscall"

	"github.com/jackc/pgx/v5"
)

// step is one fault of the tour.
type step struct {
	title  string
	inject func(context.Context) error // starts from a healthy demo
	effect func(context.Context) error // the fact that must follow
	page   string                      // the alert that must follow; without one, the fault heals by itself
	heal   func(context.Context) error // also called if inject has failed
}

func (t *tour) steps() []step { return []step{t.takeover(), t.noLeader(), t.twoLeaders()} }

// takeover kills the leader, which the demo then restarts.
func (t *tour) takeover() step {
	var old string
	return step{
		title: "The leader is killed.",
		inject: func(ctx context.Context) error {
			old = t.seen.Holder
			return t.Running[old].Stop(ctx, syscall.SIGKILL)
		},
		effect: func(ctx context.Context) error { return t.replaced(ctx, old) },
	}
}

// noLeader takes the lock away from the replicas.
func (t *tour) noLeader() step {
	const intruder = "intruder"
	var session *pgx.Conn
	return step{
		title: "Nobody leads, because an intruder takes the lock.",
		inject: func(ctx context.Context) (err error) {
			session, err = StealLock(ctx, t.DSN, intruder)
			return err
		},
		effect: func(context.Context) error { return t.shows(0, intruder) },
		page:   "BackgroundLeaderMissing",
		heal: func(ctx context.Context) error {
			if session != nil {
				t.say("  The intruder leaves.")
				_ = session.Close(ctx) // it fails only if the session has already ended
			}
			return nil
		},
	}
}

// StealLock ends the leader's session, and takes the lock in a session with this application_name. Closing the
// connection frees the lock.
func StealLock(ctx context.Context, dsn, name string) (*pgx.Conn, error) {
	conn, err := pgx.Connect(ctx, dsn+"&application_name="+name)
	if err != nil {
		return nil, fmt.Errorf("take the lock: %w", err)
	}
	if _, err := conn.Exec(ctx, `DO $$ BEGIN LOOP
			PERFORM pg_terminate_backend(pid) FROM pg_locks JOIN pg_database d ON d.oid = database
				WHERE locktype = 'advisory' AND granted AND classid = 1886156915 AND objsubid = 2
					AND datname = current_database();
			EXIT WHEN pg_try_advisory_lock(1886156915, 1);
		END LOOP; END $$`); err != nil {
		return nil, errors.Join(fmt.Errorf("take the lock: %w", err), conn.Close(ctx))
	}
	return conn, nil
}

// twoLeaders restarts a standby on another database, in which the lock is free.
func (t *tour) twoLeaders() step {
	const database = "other"
	var leader string
	var standby ReplicaProcess
	overlap := t.checker.overlap
	return step{
		title: "Two replicas lead, because one is given another database.",
		inject: func(ctx context.Context) error {
			leader = t.seen.Holder
			standby = t.Replicas[slices.IndexFunc(t.Replicas, func(r ReplicaProcess) bool { return r.Name != leader })]
			if err := t.database.Exec(ctx, "postgres", "CREATE DATABASE "+database); err != nil {
				return err
			}
			t.checker.overlap = math.MaxInt64 // two leaders would otherwise end the demo
			return t.move(ctx, standby, t.database.DSN(database))
		},
		effect: func(context.Context) error { return t.shows(2, leader) },
		page:   "BackgroundLeaderMultiple",
		heal: func(ctx context.Context) error {
			t.say("  %s gets the right database back.", standby.Name)
			t.checker.overlap = overlap
			return t.move(ctx, standby, t.DSN)
		},
	}
}

// move restarts a replica on this database. If somebody kills it there, it comes back on the deployment's own.
func (t *tour) move(ctx context.Context, r ReplicaProcess, dsn string) error {
	if err := t.Running[r.Name].Stop(ctx, syscall.SIGKILL); err != nil {
		return err
	}
	delete(t.stopped, r.Name)
	moved := *t.Deployment
	moved.DSN = dsn
	return moved.StartReplica(r)
}
