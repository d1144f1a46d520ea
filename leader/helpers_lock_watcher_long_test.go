//go:build long

package leader_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
)

// watchLock reads pg_locks every 10 ms and records each change of the holder, until the end of the test. It identifies
// a replica by its application_name.
func watchLock(t *testing.T, history *electioncheck.History, dsn string) *lockWatcher {
	t.Helper()
	w := &lockWatcher{history: history, dsn: dsn, held: make(map[uint32]lockHolder)}
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		ticker := time.NewTicker(10 * time.Millisecond)
		defer ticker.Stop()
		for ctx.Err() == nil {
			w.poll(ctx)
			<-ticker.C
		}
		if w.conn != nil {
			_ = w.conn.Close(context.Background())
		}
	}()
	t.Cleanup(func() {
		stop()
		<-done
	})
	return w
}

type lockWatcher struct {
	history *electioncheck.History
	dsn     string
	conn    *pgx.Conn

	mu          sync.Mutex // guards the fields below
	held        map[uint32]lockHolder
	maxPollTime time.Duration
}

// slowestPoll returns the duration of the slowest successful poll. It shows how long the machine or the server delayed
// everything.
func (w *lockWatcher) slowestPoll() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.maxPollTime
}

// holder returns who held the lock at the last poll. It returns false if nobody did.
func (w *lockWatcher) holder() (lockHolder, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, h := range w.held {
		return h, true
	}
	return lockHolder{}, false
}

// lockHolder is a session that holds the lock.
type lockHolder struct {
	PID  uint32
	Name string
}

func (w *lockWatcher) poll(ctx context.Context) {
	begin := time.Now()
	rows, err := w.query(ctx)
	if err != nil {
		if w.conn != nil {
			_ = w.conn.Close(ctx)
			w.conn = nil
		}
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.maxPollTime = max(w.maxPollTime, time.Since(begin))
	before := w.held
	w.held = make(map[uint32]lockHolder)
	for _, row := range rows {
		w.held[row.PID] = row
	}
	for _, row := range before {
		if _, still := w.held[row.PID]; !still {
			w.history.Record(electioncheck.Event{Kind: electioncheck.LockReleased, Replica: row.Name, PID: row.PID})
		}
	}
	for _, row := range rows {
		if _, already := before[row.PID]; !already {
			w.history.Record(electioncheck.Event{Kind: electioncheck.LockGranted, Replica: row.Name, PID: row.PID})
		}
	}
}

func (w *lockWatcher) query(ctx context.Context) ([]lockHolder, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if w.conn == nil {
		conn, err := pgx.Connect(ctx, w.dsn)
		if err != nil {
			return nil, err
		}
		w.conn = conn
	}
	rows, err := w.conn.Query(ctx, `SELECT l.pid, a.application_name
		FROM pg_locks l JOIN pg_stat_activity a USING (pid)
		WHERE l.locktype = 'advisory' AND l.classid = 1886156915 AND l.objid = 1 AND l.objsubid = 2 AND l.granted
		AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())`)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[lockHolder])
}
