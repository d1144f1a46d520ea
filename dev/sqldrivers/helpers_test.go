package sqldrivers_test

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/binary"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/XSAM/otelsql"
	"github.com/jackc/pgx/v5"
	_ "github.com/jackc/pgx/v5/stdlib"
	_ "github.com/lib/pq"

	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

const (
	maxWait = time.Minute

	pgxDriver  = "pgx"
	libPQ      = "postgres"
	tracedPgx  = "pgx in otelsql"
	updateRow  = "UPDATE work SET n = n + 1"
	rowIsFree  = "SELECT count(*) = 1 FROM (SELECT FROM work FOR UPDATE SKIP LOCKED) AS free"
	gateIsUsed = "SELECT count(*) = 1 FROM pg_stat_activity WHERE pg_backend_pid() = ANY (pg_blocking_pids(pid))"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

// service is a leader whose table work has one row. Only db goes through the proxy.
type service struct {
	tb       testing.TB
	driver   string
	database *pgtest.DB
	admin    *pgx.Conn
	proxy    *faultproxy.Proxy
	db       *sql.DB
	elector  *leader.Elector
	term     context.Context //nolint:containedctx // It lasts as long as the test.
}

func withEachDriver(t *testing.T, test func(*testing.T, *service)) {
	t.Helper()
	t.Parallel()

	for _, driver := range []string{pgxDriver, libPQ, tracedPgx} {
		t.Run(driver, func(t *testing.T) {
			t.Parallel()
			test(t, newService(t, pgtest.Database(t), driver))
		})
	}
}

func newService(tb testing.TB, database *pgtest.DB, driver string) *service {
	tb.Helper()
	s := &service{tb: tb, driver: driver, database: database, admin: database.Connect(tb)}
	s.execute("CREATE TABLE work AS SELECT 0 AS n")

	var err error
	address := fmt.Sprint("127.0.0.1:", database.Server.Port())
	s.proxy, err = faultproxy.Start(address)
	must(tb, err)
	s.db = s.open(strings.Replace(database.DSN, address, s.proxy.Addr(), 1))
	tb.Cleanup(s.proxy.Close)

	s.elect()
	return s
}

// elect starts another elector, and waits for its term.
func (s *service) elect() {
	tb := s.tb
	tb.Helper()

	elector, err := leader.New(leader.Config{
		Pool: s.database.Pool(tb), CheckInterval: maxWait, Logger: slog.New(slog.DiscardHandler),
	})
	must(tb, err)
	stopped := make(chan error, 1)
	go func() { stopped <- elector.Run(tb.Context()) }()
	tb.Cleanup(func() { <-stopped })

	term, cancel, err := elector.Wait(tb.Context())
	must(tb, err)
	tb.Cleanup(cancel)
	s.elector = elector
	s.term = term
}

func fakeTerm(t *testing.T) context.Context {
	t.Helper()
	fake := &leadertest.Elector{}
	fake.Lead()
	term, cancel, _ := fake.Term(t.Context())
	t.Cleanup(cancel)
	return term
}

// open returns a handle whose sessions have the application name "service".
func (s *service) open(dsn string) (db *sql.DB) {
	s.tb.Helper()
	var err error
	dsn += "&application_name=service"
	if s.driver == tracedPgx {
		db, err = otelsql.Open(pgxDriver, dsn)
	} else {
		db, err = sql.Open(s.driver, dsn)
	}
	must(s.tb, err)
	s.tb.Cleanup(func() { _ = db.Close() })
	return db
}

// update runs a transaction that updates the row, and then calls the function, which can be nil.
func (s *service) update(ctx context.Context, then func(*sql.Tx) error) error {
	return s.updateWith(ctx, nil, then)
}

func (s *service) updateWith(ctx context.Context, options *sql.TxOptions, then func(*sql.Tx) error) error {
	return leader.BeginFuncSQL(ctx, s.db, options, func(tx *sql.Tx) error {
		if _, err := tx.ExecContext(ctx, updateRow); err != nil || then == nil {
			return err
		}
		return then(tx)
	})
}

// start runs update in the background. It returns a function that ends its context, and one that awaits its result.
func (s *service) start(then func(*sql.Tx) error) (cancel func(), result func() error) {
	ctx, cancel := context.WithCancel(s.term)
	s.tb.Cleanup(cancel)
	returned := make(chan error, 1)
	go func() { returned <- s.update(ctx, then) }()

	return cancel, func() error {
		s.tb.Helper()
		s.awaitThat("BeginFuncSQL returns", func() bool { return len(returned) > 0 })
		return <-returned
	}
}

// closeGate makes an update wait until open is called: in its statement with IMMEDIATE, or in its commit with DEFERRED.
func (s *service) closeGate(timing string) (open func()) {
	s.execute(`SELECT pg_advisory_lock(7);
		CREATE FUNCTION pass_gate() RETURNS trigger LANGUAGE plpgsql
			AS 'BEGIN PERFORM pg_advisory_xact_lock(7); RETURN NULL; END';
		CREATE CONSTRAINT TRIGGER gate AFTER UPDATE ON work DEFERRABLE INITIALLY ` + timing + `
			FOR EACH ROW EXECUTE FUNCTION pass_gate()`)
	return func() { s.execute("SELECT pg_advisory_unlock(7)") }
}

// hasSentCancelRequest needs a proxy that records.
func (s *service) hasSentCancelRequest() bool {
	const cancelRequestCode = 80877102 // See "Message Formats" in PostgreSQL's manual.
	return bytes.Contains(s.proxy.Sent(), binary.BigEndian.AppendUint32(nil, cancelRequestCode))
}

// requireCommits waits until no transaction has the row, and compares the number of its updates.
func (s *service) requireCommits(want int) {
	s.tb.Helper()
	s.await(rowIsFree)
	if got := s.commits(); got != want {
		s.tb.Errorf("%d transactions have committed, want %d", got, want)
	}
	if inUse := s.db.Stats().InUse; inUse != 0 {
		s.tb.Errorf("%d connections are still in use", inUse)
	}
}

func (s *service) commits() (n int) {
	s.tb.Helper()
	must(s.tb, s.admin.QueryRow(s.tb.Context(), "SELECT n FROM work").Scan(&n))
	return n
}

func (s *service) execute(sql string) {
	s.tb.Helper()
	_, err := s.admin.Exec(s.tb.Context(), sql)
	must(s.tb, err)
}

// await waits until the query returns true.
func (s *service) await(query string) {
	s.tb.Helper()
	s.awaitThat(query, func() (holds bool) {
		must(s.tb, s.admin.QueryRow(s.tb.Context(), query).Scan(&holds))
		return holds
	})
}

func (s *service) awaitThat(fact string, holds func() bool) {
	s.tb.Helper()
	pgtest.Eventually(s.tb, maxWait, fact, func() (bool, string) { return holds(), fmt.Sprintf("%+v", s.db.Stats()) })
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}
