package testapp

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/jackc/pgx/v5"
)

// The trigger runs at COMMIT. It waits while the test has the advisory lock with the number of the row.
const schema = `
CREATE TABLE IF NOT EXISTS counters (
	id serial PRIMARY KEY, value bigint DEFAULT 0, fence bigint DEFAULT 0, late int DEFAULT 0);
CREATE OR REPLACE FUNCTION hold_commit() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	PERFORM pg_advisory_xact_lock_shared(NEW.id);
	RETURN NULL;
END $$;
DROP TRIGGER IF EXISTS hold_commit ON counters;
CREATE CONSTRAINT TRIGGER hold_commit AFTER UPDATE ON counters DEFERRABLE INITIALLY DEFERRED
	FOR EACH ROW EXECUTE FUNCTION hold_commit()`

// increment locks the row, so it sees transactions in the order in which they commit.
const increment = `UPDATE counters SET value = value + 1, late = late + ($2 < fence)::int, fence = greatest(fence, $2)
	WHERE id = $1 RETURNING value`

// Service is what the replicas of one election share: the row and the store. It is safe for concurrent use.
type Service struct {
	Address Address
	Store   Store

	dsn   string
	holds map[Point]chan chan struct{} // the job that receives a channel waits until that is closed
}

// Address tells a replica where its Service is. It can go to another process as JSON.
type Address struct {
	URL string
	Row int
}

// NewService creates the row and serves the store until the test ends. dsn leads to the primary, and not through a
// pooler.
func NewService(tb testing.TB, dsn string) *Service {
	tb.Helper()
	ctx := tb.Context()
	s := &Service{dsn: dsn, holds: map[Point]chan chan struct{}{
		InTransaction: make(chan chan struct{}), AfterGuard: make(chan chan struct{}),
	}}
	conn, err := pgx.Connect(ctx, dsn)
	if err != nil {
		tb.Fatal(err)
	}
	defer conn.Close(ctx)
	if _, err := conn.Exec(ctx, schema); err != nil {
		tb.Fatal(err)
	}
	if err := conn.QueryRow(ctx, "INSERT INTO counters DEFAULT VALUES RETURNING id").Scan(&s.Address.Row); err != nil {
		tb.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /store/{replica}/{fence}", s.Store.write)
	mux.HandleFunc("POST /reach/{point}", s.reach)
	server := httptest.NewServer(mux)
	tb.Cleanup(server.Close)
	s.Address.URL = server.URL
	return s
}

// Count returns how many transactions of the job have committed, and how many of them after one of a later term.
func (s *Service) Count(ctx context.Context) (committed int64, late int, err error) {
	conn, err := pgx.Connect(ctx, s.dsn)
	if err != nil {
		return 0, 0, err
	}
	defer conn.Close(ctx)
	err = conn.QueryRow(ctx, "SELECT value, late FROM counters WHERE id = $1", s.Address.Row).Scan(&committed, &late)
	return committed, late, err
}

func (a Address) post(ctx context.Context, path string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, a.URL+path, http.NoBody)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("testapp: post %s: %s", path, resp.Status)
	}
	return nil
}
