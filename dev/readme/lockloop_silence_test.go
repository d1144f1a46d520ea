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

// The commands of the guide silence one alert of one deployment in a real Alertmanager, and end only their silences.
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
	add, expire := command("silence add"), command("silence expire")

	shell(t, add)
	awaitSilenced("BackgroundLeaderMissing prod")
	shell(t, expire)
	awaitSilenced()
	shell(t, expire) // The silence can run out during a slow rollout.

	// Another team moves too, and somebody else has silenced the same page.
	others := strings.Fields(shell(t, replace(t, add, "deployment=prod", "deployment=prod-eu")+"\n"+
		amtool+" silence add --author=other --comment=other alertname=BackgroundLeaderMissing deployment=prod"))
	rollBack := replace(t, add, "--duration=1h", "--duration=7h")
	shell(t, strings.Join([]string{add, rollBack, add, expire}, "\n"))

	left := strings.Fields(shell(t, amtool+" silence query --quiet"))
	if !slices.Equal(slices.Sorted(slices.Values(left)), slices.Sorted(slices.Values(others))) || len(others) != 2 {
		t.Errorf("after a rollback and a second move, the silences are %q, want only %q", left, others)
	}
}
