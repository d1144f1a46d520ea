package plugin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/grafana/grafana-plugin-sdk-go/data"

	"github.com/plexsphere/leader-exporter/grafana-plugin/pkg/exporter"
)

// column returns a field with one value per row.
func column[Row, Value any](name string, rows []Row, value func(Row) Value) *data.Field {
	values := make([]Value, len(rows))
	for i, row := range rows {
		values[i] = value(row)
	}
	return data.NewField(name, nil, values)
}

func withConfig(field *data.Field, display, unit, description string) *data.Field {
	field.Config = &data.FieldConfig{DisplayNameFromDS: display, Unit: unit, Description: description}
	return field
}

func table(name string, fields ...*data.Field) *data.Frame {
	frame := data.NewFrame(name, fields...)
	frame.Meta = &data.FrameMeta{
		Type: data.FrameTypeTable, TypeVersion: data.FrameTypeVersion{0, 1}, PreferredVisualization: data.VisTypeTable,
	}
	return frame
}

// currentFrame returns a table with one row per lock.
func currentFrame(locks []exporter.Lock) *data.Frame {
	verdict := column("verdict", locks, func(l exporter.Lock) string { return l.Verdict })
	verdict.Config = &data.FieldConfig{Mappings: data.ValueMappings{data.ValueMapper{
		exporter.Held: {Color: "text"}, exporter.Unheld: {Color: "red"}, exporter.Multiple: {Color: "red"},
		exporter.Unknown: {Color: grey},
	}}}
	frame := table("current",
		column("target", locks, func(l exporter.Lock) string { return l.Target }),
		column("datname", locks, func(l exporter.Lock) string { return l.Datname }),
		column("lock", locks, func(l exporter.Lock) string { return l.Lock }),
		verdict,
		holderColumn("holder", locks, func(h exporter.Holder) *string {
			name := cmp.Or(currentName(h), backendName(h.PID))
			return &name
		}),
		holderColumn("client_addr", locks, func(h exporter.Holder) *string { return h.ClientAddr }),
		holderColumn("usename", locks, func(h exporter.Holder) *string { return h.Usename }),
		holderColumn("pid", locks, func(h exporter.Holder) *int64 { return &h.PID }),
		holderColumn("backend_start", locks, func(h exporter.Holder) *time.Time { return h.BackendStart }),
		withConfig(holderColumn("term_start", locks, func(h exporter.Holder) *time.Time { return h.TermStart }),
			"", "", "The first poll that showed the current term"),
		withConfig(holderColumn(statHeartbeatAge, locks, func(h exporter.Holder) *float64 { return h.HeartbeatAgeSeconds }),
			"heartbeat age", "s", "Time since the last statement of the lock holder"),
		column("holders", locks, func(l exporter.Lock) *int64 { return l.Holders }),
		column("waiters", locks, func(l exporter.Lock) *int64 { return l.Waiters }),
		withConfig(holderColumn("foreign", locks, func(h exporter.Holder) *bool { return &h.Foreign }),
			"", "", "Whether the holder's application_name is not one of the expected names in the exporter's configuration"),
		withConfig(holderColumn("visible", locks, func(h exporter.Holder) *bool { return &h.Visible }),
			"", "", "Whether the exporter's role can see details of the holder"),
		withConfig(column("at", locks, func(l exporter.Lock) *time.Time { return l.At }), "", "",
			"Time of the last poll, by the exporter's clock"),
		withConfig(column("error", locks, func(l exporter.Lock) string { return l.Error }), "", "",
			"Why the state is unknown"),
		column("key", locks, func(l exporter.Lock) string { return l.Key }),
		leadsColumn(locks),
		withConfig(column("doubt", locks, func(l exporter.Lock) string { return l.Doubt }), "", "",
			"Why the holder may not lead"),
		column("leader", locks, leaderName),
		withConfig(column("unverified", locks, func(l exporter.Lock) string { return l.Unverified }), "", "",
			"The grant or setting that the exporter lacks to verify the holder"),
		withConfig(column("state", locks, stateOf), "", "", "The verdict, the holder and the cause of a fault, in words"),
	)
	return warnOfUnverified(frame, locks)
}

