package alerts_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// A fault pages again if Alertmanager has reported its end, or if the repeat_interval has passed. Tickets stay quiet.
func TestSecondOutagePages(t *testing.T) {
	t.Parallel()
	underStack := func(config routing) string {
		config.Route.Receiver = "null"
		return saveRouting(t, config)
	}
	work := exampleWithRoute(t, manual.Block(t, "yaml", `alertname=~"Background(Loop|Worker)`))

	for name, tc := range map[string]struct{ file, alert, severity string }{
		"example":            {exampleConfig, "BackgroundLeaderMissing", "critical"},
		"values of a stack":  {underStack(routingOfStack(t)), "BackgroundLeaderMissing", "critical"},
		"AlertmanagerConfig": {underStack(routingOfAlertmanagerConfig(t)), "BackgroundLeaderMissing", "critical"},
		"the user's rule":    {exampleConfig, "LockHeldTooLong", "critical"},
		"work that pages":    {work, "BackgroundLoopFailing", "warning"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := startQuickAlertmanager(t, tc.file)
			ticket := []string{"alertname=BackgroundLeaderGap", "severity=warning"}
			page := []string{"alertname=" + tc.alert, "severity=" + tc.severity}

			m.fire(ticket, "first")
			m.await("/tickets firing first")
			m.resolve(ticket, "first")
			m.fire(ticket, "second")

			m.fire(page, "first")
			m.await("/pager firing first")
			m.resolve(page, "first")
			m.await("/pager resolved first")
			m.fire(page, "after-repair")
			m.await("/pager firing after-repair")

			silence := m.amtool("silence", "add", "--author=test", "--comment=repair", page[0])
			m.resolve(page, "after-repair")
			m.fire(page, "after-silence")
			m.amtool("silence", "expire", silence)
			m.await("/pager firing after-silence")

			if got := m.received.String(); strings.Count(got, "/tickets") != 1 {
				t.Errorf("want one ticket, but the receivers got:\n%s", got)
			}
		})
	}
}

// quickAlertmanager is an Alertmanager in which a group_interval of a minute and a repeat_interval of an hour pass
// quickly. Other intervals keep their length, so a notification that waits for one never comes.
type quickAlertmanager struct {
	t        *testing.T
	address  string
	received syncbuf.Buffer // a line for each alert: the webhook's path, the status and the outage
}

func startQuickAlertmanager(t *testing.T, file string) *quickAlertmanager {
	t.Helper()
	m := &quickAlertmanager{t: t}
	webhooks := httptest.NewServer(m)
	t.Cleanup(webhooks.Close)

	config := strings.NewReplacer(
		"http://127.0.0.1:9099", webhooks.URL,
		"group_wait: 30s", "group_wait: 0s",
		"group_interval: 1m", "group_interval: 100ms",
		"repeat_interval: 1h", "repeat_interval: 2s",
	).Replace(readFile(t, file))
	m.address = rig.Alertmanager(t, config).Address

	return m
}

func (m *quickAlertmanager) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var body struct {
		Alerts []struct {
			Status      string
			Annotations struct{ Outage string }
		}
	}
	_ = json.NewDecoder(r.Body).Decode(&body)

	for _, alert := range body.Alerts {
		fmt.Fprintln(&m.received, r.URL.Path, alert.Status, alert.Annotations.Outage)
	}
}

// fire names the outage in an annotation, which does not make it another alert.
func (m *quickAlertmanager) fire(labels []string, outage string) {
	m.t.Helper()
	m.post(labels, outage, time.Now().Add(time.Hour))
}

func (m *quickAlertmanager) resolve(labels []string, outage string) {
	m.t.Helper()
	m.post(labels, outage, time.Now())
}

func (m *quickAlertmanager) post(labels []string, outage string, end time.Time) {
	m.t.Helper()
	args := []string{"alert", "add", "--annotation=outage=" + outage, "--end=" + end.Format(time.RFC3339Nano)}
	m.amtool(append(append(args, labels...), "deployment=prod")...)
}

func (m *quickAlertmanager) amtool(args ...string) string {
	m.t.Helper()
	out, err := rig.Tool(m.t, "amtool", append(args, "--alertmanager.url=http://"+m.address, "--no-version-check")...)
	if err != nil {
		m.t.Fatalf("amtool %s: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(out)
}

func (m *quickAlertmanager) await(line string) {
	m.t.Helper()
	pgtest.Eventually(m.t, time.Minute, line, func() (bool, string) {
		return strings.Contains(m.received.String(), line), m.received.String()
	})
}
