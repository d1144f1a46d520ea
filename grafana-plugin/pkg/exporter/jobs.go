package exporter

import (
	"context"
	"slices"
	"time"
)

// Jobs is the response of /api/v1/jobs.
type Jobs struct {
	Jobs     []Job        `json:"jobs"` // failing, interrupted and overdue ones first
	Problems []JobProblem `json:"problems"`
}

// Job is a scheduled job. Times that are unknown are nil.
type Job struct {
	Target             string     `json:"target"`
	Datname            string     `json:"datname"`
	Schema             string     `json:"schema"`
	Lock               string     `json:"lock"` // empty if no configured lock has the key
	Key                string     `json:"key"`
	Name               string     `json:"name"`
	Spec               string     `json:"spec"`
	Zone               string     `json:"zone"`
	State              string     `json:"state"`    // failing, interrupted, overdue, paused, running or ok
	Running            bool       `json:"running"`  // a failing, overdue or paused job can be running too
	Failures           int64      `json:"failures"` // since the last success
	NextDue            *time.Time `json:"next_due"`
	LastSuccess        *time.Time `json:"last_success"`
	PausedUntil        *time.Time `json:"paused_until"`
	LastErrorAt        *time.Time `json:"last_error_at"`
	LastAttemptAt      *time.Time `json:"last_attempt_at"`
	LastAttemptSeconds *float64   `json:"last_attempt_seconds"`
	Replica            string     `json:"replica"` // of the last attempt
}

// JobProblem says why jobs of a target are missing, or why their state is uncertain.
type JobProblem struct {
	Target  string `json:"target"`
	Datname string `json:"datname"`
	Schema  string `json:"schema"` // empty if the problem concerns the whole database
	Error   string `json:"error"`
	Grant   string `json:"grant"` // the SQL that lets the exporter's role read them; empty if that is not the reason
}

// Jobs returns the jobs that match the filter, and the reasons why some may be missing.
func (c *Client) Jobs(ctx context.Context, f Filter) (Jobs, error) {
	query := f.query()
	answer, err := deduplicate(ctx, c, "jobs?"+query.Encode(), func(ctx context.Context) (answer Jobs, err error) {
		err = c.get(ctx, "api/v1/jobs", query, &answer)
		return answer, err
	})
	return answer.selected(f), err
}

// selected returns the jobs and problems that match the filter. It copies them, because the response may be shared.
func (j Jobs) selected(f Filter) (selected Jobs) {
	for _, job := range j.Jobs {
		// A job without the name of a lock belongs to none of the selected locks.
		if f.selects(job.Target, job.Datname, "") && (len(f.Locks) == 0 || slices.Contains(f.Locks, job.Lock)) {
			selected.Jobs = append(selected.Jobs, job)
		}
	}
	for _, problem := range j.Problems {
		if f.selects(problem.Target, problem.Datname, "") {
			selected.Problems = append(selected.Problems, problem)
		}
	}
	return selected
}
