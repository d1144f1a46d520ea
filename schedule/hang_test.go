package schedule_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/poolqueue"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

const hangError = "on replica api-1 went on for over a minute after its Timeout of 1s"

// hungJob is the job "invoices" on the replica api-1. Its function ignores its context, and returns nil after answer.
type hungJob struct {
	*replica
	db     *pgtest.DB
	calls  atomic.Int64
	answer func()
}

// startHungJob starts a job of New or NewTx. Its first calls fail, as many as failures says.
func startHungJob(t *testing.T, db *pgtest.DB, kind string, failures int64) *hungJob {
	t.Helper()
	pool := db.Pool(t)
	election := leader.Config{Pool: pool, Name: "api-1", CheckInterval: time.Second}
	h := &hungJob{replica: newReplicaWith(t, election, pool, "@yearly"), db: db}
	h.Timeout = time.Second
	h.drain = time.Millisecond

	hanging, answer := context.WithCancel(t.Context())
	h.answer = answer
	hang := func(context.Context, time.Time) error {
		if h.calls.Add(1) <= failures {
			return errors.New("no tax rate")
		}
		<-hanging.Done()
		return nil
	}
	work := map[string]any{
		"New":   hang,
		"NewTx": func(ctx context.Context, _ pgx.Tx, due time.Time) error { return hang(ctx, due) },
	}[kind]

	h.start(t, h.job(t, h.Name, work).HangAfter(50*time.Millisecond))
	return h
}

// recordedHang returns a job whose hang is recorded.
func recordedHang(t *testing.T, kind string) *hungJob {
	t.Helper()
	db := database(t)
	store(t, db, "invoices")
	h := startHungJob(t, db, kind, 0)

	j := awaitJob(t, db, "invoices", inState(jobtable.Overdue))
	if !j.IsRunning || !j.MayHang || j.Failures != 0 || j.Took != 0 || !strings.Contains(j.Error, hangError) {
		t.Fatalf("%+v", j)
	}
	return h
}

// takeOver starts another replica, whose run lasts until finish is called. It returns when that run has begun.
func (h *hungJob) takeOver(t *testing.T) (next *replica, finish func()) {
	t.Helper()
	pool := h.db.Pool(t)
	running, finish := context.WithCancel(t.Context())
	next = newReplicaWith(t, leader.Config{Pool: pool, Name: "api-2", CheckInterval: time.Second}, pool, "@yearly")
	next.run(t, func(context.Context, time.Time) error {
		<-running.Done()
		return nil
	})

	j := awaitJob(t, h.db, "invoices", func(j jobtable.Job) bool { return j.Replica == "api-2" })
	if j.State != jobtable.Running || j.MayHang || j.Failures != 0 {
		t.Errorf("the next leader's run is blamed for the hang: %+v", j)
	}
	return next, finish
}

// S13: A late nil is a success for New, and one failure for NewTx. Both jobs are healthy afterwards.
func TestRecordedHangEndsWithALateReturn(t *testing.T) {
	t.Parallel()
	for kind, wantFailures := range map[string]int{"New": 0, "NewTx": 1} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			h := recordedHang(t, kind)
			err := schedule.RunNow(t.Context(), h.Pool, schedule.Ref{Name: "invoices"})
			if !errors.Is(err, schedule.ErrRunning) || h.metric("consecutive_failures", "invoices") != 0 {
				t.Errorf("RunNow = %v, with %v failures", err, h.metric("consecutive_failures", "invoices"))
			}

			h.answer()
			j := awaitJob(t, h.db, "invoices", inState(jobtable.OK))
			failures := h.logs.With("tick failed")
			if j.LastSuccess.IsZero() || len(failures) != wantFailures || h.calls.Load() != int64(1+wantFailures) {
				t.Errorf("after %d calls and %q: %+v", h.calls.Load(), failures, j)
			}
		})
	}
}

// S13, S14: A stop during a recorded hang is still a stop, and no failure or interruption.
func TestStopDuringARecordedHang(t *testing.T) {
	t.Parallel()
	h := recordedHang(t, "NewTx")
	h.signal()
	awaitJob(t, h.db, "invoices", func(j jobtable.Job) bool { return j.State == jobtable.OK && j.Took > 0 })

	next, finish := h.takeOver(t)
	next.awaitLog(t, "cause=that replica stopped or stepped down")
	finish()
	awaitJob(t, h.db, "invoices", inState(jobtable.OK))
}

// S13, S14: A term that is lost during a recorded hang leaves one interruption.
func TestLostTermDuringARecordedHang(t *testing.T) {
	t.Parallel()
	h := recordedHang(t, "New")
	loseLock(t, h.db)
	h.awaitLog(t, "lock lost")
	h.signal() // Otherwise, it could lead again.
	awaitJob(t, h.db, "invoices", inState(jobtable.Interrupted))

	next, finish := h.takeOver(t)
	next.awaitLog(t, "cause=that replica crashed or lost the lock")
	await(t, h.db, "SELECT interruptions = 1 FROM plexsphere_schedule_attempts")
	finish()
	awaitJob(t, h.db, "invoices", inState(jobtable.OK))
}

