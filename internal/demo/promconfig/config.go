// Package promconfig generates a Prometheus configuration that scrapes replicas and exporters and evaluates the alert
// rules.
//
// deploy/prometheus/prometheus.yml is generated from an example. The demo generates one for its own processes.
package promconfig

import (
	"bytes"
	_ "embed" // of the template
	"fmt"
	"strconv"
	"strings"
	"text/template"
	"time"

	"github.com/prometheus/common/model"
)

// RuleFile is the name of the rule file in the folder of the configuration.
const RuleFile = "background-leader.rules.yaml"

// Setup describes an installation.
type Setup struct {
	ScrapeInterval, EvaluationInterval time.Duration
	Alertmanagers                      []string // addresses
	Deployments                        []Deployment
}

// Deployment is a group of replicas that elect one leader, and the exporters that watch their lock.
type Deployment struct {
	Name                string   // value of the label deployment: letters, digits and dashes
	Replicas, Exporters []string // addresses
	Pods                []string // optional: values of the label pod, in the order of Replicas
}

//go:embed prometheus.yml.tmpl
var configTemplate string

// Config returns the configuration as YAML. It is safe for concurrent use.
func Config(s Setup) ([]byte, error) {
	t, err := template.New("prometheus.yml").Funcs(template.FuncMap{
		"duration": duration, "list": list,
	}).Parse(configTemplate)
	if err != nil {
		return nil, fmt.Errorf("promconfig: %w", err)
	}
	var out bytes.Buffer
	if err := t.Execute(&out, struct {
		Setup
		RuleFile string
	}{s, RuleFile}); err != nil {
		return nil, fmt.Errorf("promconfig: %w", err)
	}
	return out.Bytes(), nil
}

func duration(d time.Duration) string { return model.Duration(d).String() }

// list returns the addresses as the elements of a YAML list.
func list(addresses []string) string {
	quoted := make([]string, len(addresses))
	for i, address := range addresses {
		quoted[i] = strconv.Quote(address)
	}
	return strings.Join(quoted, ", ")
}
