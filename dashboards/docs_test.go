package dashboards_test

import (
	"encoding/json"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
)

// The dashboards link to each other.
func TestLinksExist(t *testing.T) {
	all := boards(t)
	for i, b := range all {
		content, err := os.ReadFile(b.file)
		if err != nil {
			t.Fatal(err)
		}
		links := regexp.MustCompile(`"url": "/d/([^?"]+)`).FindAllStringSubmatch(string(content), -1)
		if len(links) == 0 || slices.ContainsFunc(links, func(link []string) bool { return link[1] != all[1-i].UID }) {
			t.Errorf("%s links to %q; want only %s", b.file, links, all[1-i].UID)
		}
	}
}

// The provisioning files define a data source that the dashboards can use, and the folder that the manual
// names.
func TestProvisioningMatchesDashboards(t *testing.T) {
	var sources struct {
		APIVersion  int `yaml:"apiVersion"`
		Datasources []struct {
			Type, UID, URL string
			JSONData       map[string]string `yaml:"jsonData"`
		}
	}
	var providers struct {
		APIVersion int `yaml:"apiVersion"`
		Providers  []struct {
			Type    string
			Options map[string]string
		}
	}
	for path, into := range map[string]any{
		"datasources/prometheus.yaml": &sources, "dashboards/leader-exporter.yaml": &providers,
	} {
		content, err := os.ReadFile("../deploy/grafana/provisioning/" + path)
		if err != nil {
			t.Fatal(err)
		}
		if err := yaml.Unmarshal(content, into); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
	}
	if sources.APIVersion != 1 || len(sources.Datasources) != 1 || sources.Datasources[0].Type != "prometheus" ||
		sources.Datasources[0].JSONData["timeInterval"] == "" {
		t.Errorf("data sources %+v", sources)
	}
	if providers.APIVersion != 1 || len(providers.Providers) != 1 || providers.Providers[0].Type != "file" {
		t.Fatalf("providers %+v", providers)
	}
	commands := manual.Block(t, "sh", "cp dashboards/*.json ")
	if path := providers.Providers[0].Options["path"]; path == "" ||
		!strings.Contains(commands, "cp dashboards/*.json "+path+"/\n") {
		t.Errorf("the provider reads %q, which the manual does not fill", path)
	}
}

// "cp dashboards/*.json" must copy only dashboards.
func TestFolderHasNoOtherJSON(t *testing.T) {
	entries, err := os.ReadDir(".")
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, entry := range entries {
		content, _ := os.ReadFile(entry.Name())
		if strings.HasSuffix(entry.Name(), ".json") && json.Valid(content) {
			found = append(found, entry.Name())
		}
	}
	slices.Sort(found)
	if !slices.Equal(found, []string{"deployment.json", "fleet.json"}) {
		t.Errorf("JSON files %q", found)
	}
}

// The plugin's rule must find its data source, in the demo too. The demo's Grafana must find the files that it mounts.
func TestGrafanaFilesFitTogether(t *testing.T) {
	const folder = "../deploy/grafana/"
	type source struct{ Name, Type, UID string }
	type content struct {
		Datasources []source
		Providers   []struct{ Options struct{ Path string } }
		Services    struct{ Grafana struct{ Volumes []string } }
	}
	read := func(path string) (text string, parsed content) {
		file, err := os.ReadFile(folder + path)
		if err := errors.Join(err, yaml.Unmarshal(file, &parsed)); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		return string(file), parsed
	}
	_, prometheus := read("provisioning/datasources/prometheus.yaml")
	_, plugin := read("plugin/datasources/leader.yaml")
	_, demo := read("demo/datasources.yaml")
	if want := slices.Concat(prometheus.Datasources, plugin.Datasources); !slices.Equal(demo.Datasources, want) {
		t.Errorf("the demo has the data sources %v; want %v", demo.Datasources, want)
	}
	rule, _ := read("plugin/alerting/leader.yaml")
	if uid := plugin.Datasources[0].UID; !strings.Contains(rule, "datasourceUid: "+uid+"\n") {
		t.Errorf("the rule does not ask the data source %s", uid)
	}
	_, provider := read("provisioning/dashboards/leader-exporter.yaml")
	_, compose := read("demo/compose.yaml")
	makefile, err := os.ReadFile("../dev/plugin.mk")
	if err != nil {
		t.Fatal(err)
	}
	provided := 0
	for _, volume := range compose.Services.Grafana.Volumes {
		from, to, _ := strings.Cut(volume, ":")
		if _, err := os.Stat(folder + "demo/" + from); err != nil && !strings.Contains(from, "/dist") { // make builds dist
			t.Error(err)
		}
		built, isBuilt := strings.CutPrefix(from, "../../../dist/")
		if isBuilt && !strings.Contains(string(makefile), "\ndist/"+built+":") {
			t.Errorf("make does not build %s", from)
		}
		if strings.HasPrefix(to, provider.Providers[0].Options.Path+"/") {
			provided++
		}
	}
	if provided != 3 {
		t.Errorf("the provider finds %d dashboards; want 3", provided)
	}
}
