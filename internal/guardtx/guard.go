package guardtx

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// Package leader exports and describes these errors.
var (
	ErrLeadershipLost = errors.New("leader: leadership lost")
	ErrCommitUnknown  = errors.New("leader: the result of the commit is unknown")
	ErrOtherDatabase  = errors.New("leader: the transaction is in another database than the leader's lock")
)

var errOtherServer = errors.New("it is on another server than the leader's lock")

// driver is a transaction of pgx or of database/sql. Tests with a fake elector may have none.
type driver struct {
	exists   bool
	query    func(ctx context.Context, statement string) pgx.Row
	rollback func(ctx context.Context) error
}

// onPgx does not use Exec: without arguments it never prepares a statement, and parsing takes longer than running it.
func onPgx(tx pgx.Tx, rollback func(context.Context) error) driver {
	return driver{tx != nil, func(ctx context.Context, s string) pgx.Row { return tx.QueryRow(ctx, s) }, rollback}
}

// Guard is leader.Guard.
func Guard(ctx context.Context, tx pgx.Tx) error {
	_, err := check(ctx, "", onPgx(tx, func(ctx context.Context) error { return tx.Rollback(ctx) }))
	return err
}

// GuardSQL is leader.GuardSQL.
func GuardSQL(ctx context.Context, tx *sql.Tx) error {
	_, err := check(ctx, "", driver{
		tx != nil,
		func(ctx context.Context, s string) pgx.Row { return tx.QueryRowContext(ctx, s) },
		func(context.Context) error { return tx.Rollback() },
	})
	return err
}

// check runs the statement, or else the term's guard, and returns its answer. After an error, tx cannot commit.
func check(ctx context.Context, statement string, tx driver) (string, error) {
	var answer sql.NullString
	t := termctx.From(ctx)
	err := context.Cause(ctx)
	if t != nil && t.Guard != "" && err == nil {
		err = tx.query(ctx, cmp.Or(statement, t.Guard)).Scan(&answer)
		if err == nil {
			t.Passed.Store(true)
		}
	}

	reason := reportRefusal(t, err)
	switch {
	case t == nil:
		err = termctx.ErrNoTerm
	case err == nil, reason != nil:
		return answer.String, reason
	case IsServerError(err):
		return "", fmt.Errorf("leader: guard transaction: %w", err)
	default:
		err = fmt.Errorf("leader: guard transaction: %w", cmp.Or(context.Cause(ctx), err))
	}

	// The server knows of no error, so a caller that ignores ours could commit.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	if tx.exists && !strings.Contains(fmt.Sprint(tx.query(ctx, failTransaction).Scan(&answer)), unguarded) {
		_ = tx.rollback(ctx)
	}
	return "", err
}

// reportRefusal tells the term if err is a refusal of the server, and returns the error for the caller. Otherwise it
// returns nil.
func reportRefusal(t *termctx.Term, err error) error {
	switch {
	case err == nil || t == nil:
		return nil
	case strings.Contains(err.Error(), replaced):
		t.Refused(true)
		return fmt.Errorf("leader: guard transaction: %w", ErrLeadershipLost)
	case strings.Contains(err.Error(), otherServer):
		t.Refused(false)
		return fmt.Errorf("leader: guard transaction: %w: %w", errOtherServer, ErrLeadershipLost)
	case strings.Contains(err.Error(), otherDatabase):
		return ErrOtherDatabase
	default:
		return nil
	}
}

// IsServerError reports whether the server has failed the statement and kept the session. With a code of class 08, a
// pooler says that it has lost the server.
func IsServerError(err error) bool {
	var server *pgconn.PgError
	return errors.As(err, &server) && cmp.Or(server.SeverityUnlocalized, server.Severity) == "ERROR" &&
		!strings.HasPrefix(server.Code, "08")
}
