package jobtable

import (
	"context"
	"errors"
	"strconv"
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
	columns, attempts := "election, name, due, began, ended, replica, term, failures, error_at, paused_until", [][]string{}
	if withErrors {
		columns += ", error"
	}
	var err error
	if t.Attempts != "" {
		if attempts, err = copyOut(ctx, conn, t.Attempts, columns); err != nil {
			return nil, time.Time{}, err
		}
	}
	rows, err := copyOut(ctx, conn, t.DueTimes, "election, name, spec, zone, next_due, last_due, last_success, missed")
	if err != nil {
		return nil, time.Time{}, err
	}
	attemptOf := map[[2]string][]string{}
	for _, row := range attempts {
		attemptOf[[2]string(row)] = append(row, "")
	}
	jobs, details, terms := make([]Job, len(rows)), make([]attempt, len(rows)), make([]lockkey.Key, len(rows))
	for i, row := range rows {
		j := &jobs[i]
		*j = Job{
			Election: row[0], Name: row[1], Spec: row[2], Zone: row[3], NextDue: parseTime(row[4]),
			LastDue: parseTime(row[5]), LastSuccess: parseTime(row[6]), Missed: parseInt(row[7]),
		}
		a := attemptOf[[2]string(row)]
		if a == nil {
			continue
		}
		j.Began, j.Replica = parseTime(a[3]), a[5]
		j.Failures, j.ErrorAt, j.Error = int(parseInt(a[7])), parseTime(a[8]), a[10]
		details[i] = attempt{parseTime(a[2]), parseTime(a[4]), parseTime(a[9]), uint64(parseInt(a[6]))}
		if key, err := lockkey.Parse(j.Election); err == nil && !j.Began.IsZero() && details[i].ended.IsZero() {
			terms[i] = key.Term(details[i].term)
		}
	}
	goesOn, now, err := liveTerms(ctx, conn, terms)
	if err != nil {
		return nil, time.Time{}, err
	}
	for i := range jobs {
		jobs[i].judge(details[i], goesOn[terms[i].String()], now)
	}
	sortJobs(jobs)
	return jobs, now, nil
}

// liveTerms returns which of the terms still have their lock, and the database's time. It skips zero keys.
func liveTerms(ctx context.Context, conn *pgconn.PgConn, terms []lockkey.Key) (map[string]bool, time.Time, error) {
	const most = 100 // each question takes a place in the server's lock table
	goesOn, list := map[string]bool{}, []string{}
	for _, term := range terms {
		if _, isListed := goesOn[term.String()]; !isListed && !term.IsZero() && len(list) < most {
			goesOn[term.String()], list = false, append(list, term.String())
		}
	}
	result, err := safesql.Query(ctx, conn, safesql.ReadOnly+`SELECT
		(extract(epoch FROM clock_timestamp()) * 1000000)::int8,
		(SELECT string_agg(term::text, ' ') FROM unnest('{`+strings.Join(list, ",")+`}'::int8[]) AS term
		WHERE NOT pg_try_advisory_xact_lock_shared(term))`)
	if err != nil {
		return nil, time.Time{}, err
	}
	if len(result.Rows) != 1 || len(result.Rows[0]) != 2 {
		return nil, time.Time{}, errors.New("the server did not answer with its time")
	}
	for term := range strings.FieldsSeq(string(result.Rows[0][1])) {
		goesOn[term] = true
	}
	return goesOn, time.UnixMicro(parseInt(string(result.Rows[0][0]))).UTC(), nil
}

func parseInt(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

// parseTime returns zero for NULL. A time that Go cannot write, such as infinity, becomes the end of the year 9999.
func parseTime(text string) time.Time {
	at, err := time.Parse("2006-01-02 15:04:05.999999+00", text)
	if err != nil && text != "" && text[0] != '-' && !strings.HasSuffix(text, "BC") {
		return time.Date(9999, time.December, 31, 0, 0, 0, 0, time.UTC)
	}
	return at
}
