package alerts_test

import (
	"strings"
	"testing"
	"text/template"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/alerts"
)

type provisionedGroup struct {
	Name, Folder string
	Rules        []struct {
		UID, Title  string
		OnError     string `yaml:"execErrState"`
		Annotations map[string]string
		Data        []struct{ Model struct{ Expr string } }
	}
}

func provisioned(t *testing.T, p alerts.Params) provisionedGroup {
	t.Helper()
	p.Format, p.DataSourceUID = alerts.FormatGrafana, "prom"
	var file struct{ Groups []provisionedGroup }
	if err := yaml.Unmarshal([]byte(mustRules(t, p)), &file); err != nil {
		t.Fatal(err)
	}
	all := file.Groups[0]
	for _, group := range file.Groups[1:] {
		if group.Folder != all.Folder || !strings.HasPrefix(group.Name, all.Name+"-") {
			t.Errorf("the group %s in the folder %s does not belong to %s", group.Name, group.Folder, all.Name)
		}
		all.Rules = append(all.Rules, group.Rules...)
	}
	return all
}

func TestGrafanaSetsDoNotReplaceEachOther(t *testing.T) {
	taken := map[string]bool{}
	for _, name := range []string{"", "production-eu-west-1", "production-eu-west-2"} {
		group := provisioned(t, alerts.Params{GrafanaName: name})
		keys := []string{"group " + group.Name, "folder " + group.Folder}
		for _, rule := range group.Rules {
			keys = append(keys, rule.UID)
			if len(rule.UID) > 40 || name == "" && rule.UID != rule.Title {
				t.Errorf("set %q: the UID %s is too long, or not the name of the alert", name, rule.UID)
			}
		}
		for _, key := range keys {
			if taken[key] {
				t.Errorf("set %q uses %s again", name, key)
			}
			taken[key] = true
		}
	}
}

func TestGrafanaLinkOpensTheDeployment(t *testing.T) {
	for label, want := range map[string]string{
		"deployment": "deployment?var-datasource=prom&var-lock=a%26b&var-deployment=eu%2Fprod%2B1",
		"cluster":    "fleet?var-datasource=prom&var-lock=a%26b",
	} {
		rule := provisioned(t, alerts.Params{GrafanaURL: "https://g/x/", Lock: "a&b", GroupBy: []string{label}}).Rules[0]
		link := template.Must(template.New("").Parse("{{ $labels := . }}" + rule.Annotations["dashboard_url"]))
		var got strings.Builder
		err := link.Execute(&got, map[string]string{label: "eu/prod+1"})
		if want = "https://g/x/d/plexsphere-leader-" + want; err != nil || got.String() != want {
			t.Errorf("link %s, error %v; want %s", &got, err, want)
		}
	}
}

// The link goes into every notification.
func TestGrafanaURLWithCredentialsIsRefused(t *testing.T) {
	for _, address := range []string{
		"https://admin:secret@g", "https://secret@g/x", "https://admin:secret@g?orgId=1", "admin:secret@g",
		"https://admin:secret/#@g",
	} {
		_, err := alerts.Rules(alerts.Params{GrafanaURL: address})
		if err == nil || !strings.Contains(err.Error(), "GrafanaURL: ") || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: error %v; want one without the secret", address, err)
		}
	}
}
