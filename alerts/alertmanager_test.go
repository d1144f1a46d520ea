package alerts_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

const exampleConfig = "alertmanager.example.yml"

func TestExampleIsValid(t *testing.T) {
	t.Parallel()
	if out, err := rig.Tool(t, "amtool", "check-config", exampleConfig); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestExampleRoutesAlertsBySeverity(t *testing.T) {
	t.Parallel()
	receivers := map[string]string{"critical": "pager", "warning": "tickets"}
	for _, rule := range shippedRules(t) {
		severity := rule.Labels["severity"]
		out, err := rig.Tool(t, "amtool", "config", "routes", "test", "--config.file="+exampleConfig,
			"--verify.receivers="+receivers[severity], "alertname="+rule.Alert, "deployment=prod", "severity="+severity)
		if err != nil {
			t.Errorf("%s: %v\n%s", rule.Alert, err, out)
		}
	}
}

func TestExampleGroupsByDeployment(t *testing.T) {
	var config struct {
		Route struct {
			GroupBy []string `yaml:"group_by"`
		} `yaml:"route"`
	}
	if err := yaml.Unmarshal([]byte(alerts.AlertmanagerExample()), &config); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(config.Route.GroupBy, []string{"deployment"}) {
		t.Errorf("group_by %q", config.Route.GroupBy)
	}
}

// The receivers in the comments send each alert's text, here to a server that stands for all three services.
func TestExampleShowsHowAReceiverGetsTheText(t *testing.T) {
	t.Parallel()
	var received syncbuf.Buffer
	services := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var body struct {
			Text        string
			Payload     struct{ Summary string }
			Attachments []struct{ Text string }
		}
		_ = json.NewDecoder(r.Body).Decode(&body) // a webhook has none of these fields
		fmt.Fprintf(&received, "%s %q\n", r.URL.Path, fmt.Sprint(body))
	}))
	t.Cleanup(services.Close)
	config := strings.NewReplacer("\n    # ", "\n    ", "group_wait: 30s", "group_wait: 0s", "http://127.0.0.1:9099",
		services.URL, "https://hooks.slack.com", services.URL).Replace(alerts.AlertmanagerExample())
	config += fmt.Sprintf("global: {pagerduty_url: '%[1]s/pagerduty', telegram_api_url: '%[1]s'}\n", services.URL)
	url := "--alertmanager.url=http://" + rig.Alertmanager(t, config).Address
	for _, severity := range []string{"critical", "warning"} {
		if out, err := rig.Tool(t, "amtool", url, "alert", "add", "alertname=A", "severity="+severity,
			`--annotation=description="Held by <!here>."`); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	for _, want := range []string{
		`/pagerduty .*Held by <!here>\.`, `/YOUR-HOOK .*Held by &lt;!here>\.`, `/sendMessage .*Held by <!here>\.`,
	} {
		pgtest.Eventually(t, time.Minute, want, func() (bool, string) {
			return regexp.MustCompile(want).MatchString(received.String()), received.String()
		})
	}
}
