package sqldrivers_test

import (
	"context"
	"regexp"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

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

// R46: A healthy transaction sends what one with GuardSQL sends.
func TestHealthyTransactionSendsNoFurtherStatement(t *testing.T) {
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

		want := sentBy(func() error { return s.updateWithGuardSQL(s.term) })
		got := sentBy(func() error { return s.update(s.term, nil) })
		if diff := cmp.Diff(want, got); diff != "" || len(got) != 4 {
			t.Errorf("%s sends %q:\n%s", driver, got, diff)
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
