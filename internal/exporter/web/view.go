package web

import (
	"cmp"
	"fmt"
	"html"
	"strings"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

// The page is written without html/template: that package calls methods by name, so that the linker would have to keep
// all methods of the program. The exporter would need a quarter more memory.

// markup is a text in HTML.
type markup struct{ strings.Builder }

// add writes a format in which each value is escaped, so that no name can become markup. Use values only as text and
// between double quotes.
func (m *markup) add(format string, values ...any) {
	for i, value := range values {
		values[i] = html.EscapeString(fmt.Sprint(value))
	}
	fmt.Fprintf(m, format, values...)
}

// html returns the whole page.
func (p *page) html() string {
	var m markup
	m.add(`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>%s</title>
<link rel="stylesheet" href="static/status.css">
<script src="static/status.js" defer></script>
<noscript><meta http-equiv="refresh" content="10"></noscript>
</head>
<body>
<p id="connection" role="status"></p>
<main id="live">
`, p.Summary)
	if len(p.Locks) > 1 {
		m.add("<h1>%s</h1>\n", p.Summary)
	}
	if p.Error != "" {
		m.add(`<p class="problem">%s</p>`+"\n", p.Error)
	}
	for _, lock := range p.Locks {
		m.addLock(lock, rangeName(p.Range))
	}
	if len(p.Locks) == 0 {
		m.add("<p>No locks are watched.</p>\n")
	}
	m.add(`<nav aria-label="Length of the timeline">Show the last `)
	for _, choice := range ranges() {
		m.add(`<a href="?range=%vh" aria-current="%v">%s</a> `, choice.Hours(), choice == p.Range, rangeName(choice))
	}
	m.add(`</nav>
<p class="note">As of <time datetime="%s">%s</time></p>
</main>
<footer><a href="metrics">Metrics</a> <a href="api/v1/locks">Locks</a> <a href="api/v1/terms">Terms</a>
<a href="api/v1/openapi.yaml">API</a> <span>leader-exporter %s</span></footer>
</body>
</html>
`, p.Now.Format("2006-01-02T15:04:05.000Z07:00"), formatTime(p.Now), p.Version)
	return m.String()
}

// addLock writes the section of a lock. span is the length of the timeline.
func (m *markup) addLock(lock lockRow, span string) {
	m.add(`<section class="lock %s">`+"\n"+`<p class="name"><b>%s</b> %s`, lock.Answer.Tone, lock.Target, lock.Lock.Lock)
	if lock.Datname != "" {
		m.add(" in %s", lock.Datname)
	}
	m.add("</p>\n"+`<h2 class="answer"><strong>%s</strong>%s</h2>`+"\n", lock.Answer.Who, lock.Answer.When)
	if why := lock.Why(); why != "" {
		label := "Reason"
		if len(lock.HeldElsewhere) > 0 || lock.Doubt == status.Unexpected {
			label = "Note"
		}
		m.add(`<p class="why">%s: %s.</p>`+"\n", label, why)
	}
	if lock.Holder != nil && lock.Holder.PID != 0 {
		m.addHolder(lock.Holder, deref(lock.Waiters))
	}
	if len(lock.Timeline.Periods) > 0 {
		m.addTimeline(lock.Timeline)
	}
	if lock.Truncated {
		m.add(`<p class="problem">The timeline shows only the newest terms. ` +
			`See <a href="api/v1/terms">Terms</a> for older ones.</p>` + "\n")
	}
	if len(lock.Terms) > 0 {
		m.addTerms(lock, span)
	}
	m.add("</section>\n")
}

func (m *markup) addHolder(holder *status.Holder, waiters int) {
	detail := func(name string, value any) { m.add("<div><dt>%s</dt><dd>%v</dd></div>\n", name, value) }
	m.add("<dl>\n")
	detail("Application name", cmp.Or(deref(holder.ApplicationName), "none"))
	detail("User", cmp.Or(deref(holder.Usename), "not visible"))
	if holder.Visible {
		detail("Client", cmp.Or(deref(holder.ClientAddr), "Unix socket"))
	}
	detail("Process ID", holder.PID)
	if start := holder.TermStart; start != nil {
		detail("Holds the lock since", start.Format("2006-01-02 15:04 UTC"))
	}
	if age := holder.HeartbeatAgeSeconds; age != nil {
		detail("Last statement", status.Duration(*age)+" ago")
	}
	if waiters > 0 {
		detail("Waiting sessions", waiters)
	}
	m.add("</dl>\n")
	if !holder.Visible {
		m.add(`<p class="note">To see more of this session, grant pg_read_all_stats to the exporter's role.</p>` + "\n")
	}
}

func (m *markup) addTerms(lock lockRow, span string) {
	m.add(`<details data-lock="%s %s %s"><summary>Who held the lock in the last %s</summary>
<div class="wide"><table>
<thead><tr><th scope="col">Holder</th><th scope="col">Process ID</th><th scope="col">From</th>
<th scope="col">To</th><th scope="col">Duration</th></tr></thead>
<tbody>
`, lock.Target, lock.Datname, lock.Lock.Lock, span)
	for _, term := range lock.Terms {
		pid := ""
		if term.PID != 0 {
			pid = fmt.Sprint(term.PID)
		}
		m.add("<tr><td>%s</td><td>%s</td><td>%s</td><td>%s</td><td>%s</td></tr>\n",
			deref(term.ApplicationName), pid, formatTime(term.Start), termEnd(term), termDuration(term))
	}
	m.add("</tbody></table></div></details>\n")
}

// deref returns the value that p points to, or the zero value if p is nil.
func deref[T any](p *T) (value T) {
	if p != nil {
		value = *p
	}
	return value
}
