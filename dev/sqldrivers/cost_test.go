package sqldrivers_test

import (
	"context"
	"database/sql"
	"regexp"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// updateWithGuardSQL is [service.update] by hand. It rolls back at the end of its term, and protects its commit.
func (s *service) updateWithGuardSQL(term context.Context) error {
	ctx, cancel := context.WithCancel(context.WithoutCancel(term))
	defer cancel()
	detach := context.AfterFunc(term, cancel)
	defer detach()

	tx, err := s.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()

	if _, err := tx.ExecContext(term, updateRow); err != nil {
		return err
	}
	if err := leader.GuardSQL(term, tx); err != nil {
		return err
	}
	if !detach() {
		return context.Canceled
	}
	return tx.Commit()
}

// R46: Compared with GuardSQL, a transaction adds the mark, and the question for the level if it needs that.
func TestHealthyTransactionAddsOnlyTheMark(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{Settings: pgtest.LogStatements()})
	isPing := regexp.MustCompile(`^\s*(--.*)?$`) // Whether pgx sends one depends on the time.

	for _, driver := range []string{pgxDriver, libPQ} {
		s := newService(t, pgtest.On(t, server), driver)
		sentBy := func(transaction func() error) (sent []string) {
			before := len(pgtest.Statements(server, "service"))
			must(t, transaction())
			for _, statement := range pgtest.Statements(server, "service")[before:] {
				if !isPing.MatchString(statement) {
					sent = append(sent, statement)
				}
			}
			return sent
		}

		byHand := sentBy(func() error { return s.updateWithGuardSQL(s.term) })
		commit := byHand[len(byHand)-1]
		term := termctx.From(s.term)

		for level, want := range map[sql.IsolationLevel][]string{
			sql.LevelDefault:        {"show transaction_isolation", term.Mark, updateRow, term.LastGuard, commit},
			sql.LevelReadCommitted:  {term.Mark, updateRow, term.LastGuard, commit},
			sql.LevelRepeatableRead: byHand[1:],
		} {
			got := sentBy(func() error { return s.updateWith(s.term, &sql.TxOptions{Isolation: level}, nil) })
			if diff := cmp.Diff(want, got[1:]); diff != "" || len(byHand) != 4 { // The first is the driver's BEGIN.
				t.Errorf("%s sends %q at the level %s:\n%s", driver, got, level, diff)
			}
		}
	}
}

// BenchmarkBeginFuncSQL runs both kinds of transaction in turns, so that a busy machine slows both alike.
func BenchmarkBeginFuncSQL(b *testing.B) {
	for _, driver := range []string{pgxDriver, libPQ} {
		b.Run(driver, func(b *testing.B) {
			s := newService(b, pgtest.Database(b), driver)
			s.db = s.open(s.database.DSN)

			var byHand, ours time.Duration
			for b.Loop() {
				began := time.Now()
				must(b, s.updateWithGuardSQL(s.term))
				byHand += time.Since(began)

				began = time.Now()
				must(b, s.update(s.term, nil))
				ours += time.Since(began)
			}

			b.ReportMetric(float64(ours.Nanoseconds())/float64(b.N), "ns/op")
			b.ReportMetric(float64(byHand.Nanoseconds())/float64(b.N), "GuardSQL-ns/op")
			b.ReportMetric(float64(ours)/float64(byHand), "ratio")
		})
	}
}
