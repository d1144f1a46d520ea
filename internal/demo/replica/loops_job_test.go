package replica_test

import (
	"testing"

	"github.com/plexsphere/leader-exporter/internal/demo/replica"
	"github.com/plexsphere/leader-exporter/schedule"
)

// The next replica makes up for a rotation that has failed.
func TestScheduledJobRotatesTheKey(t *testing.T) {
	t.Parallel()
	const job = "sse-signing-key-rotation"
	db, conn := prepare(t, schedule.TableSQL)
	holds := func(query string) (answer bool) {
		if err := conn.QueryRow(t.Context(), query).Scan(&answer); err != nil {
			t.Fatal(err)
		}
		return answer
	}
	broken := func(o *replica.Options) { o.Faults = map[string]string{job: "error"} }
	r := start(t, db.DSN, broken)
	r.await(t, "the job has a row", func() bool { return holds("SELECT count(*) = 1 FROM plexsphere_schedule") })
	r.stop()
	exec(t, conn, "UPDATE plexsphere_schedule SET next_due = now() - interval '1 hour'")

	r = start(t, db.DSN, broken)
	r.await(t, "it fails", func() bool { return r.value(t, "plexsphere_background_loop_ticks_total", job, "error") > 0 })
	r.stop()
	if !holds("SELECT version = 1 FROM sse_signing_key") {
		t.Error("a failed run has changed the key")
	}

	r = start(t, db.DSN)
	r.await(t, "it catches up", func() bool { return r.value(t, "plexsphere_background_loop_missed_total", job) >= 60 })
	if !holds("SELECT version > 1 FROM sse_signing_key") {
		t.Error("the key is unchanged")
	}
}
