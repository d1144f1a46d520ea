package jobtable

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/safesql"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// Read returns the jobs of all elections, problems first, and the database's time. It reads the texts of errors only if
// asked to. It runs no code of the tables' owner, and waits at most 100 ms for a lock. After an error, conn may be
// closed. Set MaxProtocolMessageBodyLen of conn, because pgx receives a whole row before Read can refuse it.
func (t Tables) Read(ctx context.Context, conn *pgconn.PgConn, withErrors bool) ([]Job, time.Time, error) {
	// The attempts come first. An attempt that ends between the two readings then no longer counts.
	attempts, err := t.readAttempts(ctx, conn, withErrors)
	if err != nil {
		return nil, time.Time{}, err
	}

	jobs, err := t.readDueTimes(ctx, conn)
	if err != nil {
		return nil, time.Time{}, err
	}

	live, now, err := liveTerms(ctx, conn, termsToAskAbout(jobs, attempts))
	if err != nil {
		return nil, time.Time{}, err
	}

	for i := range jobs {
		a := attempts[jobs[i].id()]
		a.termGoesOn = live[a.termKey]
		jobs[i].complete(a, now)
	}

	if t.WhyNoAttempts(jobs) != nil { // a job that seems to wait may be running
		for i := range jobs {
			jobs[i].IsLate = false
		}
	}

	sortJobs(jobs)
	return jobs, now, nil
}

// jobID is the primary key of both tables.
type jobID struct {
	election, name string
}

func (j *Job) id() jobID {
	return jobID{election: j.Election, name: j.Name}
}

// readAttempts returns no attempts if their table is missing.
func (t Tables) readAttempts(ctx context.Context, conn *pgconn.PgConn, withErrors bool) (map[jobID]attempt, error) {
	attempts := map[jobID]attempt{}
	if t.Attempts == "" {
		return attempts, nil
	}

	columns := []string{
		"election", "name", "due", "began", "ended", "replica", "term", "failures", "error_at", "paused_until",
	}
	if withErrors {
		columns = append(columns, "error")
	}
	records, err := copyOut(ctx, conn, t.Attempts, columns)
	if err != nil {
		return nil, err
	}
	if err := t.checkZones(records, "due", "began", "ended", "error_at", "paused_until"); err != nil {
		return nil, err
	}

	for _, r := range records {
		attempts[jobID{election: r.text("election"), name: r.text("name")}] = parseAttempt(r)
	}
	return attempts, nil
}

func parseAttempt(r record) attempt {
	a := attempt{
		due:         r.time("due"),
		began:       r.time("began"),
		ended:       r.time("ended"),
		replica:     r.text("replica"),
		failures:    int(r.number("failures")),
		errorAt:     r.time("error_at"),
		errorText:   r.text("error"),
		pausedUntil: r.time("paused_until"),
	}

	election, err := lockkey.Parse(r.text("election"))
	if err == nil && a.isOpen() {
		a.termKey = election.Term(uint64(r.number("term"))).String()
	}
	return a
}

// readDueTimes returns the jobs with what the first table says about them.
func (t Tables) readDueTimes(ctx context.Context, conn *pgconn.PgConn) ([]Job, error) {
	columns := []string{"election", "name", "spec", "zone", "next_due", "last_due", "last_success", "missed"}
	records, err := copyOut(ctx, conn, t.DueTimes, columns)
	if err != nil {
		return nil, err
	}
	if err := t.checkZones(records, "next_due", "last_due", "last_success"); err != nil {
		return nil, err
	}

	jobs := make([]Job, len(records))
	for i, r := range records {
		jobs[i] = Job{
			Election:    r.text("election"),
			Name:        r.text("name"),
			Spec:        r.text("spec"),
			Zone:        r.text("zone"),
			NextDue:     r.time("next_due"),
			LastDue:     r.time("last_due"),
			LastSuccess: r.time("last_success"),
			Missed:      r.number("missed"),
		}
	}
	return jobs, nil
}

// termsToAskAbout returns the keys of the terms in which an open attempt began, each only once.
func termsToAskAbout(jobs []Job, attempts map[jobID]attempt) []string {
	// Each question takes a place in the server's lock table.
	const most = 100

	var keys []string
	for i := range jobs {
		key := attempts[jobs[i].id()].termKey
		if key != "" && len(keys) < most && !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	return keys
}

// liveTermsSQL returns the time in microseconds, and those of the terms whose lock a leader still holds.
const liveTermsSQL = safesql.ReadOnly + `SELECT
		(extract(epoch FROM clock_timestamp()) * 1000000)::int8,
		(SELECT string_agg(term::text, ' ') FROM unnest('{%s}'::int8[]) AS term
		WHERE NOT pg_try_advisory_xact_lock_shared(term))`

// liveTerms returns which of the terms still have their lock, and the database's time.
func liveTerms(ctx context.Context, conn *pgconn.PgConn, keys []string) (map[string]bool, time.Time, error) {
	result, err := safesql.Query(ctx, conn, fmt.Sprintf(liveTermsSQL, strings.Join(keys, ",")))
	if err != nil {
		return nil, time.Time{}, err
	}
	if len(result.Rows) != 1 || len(result.Rows[0]) != 2 {
		return nil, time.Time{}, errors.New("the server did not answer with its time")
	}

	answer := result.Rows[0]
	now := time.UnixMicro(parseInt(string(answer[0]))).UTC()

	live := map[string]bool{}
	for key := range strings.FieldsSeq(string(answer[1])) {
		live[key] = true
	}
	return live, now, nil
}
