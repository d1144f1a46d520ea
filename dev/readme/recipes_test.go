package readme

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
)

// Without a variable of the lock, the container would watch the default key, and page for a healthy service.
func TestContainerGetsEachVariableOfTheUsualSteps(t *testing.T) {
	_, page := manual.Page(t, "### 4. Name your lock")
	steps, _, _ := strings.Cut(page, "### 5. Start it")
	words := strings.Fields(manual.Block(t, "sh", "docker run --read-only"))

	variables := regexp.MustCompile(`(LEADER_EXPORTER_\w+)=`).FindAllStringSubmatch(steps, -1)
	if len(variables) < 4 {
		t.Fatalf("the steps set only %q", variables)
	}
	for _, variable := range variables {
		if i := slices.Index(words, variable[1]); i < 1 || words[i-1] != "--env" {
			t.Errorf("docker run does not pass %s", variable[1])
		}
	}
}

func TestDirectURLBesideAPoolerHasTheUsualParameters(t *testing.T) {
	valueOf := func(name, text string) string { return shell(t, manual.Block(t, "sh", text)+"echo $"+name) }
	_, usual, _ := strings.Cut(strings.TrimSpace(valueOf("DATABASE_URL", "pool_max_conns=4")), "?")
	direct := valueOf("DIRECT_URL", "export DIRECT_URL")

	for parameter := range strings.SplitSeq(usual, "&") {
		if parameter == "" || !strings.HasPrefix(parameter, "pool_max_conns") && !strings.Contains(direct, parameter) {
			t.Errorf("%s lacks %q", direct, parameter)
		}
	}
}

// People deploy the tutorial's program as it is, and Prometheus then runs on another machine.
func TestTutorialServesItsGaugeOnEachAddressByDefault(t *testing.T) {
	if program := manual.Block(t, "go", `os.Getenv("ADDRESS")`); !strings.Contains(program, `"ADDRESS"), ":8081")`) {
		t.Errorf("the default address has a host:\n%s", program)
	}
}
