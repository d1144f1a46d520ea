package plugin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/grafana/grafana-plugin-sdk-go/data"

	"github.com/plexsphere/leader-exporter/grafana-plugin/pkg/exporter"
)

// jobs returns the table of jobs. A proxy that does not forward their path causes a notice and no error, because its
// owner may want that, and the bundled dashboard always asks for jobs.
func (d *Datasource) jobs(ctx context.Context, q query) (data.Frames, error) {
	answer, err := d.exporter.Jobs(ctx, q.Filter)
	frame := jobsFrame(answer.Jobs)
	frame.Meta.ExecutedQueryString = q.executedQuery("api/v1/jobs")
	if status, ok := errors.AsType[*exporter.StatusError](err); ok && status.Code == http.StatusNotFound {
		frame.AppendNotices(data.Notice{
			Severity: data.NoticeSeverityWarning,
			Text:     "/api/v1/jobs was not found. Check the data source's URL, and let any proxy forward that path.",
		})
	} else if err != nil {
		return nil, err
	}
	for _, problem := range answer.Problems {
		frame.AppendNotices(problemNotice(problem))
	}
	return data.Frames{frame}, nil
}

// jobsFrame returns a table with one row per job, in the same order.
func jobsFrame(jobs []exporter.Job) *data.Frame {
	// Without the unit "string", the unit of a panel would turn the name 007 into 7.
	text := func(name, description string, value func(exporter.Job) string) *data.Field {
		return withConfig(column(name, jobs, value), "", "string", description)
	}
	moment := func(name, description string, value func(exporter.Job) *time.Time) *data.Field {
		return withConfig(column(name, jobs, func(j exporter.Job) *time.Time { return clampTime(value(j)) }),
			"", "dateTimeAsIso", description) // otherwise, Grafana adds milliseconds if two rows are close in time
	}
	state := text("state", "", func(j exporter.Job) string { return j.State })
	state.Config.Mappings = data.ValueMappings{data.ValueMapper{
		"failing": {Color: "red"}, "interrupted": {Color: "red"}, "overdue": {Color: "red"},
		"paused": {Color: "orange"}, "ok": {Color: "green"},
		"running": {Color: "blue"}, // the run may hang
	}}
	// Grafana's default is green, which is wrong for a state that a newer exporter adds.
	state.Config.Color = map[string]any{"mode": "fixed", "fixedColor": grey}
	return table("jobs",
		text("name", "", func(j exporter.Job) string { return j.Name }),
		state,
		withConfig(column("failures", jobs, func(j exporter.Job) int64 { return j.Failures }), "", "",
			"Failed attempts since the last success"),
		moment("last_success", "When the last successful run began",
			func(j exporter.Job) *time.Time { return j.LastSuccess }),
		moment("next_due", "", func(j exporter.Job) *time.Time { return j.NextDue }),
		moment("paused_until", "", func(j exporter.Job) *time.Time { return j.PausedUntil }),
		text("replica", "The replica of the last attempt", func(j exporter.Job) string { return j.Replica }),
		text("target", "", func(j exporter.Job) string { return j.Target }),
		text("datname", "", func(j exporter.Job) string { return j.Datname }),
		text("schema", "", func(j exporter.Job) string { return j.Schema }),
		text("lock", "Empty if the exporter watches no lock with this key", func(j exporter.Job) string { return j.Lock }),
		text("key", "", func(j exporter.Job) string { return j.Key }),
		text("spec", "", func(j exporter.Job) string { return j.Spec }),
		text("zone", "", func(j exporter.Job) string { return j.Zone }),
		withConfig(column("running", jobs, func(j exporter.Job) bool { return j.Running }), "", "",
			"Whether an attempt is running. That is also possible for a failing, overdue or paused job."),
		moment("last_attempt_at", "When the last attempt began",
			func(j exporter.Job) *time.Time { return j.LastAttemptAt }),
		withConfig(column("last_attempt_seconds", jobs, func(j exporter.Job) *float64 { return j.LastAttemptSeconds }),
			"", "s", "How long the last attempt took. Empty if it has no end."),
		moment("last_error_at", "Time of the last error, even if a later run has succeeded",
			func(j exporter.Job) *time.Time { return j.LastErrorAt }),
	)
}

// clampTime keeps a time within the years that a frame can carry in its 64 bits of nanoseconds. Otherwise, a pause
// until the year 9999 would end in 1816.
func clampTime(t *time.Time) *time.Time {
	first, last := time.Date(1678, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(2262, 1, 1, 0, 0, 0, 0, time.UTC)
	switch {
	case t == nil:
		return nil
	case t.Before(first):
		return &first
	case t.After(last):
		return &last
	}
	return t
}

// problemNotice says why jobs are missing. The grant comes last, so that it is easy to copy.
func problemNotice(problem exporter.JobProblem) data.Notice {
	place := "target " + problem.Target
	if problem.Datname != "" {
		place += ", database " + problem.Datname
	}
	if problem.Schema != "" {
		place += ", schema " + problem.Schema
	}
	text := fmt.Sprintf("Jobs of %s: %s.", place, strings.TrimSuffix(problem.Error, "."))
	if problem.Grant != "" {
		text += " To show the jobs, run: " + problem.Grant
	}
	return data.Notice{Severity: data.NoticeSeverityWarning, Text: text}
}
