package plugin_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/grafana/grafana-plugin-sdk-go/backend"
	"github.com/grafana/grafana-plugin-sdk-go/backend/grpcplugin"
	"github.com/grafana/grafana-plugin-sdk-go/data"
	"github.com/grafana/grafana-plugin-sdk-go/genproto/pluginv2"
	"gopkg.in/yaml.v3"
)

// ruleQuery returns the query of the shipped alert rule. names has pairs of a name in the file and its replacement.
// The rule pages unless each number of the answer is 1.
func ruleQuery(t *testing.T, names ...string) map[string]any {
	t.Helper()
	text, err := os.ReadFile("../../../deploy/grafana/plugin/alerting/leader.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Groups []struct {
			Rules []struct {
				Condition, For string
				NoData         string `yaml:"noDataState"`
				Error          string `yaml:"execErrState"`
				Data           []struct{ Model map[string]any }
			}
		}
	}
	if err := yaml.Unmarshal([]byte(strings.NewReplacer(names...).Replace(string(text))), &file); err != nil {
		t.Fatal(err)
	}
	rule := file.Groups[0].Rules[0]
	query, condition := rule.Data[0].Model, rule.Data[1].Model
	if condition["refId"] != rule.Condition || condition["expression"] != fmt.Sprintf("$%s < 1", query["refId"]) ||
		rule.For != "2m" || rule.NoData != "Alerting" || rule.Error != "Alerting" {
		t.Fatalf("the rule does not page after two minutes for 0, no data and an error: %+v", rule)
	}
	return query
}

// expectNumbers starts the compiled plugin. Its result waits until a query gets this answer from the exporter: the
// labels and the value of each number, or else "error" and the status.
func expectNumbers(t *testing.T, p *process) func(state string, query map[string]any, want ...string) {
	t.Helper()
	client, _ := startPlugin(t, stack.pluginBinary)["data"].(grpcplugin.DataClient)
	grafana := pluginContext(p)
	grafana.DataSourceInstanceSettings.JsonData = []byte(`{"timeout": 1}`)
	return func(state string, query map[string]any, want ...string) {
		t.Helper()
		text, err := json.Marshal(query)
		if err != nil {
			t.Fatal(err)
		}
		request := &pluginv2.QueryDataRequest{PluginContext: grafana, Queries: []*pluginv2.DataQuery{{
			RefId: "A", QueryType: fmt.Sprint(query["queryType"]), Json: text, TimeRange: backend.ToProto().TimeRange(recent()),
		}}}
		eventually(t, func() (bool, any) {
			answer, err := client.QueryData(t.Context(), request)
			if err != nil {
				t.Fatal(err)
			}
			got := numbers(t, answer.GetResponses()["A"])
			return got == strings.Join(want, "; "), state + ": " + got
		})
	}
}

func numbers(t *testing.T, answer *pluginv2.DataResponse) string {
	t.Helper()
	if answer.GetError() != "" {
		return fmt.Sprint("error ", answer.GetStatus())
	}
	frames, err := data.UnmarshalArrowFrames(answer.GetFrames())
	if err != nil || len(frames) != 1 || frames[0].Meta.Type != data.FrameTypeNumericWide {
		t.Fatalf("frames %v, %v", frames, err)
	}
	var all []string
	for _, field := range frames[0].Fields {
		value, known := field.ConcreteAt(0)
		if !known {
			value = "null"
		}
		all = append(all, fmt.Sprintf("{%v} %v", field.Labels, value))
	}
	return strings.Join(all, "; ")
}

func number(target, database, lock string, value any) string {
	return fmt.Sprintf("{datname=%s, lock=%s, target=%s} %v", database, lock, target, value)
}

