package leader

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
	"github.com/plexsphere/leader-exporter/lockkey"
)

// ErrNoTerm is returned by [BeginFunc], [Guard] and [GuardSQL] if ctx comes from neither [Elector.Do], [Elector.Term]
// nor [Elector.Wait].
var ErrNoTerm = termctx.ErrNoTerm

// ErrOtherDatabase is returned by [BeginFunc], [Guard] and [GuardSQL] if the transaction is in another database than
// the leader's lock. PostgreSQL locks belong to one database, so the guard cannot work there.
var ErrOtherDatabase = errors.New("leader: the transaction is in another database than the leader's lock")

var errOtherServer = errors.New("it is on another server than the leader's lock")

// Guard lets tx commit only if the replica still leads. Call it last, just before Commit. If it returns an error, the
// transaction is rolled back, even if you call Commit.
//
// Prefer [BeginFunc]: the next leader cannot find a transaction that has not reached Guard, so its row locks can block
// that leader's work. Do not call Guard inside a savepoint: when that is rolled back, the guard is gone.
func Guard(ctx context.Context, tx pgx.Tx) error { return guardWith(ctx, tx, "") }

func guardWith(ctx context.Context, tx pgx.Tx, statement string) error {
	return guard(ctx, statement, tx != nil, func(ctx context.Context, statement string) error {
		// Not Exec: without arguments it never prepares the statement, and parsing takes longer than running it.
		return tx.QueryRow(ctx, statement).Scan(new(*string))
	}, func(ctx context.Context) { _ = tx.Rollback(ctx) })
}

// GuardSQL is [Guard] for package database/sql, and for what is built on it, such as GORM, sqlx or bun.
func GuardSQL(ctx context.Context, tx *sql.Tx) error {
	return guard(ctx, "", tx != nil, func(ctx context.Context, statement string) error {
		return tx.QueryRowContext(ctx, statement).Scan(new(*string))
	}, func(context.Context) { _ = tx.Rollback() })
}

// guard runs the statement, or else the term's guard. After an error the transaction cannot commit. Tests with a fake
// elector may have no transaction.
func guard(ctx context.Context, statement string, hasTx bool, exec func(context.Context, string) error,
	rollback func(context.Context),
) error {
	t, err := termctx.From(ctx), context.Cause(ctx)
	if t != nil && t.Guard != "" && err == nil {
		err = exec(ctx, cmp.Or(statement, t.Guard))
	}
	switch reason := refused(t, err); {
	case t == nil:
		err = ErrNoTerm
	case err == nil, reason != nil:
		return reason
	case isServerError(err):
		return fmt.Errorf("leader: guard transaction: %w", err)
	default:
		err = fmt.Errorf("leader: guard transaction: %w", cmp.Or(context.Cause(ctx), err))
	}
	// The server knows of no error, so a caller that ignores ours could commit.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	if hasTx && !strings.Contains(fmt.Sprint(exec(ctx, `SELECT `+refusal(unguarded))), unguarded) {
		rollback(ctx)
	}
	return err
}

// refused tells the term if err is a refusal of the server, and returns the error for the caller. Else it returns nil.
func refused(t *termctx.Term, err error) error {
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

// isServerError reports whether the server has failed the statement and kept the session. With a code of class 08, a
// pooler says that it has lost the server.
func isServerError(err error) bool {
	var server *pgconn.PgError
	return errors.As(err, &server) && cmp.Or(server.SeverityUnlocalized, server.Severity) == "ERROR" &&
		!strings.HasPrefix(server.Code, "08")
}

// What the server says when it refuses a transaction. It treats the texts as names of settings that do not exist.
const (
	replaced      = "this transaction belongs to a leader that was replaced"
	unguarded     = "this transaction did not pass the guard of the leader"
	otherServer   = "this transaction is on another server than the lock of the leader"
	otherDatabase = "this transaction is in another database than the lock of the leader"
)

// refusal is an expression that fails when it is evaluated.
func refusal(reason string) string { return `pg_catalog.set_config('` + reason + `', '', true)` }

// guards returns the statements that fail unless the term goes on. After a guard, the transaction shares the barrier
// until it has ended, so the next term cannot begin before. After a mark, it shares the term's marker instead.
//
// They run in a transaction of the application. So they name the schema of each function and use no operators, because
// others may have put their own into the search_path.
//
// The term's lock is free if and only if the term is over. It is asked first, so that transactions of replaced leaders
// do not occupy the barrier, and again when the barrier is taken. Another server, such as a promoted standby, does not
// know the term's lock, or could know an equal one. It has started at another time.
func (s statements) guards(held *session) termctx.Term {
	const layout = "2006-01-02 15:04:05.999999"
	share := func(key lockkey.Key) string {
		return fmt.Sprintf(`pg_catalog.pg_try_advisory_xact_lock_shared('%v'::pg_catalog.int8)`, key)
	}
	place := fmt.Sprintf(`SELECT CASE`+
		` WHEN NOT pg_catalog.timestamptz_eq(pg_catalog.pg_postmaster_start_time(), '%s+00'::pg_catalog.timestamptz) THEN %s`+
		` WHEN NOT pg_catalog.int4eq(pg_catalog.hashtext(pg_catalog.current_database()), '%d'::pg_catalog.int4) THEN %s`,
		time.UnixMicro(held.started).UTC().Format(layout), refusal(otherServer), held.database, refusal(otherDatabase))
	goesOn := ` WHEN ` + share(s.leaderKey.Term(held.number)) + ` THEN ` + refusal(replaced)
	mark := ` WHEN NOT ` + share(s.leaderKey.Term(uint64(marker(held.number)))) + ` THEN NULL` + goesOn + ` END`
	guard := ` WHEN NOT ` + share(s.leaderKey.Barrier()) + ` THEN ` + refusal(replaced) + goesOn
	return termctx.Term{
		Number: held.number, Guard: place + goesOn + guard + ` END`, Mark: place + mark,
		End: func(pid uint32) string { // reads pg_locks only if the session is still there
			return asLogin + readsLocks + terminate(pid, fmt.Sprintf(
				`%s AND objid = %d AND EXISTS (SELECT FROM pg_stat_activity WHERE pid = %d)`, s.termRows, marker(held.number), pid))
		},
		LastGuard: `SELECT CASE` + guard +
			fmt.Sprintf(` ELSE pg_catalog.set_config('idle_in_transaction_session_timeout', '%d', true) END`, s.orphanBound),
	}
}

// marker returns the objid of the lock that marks the transactions of a term. It leaves 2 when divided by 4, so it is
// neither that of the barrier nor that of a term, which is odd.
func marker(term uint64) uint32 { return uint32(term)&^1 | 2 }
