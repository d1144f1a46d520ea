package jobs

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
)

// maxAge is how long a reading counts, plus two polls, which start the next one.
const maxAge = 2 * time.Minute

// List returns what is known now, without waiting. The list is empty if no database has a table of jobs.
func (r *Reader) List() (list List) {
	r.mu.Lock()
	databases := r.databases
	excluded := r.excluded
	readings := r.last
	r.mu.Unlock()

	s := r.cfg.Snapshot()
	list.Target = r.cfg.Target
	note := func(kind Kind, datname, text string) {
		list.Problems = append(list.Problems, Problem{Target: r.cfg.Target, Datname: datname, Error: text, Kind: kind})
	}

	seen := map[string]bool{}
	hasNoTable := true
	for _, database := range databases {
		last, isRead := readings[database]
		datname := cmp.Or(last.datname, database)
		if seen[datname] { // a pooler has two names for it
			continue
		}
		seen[datname] = true

		isEmpty := isRead && !last.hasTable && !slices.ContainsFunc(last.Problems, Problem.isUnread)
		reason := obstacle(s)
		if reason == "" && (!isRead || last.hasTable && time.Since(last.at) > maxAge+2*s.Interval) {
			reason = "the exporter is still reading the jobs"
		}

		hasNoTable = hasNoTable && isEmpty
		switch {
		case reason == "" || isEmpty:
			list.add(last)
		case last.hasTable:
			list.Problems = append(list.Problems,
				Problem{Target: r.cfg.Target, Datname: datname, Error: reason, Kind: Unread, HasTable: true})
		default:
			note(Vague, datname, reason)
		}
	}

	if hasNoTable && (r.cfg.IsNamed || r.cfg.Schema != "") {
		note(Unread, r.cfg.Database, fmt.Sprintf("%v where the key jobs says: correct that key, or wait until the first "+
			"job has started", jobtable.ErrNoTable))
	}
	for _, datname := range excluded {
		note(Excluded, datname, "the key jobs leaves out all databases but "+r.cfg.Database)
	}

	Sort(list.Jobs)
	if n := list.omitted(); n > 0 {
		note(Partial, "", fmt.Sprintf("%d jobs have no metrics, because a target publishes at most %d", n, maxPublished))
	}

	return list
}

func (p Problem) isUnread() bool { return p.Kind == Unread }

func (l *List) add(r reading) {
	l.Jobs = append(l.Jobs, r.Jobs...)
	l.Schemas = append(l.Schemas, r.Schemas...)
	l.Problems = append(l.Problems, r.Problems...)
	if !r.Now.IsZero() {
		l.Now = r.Now.Add(time.Since(r.at))
	}
}

// logChanges logs each problem once, although its text may vary, and the end of the last one.
func (r *Reader) logChanges() {
	present := map[Problem]bool{}
	for _, p := range r.List().Problems {
		place := Problem{Datname: p.Datname, Schema: p.Schema, Kind: p.Kind}
		if p.Kind == Vague || p.Kind == Excluded {
			continue
		}

		present[place] = true
		if r.logged[place] {
			continue
		}

		logger := r.cfg.Logger.With(slog.String("datname", p.Datname), slog.String("schema", p.Schema),
			slog.String("reason", p.Error))
		if p.isUnread() {
			grant := jobtable.ForLog(p.Grant)
			if grant != p.Grant {
				logger = logger.With(slog.String("hint", "the status page shows the grant plainly"))
			}
			logger.WarnContext(r.ctx, "cannot show the jobs", slog.String("grant", grant))
		} else {
			logger.WarnContext(r.ctx, "cannot show all about the jobs")
		}
	}

	if len(present) == 0 && len(r.logged) > 0 {
		r.cfg.Logger.InfoContext(r.ctx, "can show the jobs again")
	}
	r.logged = present
}