func writeYAML(t *testing.T, format string, args ...any) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "file.yaml")
	if err := os.WriteFile(path, fmt.Appendf(nil, format, args...), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAlertRuleInEachState(t *testing.T) {
	t.Parallel()
	database := newDatabase(t)
	p := startExporter(t, "", "127.0.0.1:0", writeConfig(t, database, "1s"))
	expect, rule := expectNumbers(t, p), ruleQuery(t, "[demo]", "[prod-eu]", "[plexsphere]", "["+database+"]")
	leaders := func(value any) string { return number("prod-eu", database, "background-leader", value) }

	expect("empty history", rule, leaders(0))
	_, release := lead(t, database, "api/a")
	expect("healthy", rule, leaders(1))
	release()
	expect("nobody leads", rule, leaders(0))
	isSilent, release := lead(t, database, "api/b")
	expect("takeover", rule, leaders(1))
	isSilent.Store(true)
	expect("frozen leader", rule, leaders(0))
	release()
	p.await(t, "")
	acquireLock(t, database, "psql")
	p.await(t, "psql")
	expect("psql holds", rule, leaders(0))

	mustRun(t, "postgres", "DROP DATABASE "+database+" WITH (FORCE)")
	eventually(t, func() (bool, any) {
		got := p.locks(t)
		return !got.Targets[0].Up, got
	})
	expect("database down", rule, leaders("null"))
	expect("database down, no filter", map[string]any{"queryType": "stats", "stat": "leaders"}, leaders("null"))
	expect("database down, and the rule names another", ruleQuery(t, "[demo]", "[prod-eu]"), "{} null")

	expectNumbers(t, &process{url: p.url + "/wrong"})("wrong URL", rule, "error 404")
	if err := p.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	expect("exporter frozen", rule, "error 504")
	p.stop()
	expect("exporter down", rule, "error 400")

	const hash = "$2a$04$RlG6xK1Uyq39jwdwqLCil.PFbKf.lboGrghaULb0jE1j.c1MASu9a"
	p = startExporter(t, dsn("postgres"), "127.0.0.1:0",
		"--web.config.file="+writeYAML(t, "basic_auth_users: {grafana: %q}", hash))
	expectNumbers(t, p)("no password", rule, "error 401")
}

// Each set-up is healthy. Without the rule's filter, it would page for good. The test runs alone, because its exporter
// would see the locks of the others.
func TestAlertRuleIsQuietInHealthySetUps(t *testing.T) {
	preview, database := newDatabase(t), newDatabase(t)
	stop, err := startPostgres("standby", "standby.signal")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	p := startExporter(t, "", "127.0.0.1:0", "--config.file="+writeYAML(t, `targets:
- {name: demo, dsn: %[1]q, locks: [{key: 1886156915/1, databases: ["*"]}, {name: nightly, key: 7/7}]}
- {name: renamed, dsn: %[1]q, locks: [{name: billing, key: 1886156915/1}]}
- {name: standby, dsn: %[2]q}`, dsn(database), dsnOf("standby", "postgres")))
	release := acquireLock(t, preview, "preview/a")
	p.await(t, "preview/a")
	release()
	lead(t, database, "api/a")
	expect, rule := expectNumbers(t, p), ruleQuery(t, "[plexsphere]", "["+database+"]")
	leader := number("demo", database, "background-leader", 1)

	expect("filled in", rule, leader)
	without := func(filter string) map[string]any {
		query := ruleQuery(t, "[plexsphere]", "["+database+"]")
		delete(query, filter)
		return query
	}
	expect("a hot standby", without("targets"), leader, number("standby", "", "background-leader", "null"))
	expect("a lock for each run", without("locks"), leader, number("demo", database, "nightly", 0))
	expect("all databases", without("databases"), number("demo", preview, "background-leader", 0), leader)

	names := []string{"[demo]", "[renamed]", "[plexsphere]", "[" + database + "]", "[background-leader]", "[billing]"}
	expect("another name", ruleQuery(t, names...), number("renamed", database, "billing", 1))
	expect("another name, not filled in", ruleQuery(t, names[:4]...), "{} null")
}
