package readme

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// The commands of the guide silence one alert of one deployment in a real Alertmanager, and end the silence.
func TestSilenceOfTheGuideMutesOnlyTheFalsePage(t *testing.T) {
	t.Parallel()
	url := "http://" + rig.Alertmanager(t, "{route: {receiver: nobody}, receivers: [{name: nobody}]}").Address
	command := func(text string) string {
		return replace(t, manual.Block(t, "sh", text), "http://localhost:9093", url)
	}
	amtool := "amtool --alertmanager.url=" + url
	for _, alert := range []string{"Missing deployment=prod", "Missing deployment=test", "Multiple deployment=prod"} {
		shell(t, amtool+" alert add alertname=BackgroundLeader"+alert)
	}
	awaitSilenced := func(want ...string) {
		pgtest.Eventually(t, maxWait, "the silence applies to the right alerts", func() (bool, string) {
			out := shell(t, amtool+" alert query --silenced --output=json 2>/dev/null")
			var alerts []struct{ Labels map[string]string }
			if err := json.Unmarshal([]byte(out), &alerts); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			var silenced []string
			for _, alert := range alerts {
				silenced = append(silenced, alert.Labels["alertname"]+" "+alert.Labels["deployment"])
			}
			return slices.Equal(silenced, want), out
		})
	}
	id := shell(t, command("silence add")+`echo "$silence"`)
	awaitSilenced("BackgroundLeaderMissing prod")
	shell(t, command("silence expire"), "silence="+strings.TrimSpace(id))
	awaitSilenced()
}
