package runbook_test

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/dev/e2e/runbook"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// requireSilence runs the command against an Alertmanager. It must silence the page of one database, and no other.
func requireSilence(t *testing.T, command runbook.Command, values map[string]string) {
	t.Helper()
	url := "http://" + rig.Alertmanager(t, "{route: {receiver: nobody}, receivers: [{name: nobody}]}").Address
	values["YOUR-ALERTMANAGER"] = url
	script, err := command.Fill(values)
	if err != nil {
		t.Fatal(err)
	}
	amtool := "amtool --alertmanager.url=" + url
	for _, labels := range []string{"prod datname=preview", "prod datname=shop", "prod", "test datname=preview"} {
		script += "\n" + amtool + " alert add alertname=BackgroundLeaderMissing deployment=" + labels
	}
	if out, code := shell(t, t.TempDir(), "set -e\n"+script); code != 0 {
		t.Fatal(out)
	}
	pgtest.Eventually(t, time.Minute, "only one page is silenced", func() (bool, string) {
		out, _ := shell(t, t.TempDir(), amtool+" alert query --silenced --output=extended")
		return slices.Equal(regexp.MustCompile(`alertname=.*"`).FindAllString(out, -1),
			[]string{`alertname="BackgroundLeaderMissing" datname="preview" deployment="prod"`}), out
	})
}
