package arch_test

import (
	"slices"
	"strings"
	"testing"
)

// mayImport is the table of who may import whom: for each folder with a package, the project's folders that its code
// (not its tests) may import. A folder may be listed before it exists.
func mayImport() map[string][]string {
	return map[string][]string{
		"lockkey": nil,
		"leader": {
			"internal/guardtx", "internal/hook", "internal/metric",
			"internal/pgconnect", "internal/safesql", "internal/termctx", "lockkey",
		},
		"internal/guardtx":          {"internal/safesql"},
		"internal/hook":             nil,
		"leader/leadertest":         {"internal/termctx", "internal/testing/electioncheck", "leader", "lockkey"},
		"internal/termctx":          nil,
		"internal/catch":            nil,
		"internal/metric":           nil,
		"internal/pass":             {"internal/catch", "internal/metric"},
		"schedule":                  {"internal/pass", "internal/termctx", "leader", "loop"},
		"worker":                    {"internal/catch", "internal/metric"},
		"loop":                      {"internal/pass", "internal/termctx"},
		"lockwatch":                 {"internal/pgconnect", "internal/safesql", "lockkey"},
		"collector":                 {"lockkey", "lockwatch"},
		"internal/exporter/history": {"lockkey", "lockwatch"},
		"internal/exporter/status":  {"internal/exporter/history", "lockkey", "lockwatch"},
		"internal/exporter/web":     {"internal/exporter/history", "internal/exporter/status", "lockwatch"},
		"alerts":                    nil,
		"dashboards":                nil,
		"internal/exporter/config":  {"internal/input", "internal/safesql", "lockkey", "lockwatch"},
		"internal/exporter/console": {"internal/exporter/history", "internal/exporter/status"},
		"internal/exporter/targets": {
			"collector", "internal/exporter/config", "internal/exporter/history",
			"internal/exporter/status", "lockwatch",
		},
		"cmd/leader-exporter": {
			"alerts", "internal/cli", "internal/exporter/config", "internal/exporter/console", "internal/exporter/history",
			"internal/exporter/httpserver", "internal/exporter/status", "internal/exporter/targets", "internal/exporter/web",
			"internal/input", "lockwatch",
		},
		"history": {"internal/exporter/history", "lockwatch"},
		"api": {
			"history", "internal/exporter/history", "internal/exporter/status", "internal/exporter/web", "lockwatch",
		},
		"internal/exporter/httpserver": nil,
		"cmd/plexsphere-demo": {
			"internal/cli", "internal/demo/replica", "internal/demo/stack", "internal/grafanaapi", "internal/input",
		},
		"cmd/plexsphere-demo/replica": {"internal/demo/replica", "leader", "worker"},
		"cmd/plexsphere-demo/work":    {"internal/demo/workload", "lockkey", "lockwatch"},

		"internal/demo/replica": {"leader", "worker", "loop", "schedule", "internal/demo/workload"},
		"internal/demo/stack": {
			"alerts", "deploy/prometheus", "internal/child", "internal/demo/replica", "internal/demo/workload",
			"internal/grafanaapi", "internal/testing/freeport", "internal/testing/pgserver",
		},
		"internal/demo/workload":           nil,
		"deploy/exporters":                 nil,
		"examples/database-sql":            {"leader"},
		"examples/guarded":                 {"leader"},
		"examples/kubernetes":              {"leader"},
		"examples/pooler":                  {"leader"},
		"examples/schedule":                {"leader", "schedule", "worker"},
		"examples/loops":                   {"leader", "loop", "worker"},
		"deploy/prometheus":                nil,
		"internal/child":                   nil,
		"internal/grafanaapi":              nil,
		"internal/cli":                     {"internal/input"},
		"internal/input":                   nil,
		"cmd/leader-exporter/config":       {"internal/exporter/config", "lockwatch"},
		"internal/testing/demotest":        {"internal/testing/pgserver/pgtest", "internal/testing/syncbuf"},
		"internal/testing/faultproxy":      nil,
		"internal/testing/freeport":        nil,
		"internal/testing/pgserver":        {"internal/child", "internal/testing/freeport"},
		"internal/testing/pgserver/pgtest": {"internal/testing/pgserver"},
		"internal/testing/pgbouncer":       {"internal/child", "internal/testing/freeport", "internal/testing/pgserver"},
		"internal/testing/hacluster": {
			"internal/child", "internal/testing/faultproxy", "internal/testing/freeport", "internal/testing/pgserver",
		},
		"internal/testing/golden":  nil,
		"internal/testing/hostile": nil,
		"internal/testing/runbook": nil,
		"internal/testing/logtest": nil,
		"internal/arch":            nil,
		"internal/readme":          nil,
		"internal/proof": {
			"internal/cli", "internal/input", "internal/testing/faultproxy", "internal/testing/pgserver",
			"leader", "lockkey",
		},
		"internal/proof/replica":         {"leader", "lockkey"},
		"internal/pgconnect":             nil,
		"internal/safesql":               nil,
		"internal/testing/pgexporter":    nil,
		"internal/testing/selfsigned":    nil,
		"internal/testing/syncbuf":       nil,
		"internal/testing/testapp":       {"leader"},
		"internal/testing/electioncheck": nil,
	}
}

func TestPackagesImportOnlyWhatTheTableAllows(t *testing.T) {
	table := mayImport()
	for _, p := range goList(t, "./...") {
		folder := strings.TrimPrefix(p.ImportPath, module+"/")
		allowed, listed := table[folder]
		if !listed {
			t.Errorf("package %s is not in the table: add it with what it may import", folder)
			continue
		}
		for _, path := range p.Imports {
			imported, ours := strings.CutPrefix(path, module+"/")
			if ours && !slices.Contains(allowed, imported) {
				t.Errorf("%s imports %s; the table allows it %q", folder, imported, allowed)
			}
		}
	}
}

// leaderNeeds lists the modules whose packages may be linked into a program that uses package leader: pgx,
// client_golang, and what they need.
func leaderNeeds() []string {
	return []string{
		"github.com/jackc/pgx/v5",
		"github.com/jackc/pgpassfile",
		"github.com/jackc/pgservicefile",
		"github.com/jackc/puddle/v2",
		"golang.org/x/sync",
		"golang.org/x/text",

		"github.com/prometheus/client_golang",
		"github.com/prometheus/client_model",
		"github.com/prometheus/common",
		"github.com/prometheus/procfs",
		"github.com/beorn7/perks",
		"github.com/cespare/xxhash/v2",
		"github.com/munnerz/goautoneg",
		"github.com/pandatix/go-abnf",
		"golang.org/x/sys",
		"google.golang.org/protobuf",
	}
}

func TestLeaderLinksOnlyWhatItNeeds(t *testing.T) {
	needs := leaderNeeds()
	unwanted := []string{"testing", "net/http/pprof", "flag"}
	for _, p := range goList(t, "-deps", "./leader") {
		switch {
		case p.Standard && slices.Contains(unwanted, p.ImportPath):
			t.Errorf("package leader links %s into every program that uses it", p.ImportPath)
		case p.Standard:
		case p.Module == nil:
			t.Errorf("package leader needs %s, which is of no module", p.ImportPath)
		case p.Module.Path == module:
			if folder := strings.TrimPrefix(p.ImportPath, module+"/"); folder != "leader" &&
				!slices.Contains(mayImport()["leader"], folder) {
				t.Errorf("package leader needs %s of this module; want what the table allows", folder)
			}
		case !slices.Contains(needs, p.Module.Path):
			t.Errorf("package leader needs %s of module %s, which is not on the list", p.ImportPath, p.Module.Path)
		}
	}
}
