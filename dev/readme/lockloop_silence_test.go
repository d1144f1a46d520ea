package readme

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// The commands of the guide silence one alert of one deployment in a real Alertmanager, and end the silence.
func TestSilenceOfTheGuideMutesOnlyTheFalsePage(t *testing.T) {
	t.Parallel()
	url := startAlertmanager(t)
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

// startAlertmanager returns the URL of an Alertmanager that notifies nobody.
func startAlertmanager(t *testing.T) string {
	t.Helper()
	program := "alertmanager"
	if _, err := exec.LookPath(program); err != nil {
		program = "prometheus-alertmanager" // its name in Debian
	}
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	folder, config := t.TempDir(), "{route: {receiver: nobody}, receivers: [{name: nobody}]}"
	if err := os.WriteFile(filepath.Join(folder, "config.yml"), []byte(config), 0o644); err != nil {
		t.Fatal(err)
	}
	server := startTerminal(t, folder, os.Environ(), "exec "+program+
		" --config.file=config.yml --storage.path=. --cluster.listen-address= --web.listen-address="+address)
	server.await(t, "Listening on")
	return "http://" + address
}