// leaderName returns the name of the holder if it leads, or else the state of the lock.
func leaderName(lock exporter.Lock) string {
	switch {
	case lock.Verdict == exporter.Multiple:
		return several
	case lock.Verdict == exporter.Unheld || lock.HeldWithoutLeader():
		return noLeader
	case lock.Leads() && lock.Holder != nil:
		name := cmp.Or(currentName(*lock.Holder), backendName(lock.Holder.PID))
		if isUnverified(lock) {
			name += " (unverified)"
		}
		return name
	}
	return stateUnknown
}

func leadsColumn(locks []exporter.Lock) *data.Field {
	field := column("leads", locks, func(l exporter.Lock) *bool {
		if l.Verdict == exporter.Unknown {
			return nil
		}
		return new(l.Leads())
	})
	yes := "green"
	if slices.ContainsFunc(locks, isUnverified) {
		yes = "text" // a value has one color in all rows
	}
	field.Config = &data.FieldConfig{Description: "Whether the lock has a holder that leads", Mappings: data.ValueMappings{
		data.ValueMapper{"true": {Text: "yes", Color: yes}, "false": {Text: "no", Color: "red"}},
		data.SpecialValueMapper{
			Match: data.SpecialValueNull, Result: data.ValueMappingResult{Text: stateUnknown, Color: grey},
		},
	}}
	return field
}

// holderColumn returns a field with a value of each lock holder.
func holderColumn[Value any](name string, locks []exporter.Lock, value func(exporter.Holder) *Value) *data.Field {
	return column(name, locks, func(lock exporter.Lock) *Value {
		if lock.Holder == nil {
			return nil
		}
		return value(*lock.Holder)
	})
}

// currentName returns the name of a holder, or an empty string if it is not visible.
func currentName(h exporter.Holder) string {
	if h.ApplicationName == nil {
		return ""
	}
	return replicaName(*h.ApplicationName)
}

// replicaName returns the part of an application_name after the last slash. There, an elector writes the name of its
// replica.
func replicaName(applicationName string) string {
	return applicationName[strings.LastIndexByte(applicationName, '/')+1:]
}

// backendName returns the name for a holder without an application_name.
func backendName(pid int64) string { return fmt.Sprintf("backend %d", pid) }

// termsFrame returns a table with one row per term, in the same order.
func termsFrame(terms []exporter.Term) *data.Frame {
	return table("terms",
		withConfig(column("start", terms, func(t exporter.Term) time.Time { return t.Start }), "", "",
			"The first poll that showed the term"),
		withConfig(column("end", terms, func(t exporter.Term) *time.Time { return t.End }),
			"", "", "The first poll after the term. Empty if there was none."),
		withConfig(column("seconds", terms, func(t exporter.Term) float64 { return t.LastSeen.Sub(t.Start).Seconds() }),
			"duration", "s",
			"Time between the first and the last poll that showed the term. The actual duration may be longer."),
		withConfig(column("ongoing", terms, func(t exporter.Term) bool { return t.Ongoing }),
			"", "", "Whether the term continues. If it does not and has no end, the end is unknown."),
		column("holder", terms, holderName),
		column("client_addr", terms, func(t exporter.Term) string { return t.ClientAddr }),
		column("target", terms, func(t exporter.Term) string { return t.Target }),
		column("datname", terms, func(t exporter.Term) string { return t.Datname }),
		column("lock", terms, func(t exporter.Term) string { return t.Lock }),
		column("usename", terms, func(t exporter.Term) string { return t.Usename }),
		column("pid", terms, func(t exporter.Term) int64 { return t.PID }),
		column("backend_start", terms, func(t exporter.Term) *time.Time { return t.BackendStart }),
		withConfig(column("started_after", terms, func(t exporter.Term) *time.Time { return t.StartedAfter }),
			"", "", "The last poll before the term. Empty if there was none."),
		withConfig(column("last_seen", terms, func(t exporter.Term) time.Time { return t.LastSeen }), "", "",
			"The last poll that showed the term"),
	)
}

