package readme

import (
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
	awaitSilenced := func(want int) (silenced string) {
		pgtest.Eventually(t, maxWait, "the silence applies to the right alerts", func() (bool, string) {
			silenced = shell(t, amtool+" alert query --silenced --output=extended")
			return strings.Count(silenced, "alertname=") == want, silenced
		})
		return silenced
	}
	id := shell(t, command("silence add")+`echo "$silence"`)
	if silenced := awaitSilenced(1); !strings.Contains(silenced, `alertname="BackgroundLeaderMissing" deployment="prod"`) {
		t.Errorf("silenced:\n%s", silenced)
	}
	shell(t, command("silence expire"), "silence="+strings.TrimSpace(id))
	awaitSilenced(0)
}
