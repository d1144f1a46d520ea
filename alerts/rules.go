package alerts

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/prometheus/common/model"
	"gopkg.in/yaml.v3"
)

// Rules returns the alert rules for these parameters as YAML. The same Params always produce the same bytes. The error
// lists all invalid parameters. Rules is safe for concurrent use.
func Rules(p Params) ([]byte, error) {
	p = p.withDefaults()
	if err := p.validate(); err != nil {
		return nil, fmt.Errorf("alerts: %w", err)
	}
	out := bytes.NewBufferString(head(p))
	enc := yaml.NewEncoder(out)
	enc.SetIndent(2)
	if err := enc.Encode(document(p)); err != nil {
		return nil, fmt.Errorf("alerts: write rules: %w", err)
	}
	if err := enc.Close(); err != nil {
		return nil, fmt.Errorf("alerts: write rules: %w", err)
	}
	return out.Bytes(), nil
}

// groupName is the name of the rule group, and of what contains it.
const groupName = "background-leader"

// document returns the rules in the format of p.
func document(p Params) any {
	if p.Format == FormatGrafana {
		return grafanaRules(p)
	}
	var rules []rule
	for _, r := range records(p) {
		rules = append(rules, r.rule(p))
	}
	rules = append(rules, objective(p))
	for _, a := range all(p) {
		rules = append(rules, a.rule(p))
	}
	body := file{Groups: []group{{groupName, model.Duration(p.EvaluationInterval), rules}}}
	if p.Format == FormatPrometheusRule {
		return resource{"monitoring.coreos.com/v1", "PrometheusRule", metadata{groupName, p.ResourceLabels}, body}
	}
	return body
}

// head returns the comment at the top of the rule file.
func head(p Params) string {
	return fmt.Sprintf(`# Alert rules for the background leader. If your intervals or labels differ, generate your own:
#   leader-exporter rules --check-interval=%s --scrape-interval=%s --scrape-timeout=%s \
#     --evaluation-interval=%s --group-wait=%s --group-by=%s%s
# CI is the check interval, S the scrape interval, T the scrape timeout, E the evaluation interval and W the group_wait
# of Alertmanager. Any recording rules come first, because the alerts use them. In PromQL, "and" and "unless" bind more
# tightly than "or".
`,
		model.Duration(p.CheckInterval), model.Duration(p.ScrapeInterval), model.Duration(p.ScrapeTimeout),
		model.Duration(p.EvaluationInterval), model.Duration(p.GroupWait), strings.Join(p.GroupBy, " --group-by="),
		optionalFlags(p))
}

// file is a Prometheus rule file.
type file struct {
	Groups []group `yaml:"groups"`
}

// resource is a PrometheusRule of the Prometheus Operator.
type resource struct {
	APIVersion string   `yaml:"apiVersion"`
	Kind       string   `yaml:"kind"`
	Metadata   metadata `yaml:"metadata"`
	Spec       file     `yaml:"spec"`
}

type metadata struct {
	Name   string            `yaml:"name"`
	Labels map[string]string `yaml:"labels"`
}

type group struct {
	Name     string         `yaml:"name"`
	Interval model.Duration `yaml:"interval"`
	Rules    []rule         `yaml:"rules"`
}

// rule is an alert or a recording rule in a rule file.
type rule struct {
	Record      string            `yaml:"record,omitempty"`
	Alert       string            `yaml:"alert,omitempty"`
	Expr        string            `yaml:"expr"`
	For         model.Duration    `yaml:"for,omitempty"`
	Labels      map[string]string `yaml:"labels,omitempty"`
	Annotations *annotations      `yaml:"annotations,omitempty"`
	comment     string
}

type annotations struct {
	Summary      string `yaml:"summary"`
	Description  string `yaml:"description"`
	RunbookURL   string `yaml:"runbook_url"`
	DashboardURL string `yaml:"dashboard_url,omitempty"`
}

// MarshalYAML implements yaml.Marshaler. It adds the comment.
func (r rule) MarshalYAML() (any, error) {
	type fields rule // without this method
	var node yaml.Node
	err := node.Encode(fields(r))
	node.HeadComment = r.comment
	return &node, err
}
