package alerts_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

func TestTextsArriveThroughTwoOutages(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]channel{
		"PagerDuty":        {"pagerduty", "url", pagerDuty, nil},
		"Slack":            {"slack", "api_url", slack, map[string]any{"send_resolved": true}},
		"Telegram":         {"telegram", "api_url", telegram, nil},
		"Telegram as HTML": {"telegram", "api_url", telegram, map[string]any{"parse_mode": "HTML"}},
		"Discord":          {"discord", "webhook_url", discord, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const session = "<!here> a&lt;b __main__ *x* [runbook](http://example.com)"
			const allResolved = `\[RESOLVED\]|\b0 firing`
			p := startPaging(t, c)

			foreign := groupOf(1, "DiskFull", "")
			p.expect(t, foreign, firingCount(1), "DiskFull", "host-00")
			p.expect(t, ended(foreign), allResolved)

			missing := groupOf(1, "BackgroundLeaderMissing", "Held by ```"+session)
			phantom := groupOf(1, "BackgroundLeaderPhantom", "Claimed by api-2.")
			showsMissing := `BackgroundLeaderMissing:\sHeld by ...` + regexp.QuoteMeta(session)
			showsPhantom := `BackgroundLeaderPhantom:\sClaimed by api-2\.`
			onlyPhantomFires := `(?s)firing ` + showsPhantom + `.*resolved ` + showsMissing
			if c.kind == "pagerduty" { // an incident's title has only what still fires
				onlyPhantomFires = showsPhantom
			}
			for range 2 {
				p.expect(t, missing, firingCount(1), showsMissing)
				p.expect(t, phantom, firingCount(2), showsMissing, showsPhantom)
				p.expect(t, ended(missing), firingCount(1), onlyPhantomFires)
				p.expect(t, ended(phantom), allResolved)
			}

			// The second description grows almost fivefold as HTML.
			for _, filler := range []string{"a log's ", `<>&'"+`} {
				jobs := groupOf(100, "BackgroundLoopFailing", "It fails. "+strings.Repeat(filler, 40))
				jobs[99].Annotations["description"] = "The last one."
				p.expect(t, jobs, firingCount(100), `BackgroundLoopFailing:\sIt fails\.`)
				p.expect(t, ended(jobs[:99]), firingCount(1), "The last one")
				p.expect(t, ended(jobs[99:]), allResolved)
			}
		})
	}
}

// A resolved notice has no text with this template, so doctor warns of it.
func TestTextOfOnlyFiringAlertsResolvesNoIncident(t *testing.T) {
	t.Parallel()
	p := startPaging(t, channel{"pagerduty", "url", pagerDuty, map[string]any{
		"description": "{{ range .Alerts.Firing }}{{ .Annotations.description }} {{ end }}",
	}})
	missing := groupOf(1, "BackgroundLeaderMissing", "No leader.")
	p.expect(t, missing, "^trigger No leader")

	pgtest.Eventually(t, time.Minute, "PagerDuty refuses the end", func() (bool, string) {
		p.send(t, ended(missing))
		shown, refused := p.service.state()
		return slices.Contains(refused, "resolve \n0 firing"), shown
	})
}

// channel is an integration in the example's comments.
type channel struct {
	kind    string
	urlKey  string
	screen  screen
	changes map[string]any // of the example's settings
}

// paging is an Alertmanager that sends all alerts to one service, as one group.
type paging struct {
	address string
	service *service
}

func startPaging(t *testing.T, c channel) paging {
	t.Helper()
	type fields = map[string]any
	var example struct{ Receivers []fields }
	decodeWithReceivers(t, exampleConfig, &example)

	settings := fields{}
	for _, receiver := range example.Receivers {
		if integrations, found := receiver[c.kind+"_configs"].([]any); found {
			settings = integrations[0].(fields)
		}
	}
	mock := startService(t, c.screen)
	settings[c.urlKey] = mock.url
	maps.Copy(settings, c.changes)

	config, err := yaml.Marshal(fields{
		"route": fields{
			"receiver": "r", "group_by": []string{"deployment"}, "group_wait": "0s", "group_interval": "20ms",
		},
		"receivers": []fields{{"name": "r", c.kind + "_configs": []fields{settings}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return paging{rig.Alertmanager(t, string(config)).Address, mock}
}

// expect repeats the alerts, as Prometheus does, until the service shows all patterns. It must refuse nothing.
func (p paging) expect(t *testing.T, group []postedAlert, patterns ...string) {
	t.Helper()
	var sent time.Time
	pgtest.Eventually(t, time.Minute, fmt.Sprintf("the service shows %q", patterns), func() (bool, string) {
		if time.Since(sent) > time.Second {
			p.send(t, group)
			sent = time.Now()
		}

		shown, refused := p.service.state()
		if len(refused) > 0 {
			t.Fatalf("the service refused %q", refused[0])
		}

		for _, pattern := range patterns {
			if !regexp.MustCompile(pattern).MatchString(shown) {
				return false, shown
			}
		}
		return true, shown
	})
}

func (p paging) send(t *testing.T, group []postedAlert) {
	t.Helper()
	body, err := json.Marshal(group)
	if err != nil {
		t.Fatal(err)
	}

	response, err := http.Post("http://"+p.address+"/api/v2/alerts", "application/json", bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Fatalf("Alertmanager answers %s", response.Status)
	}
}

type postedAlert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	EndsAt      time.Time         `json:"endsAt,omitzero"`
}

// groupOf returns firing alerts, whose labels are too long for a title.
func groupOf(size int, name, description string) (group []postedAlert) {
	for i := range size {
		group = append(group, postedAlert{
			Labels: map[string]string{
				"alertname": name, "deployment": "prod", "instance": fmt.Sprintf("host-%02d", i),
				"team": strings.Repeat("payments", 80),
			},
			Annotations: map[string]string{"description": description},
		})
	}
	return group
}

func ended(group []postedAlert) []postedAlert {
	group = slices.Clone(group)
	for i := range group {
		group[i].EndsAt = time.Now()
	}
	return group
}

func firingCount(n int) string { return fmt.Sprintf(`\[FIRING:%d\]|\b%[1]d firing`, n) }