// statsFrame returns one row with a field for each lock and number. The row exists even if there are no locks. The
// labels do not depend on the holder, because an alert rule creates one alert instance per label set.
func statsFrame(locks []exporter.Lock, stat string) *data.Frame {
	frame := data.NewFrame("stats")
	frame.Meta = &data.FrameMeta{Type: data.FrameTypeNumericWide, TypeVersion: data.FrameTypeVersion{0, 1}}
	if len(locks) == 0 {
		locks = []exporter.Lock{{Verdict: exporter.Unknown}}
		frame.AppendNotices(data.Notice{Severity: data.NoticeSeverityWarning, Text: "No lock matches the query."})
	}
	for _, lock := range locks {
		labels := statLabels(lock)
		if stat == statAll || stat == statHolders {
			frame.Fields = append(frame.Fields, data.NewField(statHolders, labels, []*float64{float(lock.Holders)}))
		}
		if stat == statAll || stat == statWaiters {
			frame.Fields = append(frame.Fields, data.NewField(statWaiters, labels, []*float64{float(lock.Waiters)}))
		}
		if stat == statAll || stat == statHeartbeatAge {
			age := holderColumn(statHeartbeatAge, []exporter.Lock{lock},
				func(h exporter.Holder) *float64 { return h.HeartbeatAgeSeconds })
			age.Labels = labels
			frame.Fields = append(frame.Fields, withConfig(age, "", "s", ""))
		}
	}
	if stat == statAll || stat == statLeaders { // last, because panels may refer to the other fields by position
		for _, lock := range locks {
			field := data.NewField(statLeaders, statLabels(lock), []*float64{leaders(lock)})
			if isUnverified(lock) {
				field.Config = &data.FieldConfig{Mappings: data.ValueMappings{
					data.ValueMapper{"1": {Text: "1, unverified", Color: "orange"}},
				}}
			}
			frame.Fields = append(frame.Fields, field)
		}
		warnOfUnverified(frame, locks)
	}
	return frame
}

// inLastDatabases repeats each lock of a target that is down for each of its last databases that the query selects.
// With other labels than before, Grafana would resolve a firing alert and start another.
func inLastDatabases(locks []exporter.Lock, selected []string) (named []exporter.Lock) {
	for _, lock := range locks {
		if len(lock.LastDatnames) == 0 {
			named = append(named, lock)
		}
		for _, datname := range lock.LastDatnames {
			if len(selected) == 0 || slices.Contains(selected, datname) {
				lock.Datname = datname
				named = append(named, lock)
			}
		}
	}
	return named
}

// leaders returns the number of leaders, or nil if it is unknown.
func leaders(lock exporter.Lock) *float64 {
	switch {
	case lock.Verdict == exporter.Unknown:
		return nil
	case lock.Leads():
		return new(1.0)
	default:
		return new(0.0)
	}
}

// statLabels returns the labels of the target and the names of the lock.
func statLabels(lock exporter.Lock) data.Labels {
	if lock.Lock == "" {
		return nil
	}
	labels := make(data.Labels, len(lock.Labels)+3)
	maps.Copy(labels, lock.Labels)
	labels["target"], labels["datname"], labels["lock"] = lock.Target, lock.Datname, lock.Lock
	return labels
}

// float converts a count. Unknown counts stay nil and do not become 0.
func float(count *int64) *float64 {
	if count == nil {
		return nil
	}
	value := float64(*count)
	return &value
}

// targetNotices returns a notice for each target that is down.
func targetNotices(targets []exporter.Target) []data.Notice {
	var notices []data.Notice
	for _, target := range targets {
		if !target.Up {
			notices = append(notices, data.Notice{Severity: data.NoticeSeverityWarning, Text: fmt.Sprintf("Target %s is down: "+
				"%s", target.Target, target.Error)})
		}
	}
	return notices
}

func truncatedNotice(terms, limit int) data.Notice {
	advice := "To see all terms, select a shorter time range or a higher limit."
	switch {
	case terms < limit: // the client has read its last page
		advice = "The plugin has stopped searching, because the time range has too many terms that the filter excludes. " +
			"Select a shorter time range, or at most one target, database and lock."
	case limit == exporter.MaxTerms:
		advice = "To see older terms, select a shorter time range."
	}

	return data.Notice{
		Severity: data.NoticeSeverityWarning,
		Text:     fmt.Sprintf("Only the newest %d terms are shown. %s", terms, advice),
	}
}
