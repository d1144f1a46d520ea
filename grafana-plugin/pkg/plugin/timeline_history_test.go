package plugin_test

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/grafana/grafana-plugin-sdk-go/backend"
)

// bar is the start of a state: the name of a leader, "no leader", "handover" or "unknown".
type bar struct {
	from  time.Time
	state string
}

func (b bar) String() string { return b.from.Format("15:04:05.000 ") + b.state }

// The test causes each state in turn. Page and plugin must draw all of them, and the same, also after a restart.
func TestPageAndPluginDrawWhatHappened(t *testing.T) {
	t.Parallel()
	database := newDatabase(t)
	flags := []string{writeConfig(t, database, "1s"), "--history.path=" + t.TempDir() + "/history"}
	start := func() *process { return startExporter(t, "", "127.0.0.1:0", flags...) }
	p := start()
	var happened []bar // each with a moment in its middle
	restart := func(pause time.Duration) {
		if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		_ = p.cmd.Wait()
		if pause > 0 {
			happened = append(happened, bar{time.Now().Add(pause / 2), "unknown"})
		}
		time.Sleep(pause)
		p = start()
	}
	hold := func(state string) {
		t.Helper()
		happened = append(happened, bar{awaitBar(t, p, state), state})
	}

	hold("no leader") // before the first term
	isSilent, release := lead(t, database, "shop/a")
	hold("a")
	isSilent.Store(true)
	hold("no leader")
	isSilent.Store(false)
	hold("a")
	release()
	hold("no leader")
	release = acquireLock(t, database, "psql")
	p.await(t, "psql")
	hold("no leader")
	release()
	lead(t, database, "shop/b")
	hold("b")
	restart(6 * pollInterval)
	hold("b")

	before := requireSameBars(t, p, happened)
	restart(0)
	p.await(t, "shop/b")
	if after := requireSameBars(t, p, happened); len(after) < len(before) || !slices.Equal(after[:len(before)], before) {
		t.Errorf("before the restart:\n%q\nafter it:\n%q", before, after)
	}
	page := statusPage(t, p)
	for _, cause := range []string{
		"no session held the lock", "a held the lock, but was silent", "psql held the lock, but is not a replica",
	} {
		if !strings.Contains(page, cause) {
			t.Errorf("the page lacks %q:\n%s", cause, page)
		}
	}
}

// writeConfig returns the flag for an exporter that watches the default election in the database.
func writeConfig(t *testing.T, database, checkInterval string) (flag string) {
	t.Helper()
	const config = `targets: [{name: prod-eu, dsn: %q, locks: [{election: "", check_interval: %s}]}]`
	path := filepath.Join(t.TempDir(), "config.yml")
	if err := os.WriteFile(path, fmt.Appendf(nil, config, dsn(database), checkInterval), 0o600); err != nil {
		t.Fatal(err)
	}
	return "--config.file=" + path
}

// awaitBar waits until the exporter has seen the state for longer than a handover takes. It returns a moment in the
// middle of that time.
func awaitBar(t *testing.T, p *process, state string) time.Time {
	t.Helper()
	began := time.Now()
	var seen *time.Time
	eventually(t, func() (bool, any) {
		time.Sleep(pollInterval / 5)
		seen = p.locks(t).Locks[0].At
		bars := pluginBars(t, p)
		last := bars[len(bars)-1]
		return last.state == state && seen != nil && min(seen.Sub(last.from), seen.Sub(began)) > 2*time.Second, bars
	})
	return seen.Add(-time.Second)
}

// termKey is the key of the lock of term 1 in the default election.
const termKey = "-1732957104219619327"