// S13, S16: A pause hides a recorded hang only until its end, and keeps the next leader from repeating the run.
func TestPauseDuringARecordedHang(t *testing.T) {
	t.Parallel()
	h := recordedHang(t, "NewTx")
	job := schedule.Ref{Name: "invoices"}
	pause := func() {
		if _, err := schedule.Pause(t.Context(), h.Pool, job, time.Hour); err != nil {
			t.Fatal(err)
		}
		awaitJob(t, h.db, "invoices", func(j jobtable.Job) bool { return j.State == jobtable.Paused && j.IsRunning })
	}

	pause()
	if err := schedule.Resume(t.Context(), h.Pool, job); err != nil {
		t.Fatal(err)
	}
	awaitJob(t, h.db, "invoices", inState(jobtable.Overdue))

	pause()
	h.signal()
	next := newReplica(t, h.db.Pool(t), "", "@yearly").run(t, insertRun)
	next.awaitLog(t, "background job is paused")
	await(t, h.db, "SELECT count(*) = 0 FROM runs")
}

// S13: A retry that hangs stays failing, but shows the hang instead of the error before it.
func TestHungRetryStaysFailing(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "invoices")
	startHungJob(t, db, "New", 1)

	j := awaitJob(t, db, "invoices", func(j jobtable.Job) bool { return strings.Contains(j.Error, hangError) })
	if j.State != jobtable.Failing || !j.IsRunning || j.Failures != 1 {
		t.Errorf("%+v", j)
	}
}

// S13: The leader tries again if the database refuses the record of a hang.
func TestRecordOfAHangIsRepeated(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "invoices")
	execute(t, db, `CREATE SEQUENCE tries;
		ALTER TABLE plexsphere_schedule_attempts ADD CHECK (error = '' OR nextval('tries') > 2)`)

	startHungJob(t, db, "New", 0)
	awaitJob(t, db, "invoices", inState(jobtable.Overdue))
}

// S13: The end of an attempt can overtake the record of its hang, which then must not replace its error.
func TestRecordOfAHangLeavesAnEndedAttemptAlone(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "invoices")
	execute(t, db, "ALTER TABLE plexsphere_schedule_attempts ADD CONSTRAINT delay CHECK (error = '')")
	h := startHungJob(t, db, "New", 0)
	h.awaitThat(t, "a run", func() bool { return h.calls.Load() > 0 })

	execute(t, db, `ALTER TABLE plexsphere_schedule_attempts DROP CONSTRAINT delay;
		UPDATE plexsphere_schedule_attempts SET ended = now(), failures = 1, error = 'no tax rate', error_at = now();
		CREATE TABLE records AS SELECT 0 AS n;
		CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE records SET n = n + 1; RETURN NULL; END';
		CREATE TRIGGER note AFTER UPDATE ON plexsphere_schedule_attempts EXECUTE FUNCTION note()`)
	await(t, db, "SELECT n > 0 FROM records")

	if j := awaitJob(t, db, "invoices", inState(jobtable.Failing)); j.Error != "no tax rate" {
		t.Errorf("%+v", j)
	}
}

// S9, S13: Like any record, that of a hang leaves the pool's last connection to the service while another one runs.
func TestRecordOfAHangLeavesTheLastConnection(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "invoices")
	pool := db.Pool(t, maxConns(3)) // for the other record, the job's transaction and the service
	other, err := poolqueue.AcquireForRecord(t.Context(), pool, maxWait)
	if err != nil {
		t.Fatal(err)
	}
	endOther := sync.OnceFunc(func() { other.Release(0) })
	defer endOther()

	r := newReplicaWith(t, leader.Config{Pool: db.Pool(t)}, pool, "@yearly")
	r.Timeout = time.Second
	var acquiredBefore atomic.Int64
	r.start(t, r.job(t, r.Name, func(context.Context, pgx.Tx, time.Time) error {
		acquiredBefore.Store(pool.Stat().AcquireCount())
		<-t.Context().Done()
		return nil
	}).HangAfter(time.Millisecond))

	r.awaitThat(t, "several tries that give the connection back", func() bool {
		return acquiredBefore.Load() > 0 && pool.Stat().AcquireCount() > acquiredBefore.Load()+4
	})
	await(t, db, "SELECT error = '' FROM plexsphere_schedule_attempts")

	endOther()
	awaitJob(t, db, "invoices", inState(jobtable.Overdue))
}

// S13: Neither a run within its Timeout nor one without a Timeout is said to hang.
func TestSlowRunIsNoHang(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "unlimited", "patient", "invoices")
	r := newReplica(t, db.Pool(t), "", "@yearly")

	var jobs []*schedule.Job
	for name, timeout := range map[string]time.Duration{"unlimited": 0, "patient": 1<<63 - 1, "invoices": time.Second} {
		r.Timeout = timeout
		jobs = append(jobs, r.job(t, name, func(context.Context, time.Time) error {
			<-t.Context().Done()
			return nil
		}).HangAfter(time.Millisecond))
	}
	r.start(t, jobs...)

	await(t, db, `SELECT count(began) = 3 AND bool_and((error <> '') = (name = 'invoices'))
		FROM plexsphere_schedule_attempts`)
}
