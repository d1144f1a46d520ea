package alerts

import (
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// grafanaStep is the interval of Grafana's scheduler. An evaluation interval must be a multiple of it.
const grafanaStep = 10 * time.Second

// grafanaFile is a provisioning file for Grafana's own alerting.
type grafanaFile struct {
	APIVersion int            `yaml:"apiVersion"`
	Groups     []grafanaGroup `yaml:"groups"`
}

type grafanaGroup struct {
	OrgID    int            `yaml:"orgId"`
	Name     string         `yaml:"name"`
	Folder   string         `yaml:"folder"`
	Interval model.Duration `yaml:"interval"`
	Rules    []grafanaRule  `yaml:"rules"`
}

type grafanaRule struct {
	UID          string            `yaml:"uid"`
	Title        string            `yaml:"title"`
	Condition    string            `yaml:"condition"`
	Data         []grafanaQuery    `yaml:"data"`
	NoDataState  string            `yaml:"noDataState"`
	ExecErrState string            `yaml:"execErrState"`
	For          model.Duration    `yaml:"for"`
	Labels       map[string]string `yaml:"labels"`
	Annotations  annotations       `yaml:"annotations"`
}

type grafanaQuery struct {
	RefID         string         `yaml:"refId"`
	DatasourceUID string         `yaml:"datasourceUid"`
	TimeRange     map[string]int `yaml:"relativeTimeRange"`
	Model         map[string]any `yaml:"model"`
}

// grafanaRules returns the alerts as a provisioning file. An alert fires for each result of its query, like in
// Prometheus, even if the value is 0.
func grafanaRules(p Params) grafanaFile {
	const query, condition, expression = "A", "B", "__expr__"
	group := grafanaGroup{1, groupName, groupName, model.Duration(p.EvaluationInterval), nil}
	for _, a := range all(p) {
		r := a.rule(p)
		group.Rules = append(group.Rules, grafanaRule{
			UID: r.Alert, Title: r.Alert, Condition: condition, NoDataState: "OK", ExecErrState: "Error",
			For: r.For, Labels: r.Labels,
			Annotations: annotations{
				grafanaText(r.Annotations.Summary), grafanaText(r.Annotations.Description), r.Annotations.RunbookURL,
			},
			Data: []grafanaQuery{
				{query, p.DataSourceUID, map[string]int{"from": 600, "to": 0}, map[string]any{
					"refId": query, "expr": r.Expr, "instant": true, "range": false,
				}},
				{condition, expression, map[string]int{"from": 0, "to": 0}, map[string]any{
					"refId": condition, "type": "math", "expression": "is_number($" + query + ")",
				}},
			},
		})
	}
	return grafanaFile{1, []grafanaGroup{group}}
}

// grafanaText translates a template. Grafana replaces environment variables in most fields of a provisioning file, but
// neither in annotations nor in queries. So their dollar signs stay as they are.
func grafanaText(template string) string {
	return strings.ReplaceAll(template, "$value", "$values.A.Value")
}