// lead holds the lock and that of a term, and sends statements unless isSilent is set.
func lead(t *testing.T, database, name string) (isSilent *atomic.Bool, release func()) {
	t.Helper()
	session := exec.CommandContext(t.Context(), "psql", "-XAtq", dsn(database))
	session.Env = append(os.Environ(), "PGAPPNAME="+name)
	in, err := session.StdinPipe()
	if err == nil {
		err = session.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	isSilent, done := new(atomic.Bool), make(chan struct{})
	go func() {
		defer close(done)
		_, err := io.WriteString(in, "SELECT pg_advisory_lock(1886156915, 1), pg_advisory_lock("+termKey+");\n")
		for ; err == nil; time.Sleep(100 * time.Millisecond) {
			_, err = io.WriteString(in, map[bool]string{false: "SELECT 1;\n", true: "\n"}[isSilent.Load()])
		}
		_ = session.Wait()
	}()
	release = func() { _ = in.Close(); <-done }
	t.Cleanup(release)
	return isSilent, release
}

// awaitLead waits until the session of lead has both locks.
func awaitLead(t *testing.T, database string) {
	t.Helper()
	eventually(t, func() (bool, any) {
		out, err := psql(database, "SELECT count(*) FROM pg_locks JOIN pg_database d ON d.oid = database "+
			"WHERE locktype = 'advisory' AND datname = current_database()")
		return err == nil && out == "2\n", out
	})
}

// requireSameBars compares the timelines of page and plugin with each other and with what happened. It returns what
// [pageBars] does.
func requireSameBars(t *testing.T, p *process, happened []bar) (page []string) {
	t.Helper()
	var bars []bar
	eventually(t, func() (bool, any) { // a poll can come between the requests
		bars, page = pluginBars(t, p), pageBars(t, p)
		// The page lists each cause of a gap, as the annotations do.
		var plugin []string
		d := instance(t, backend.DataSourceInstanceSettings{URL: p.url})
		marks := ask(t, d, "annotations", `{}`, recent()).Frames[0]
		for row := range marks.Rows() {
			if from, _ := cell(t, marks, "time", row).(time.Time); cell(t, marks, "title", row) == "no leader" {
				plugin = append(plugin, from.Format(time.DateTime))
			}
		}
		slices.Sort(plugin)

		classes := map[string]string{"a": "term", "b": "term", "no leader": "gap", "unknown": "unknown"}
		var drawn []string
		for _, b := range bars[1:] { // without the time before the exporter's start
			if b.state != "handover" {
				drawn = append(drawn, classes[b.state])
			}
		}
		plugin = append(plugin, slices.Compact(drawn)...)

		return slices.Equal(page, plugin) && bars[len(bars)-1].state == "b", fmt.Sprintf("page %q, plugin %q", page, plugin)
	})
	for _, want := range happened {
		i, _ := slices.BinarySearchFunc(bars, want.from, func(b bar, at time.Time) int { return b.from.Compare(at) })
		if got := bars[i-1].state; got != want.state {
			t.Errorf("at %v, the timeline shows %q, want %q: %v", want.from, got, want.state, bars)
		}
	}
	if slices.ContainsFunc(bars, func(b bar) bool { return b.state == "psql" }) {
		t.Errorf("psql has led: %v", bars)
	}
	return page
}

func pluginBars(t *testing.T, p *process) (bars []bar) {
	t.Helper()
	d := instance(t, backend.DataSourceInstanceSettings{URL: p.url})
	defer d.Dispose()
	frame := ask(t, d, "timeline", `{}`, recent()).Frames[0]
	for row := range frame.Rows() - 1 {
		from, _ := cell(t, frame, "time", row).(time.Time)
		state, _ := cell(t, frame, "leader", row).(string)
		bars = append(bars, bar{from, state})
	}
	if len(bars) == 0 { // before the first poll
		return []bar{{time.Now(), "unknown"}}
	}
	return bars
}

// pageBars returns when each gap began, to the second, and then the classes of the bars without handovers. Both begin
// with the oldest.
func pageBars(t *testing.T, p *process) []string {
	t.Helper()
	page := statusPage(t, p)

	var gaps []string
	for _, match := range regexp.MustCompile(`<li>Gap [^,]*, from (\S+ \S+) UTC`).FindAllStringSubmatch(page, -1) {
		gaps = append(gaps, match[1])
	}
	slices.Sort(gaps)

	var drawn []string
	bars, _, _ := strings.Cut(page, `<g class="marks">`)
	for _, match := range regexp.MustCompile(`<rect class="(term|gap|unknown)"`).FindAllStringSubmatch(bars, -1) {
		drawn = append(drawn, match[1])
	}
	slices.Reverse(drawn)

	return append(gaps, slices.Compact(drawn)...)
}

func statusPage(t *testing.T, p *process) string {
	t.Helper()
	response, err := http.Get(p.url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return html.UnescapeString(string(body))
}
