package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/deploy/prometheus"
)

const (
	// scrapeInterval is Prometheus's scrape interval and rule evaluation interval.
	scrapeInterval = time.Second
	// groupWait is the time between an alert and its notification.
	groupWait = time.Second
	// groupInterval is the time between two notifications about the same deployment.
	groupInterval = 2 * time.Second
)

// monitor is a Prometheus and an Alertmanager that watch the deployments, and a receiver for the alerts.
type monitor struct {
	*processes
	prometheus, alertmanager string // addresses
	receiver                 *alertReceiver
	interval                 time.Duration // of scrapes and evaluations
}

// startMonitor starts Prometheus, Alertmanager and the receiver. Close the result even if there is an error.
func startMonitor(folder string, cfg Config, deployments ...*deployment) (*monitor, error) {
	m := &monitor{processes: newProcesses(folder), interval: cfg.scrapeEvery()}
	var err error
	if m.prometheus, err = cfg.address(prometheusPort); err != nil {
		return m, err
	}
	if m.alertmanager, err = cfg.address(alertmanagerPort); err != nil {
		return m, err
	}
	if m.receiver, err = startAlertReceiver(); err != nil {
		return m, err
	}
	return m, errors.Join(m.startAlertmanager(cfg), m.startPrometheus(cfg, deployments...))
}

// startAlertmanager starts or restarts Alertmanager with the example configuration. It shortens the intervals and
// replaces the receivers.
func (m *monitor) startAlertmanager(cfg Config) error {
	var example struct {
		Route     map[string]any `yaml:"route"`
		Receivers []struct {
			Name     string           `yaml:"name"`
			Webhooks []map[string]any `yaml:"webhook_configs"`
		} `yaml:"receivers"`
	}
	if err := yaml.Unmarshal([]byte(alerts.AlertmanagerExample()), &example); err != nil {
		return err
	}
	example.Route["group_wait"], example.Route["group_interval"] = groupWait.String(), groupInterval.String()
	for _, r := range example.Receivers {
		for _, webhook := range r.Webhooks {
			webhook["url"] = m.receiver.url()
		}
	}
	content, err := yaml.Marshal(example)
	if err != nil {
		return err
	}
	const config = "alertmanager.yml"
	return errors.Join(m.write(config, content), m.launch("alertmanager", cfg.Alertmanager, nil,
		"--config.file="+m.path(config), "--storage.path="+m.path("alertmanager"),
		"--web.listen-address="+m.alertmanager, "--cluster.listen-address="))
}

// Rules returns the alert rules for the demo's intervals.
func (c Config) Rules() ([]byte, error) {
	return alerts.Rules(alerts.Params{
		CheckInterval: c.CheckInterval, ScrapeInterval: c.scrapeEvery(), EvaluationInterval: c.scrapeEvery(),
		GroupWait: groupWait, EpisodeThreshold: c.episodeThreshold,
	})
}

func (c Config) scrapeEvery() time.Duration { return cmp.Or(c.scrapeInterval, scrapeInterval) }

// startPrometheus starts or restarts Prometheus.
func (m *monitor) startPrometheus(cfg Config, deployments ...*deployment) error {
	rules, err := cfg.Rules()
	if err != nil {
		return err
	}
	// While Prometheus loads its configuration, it loses alerts. By default, it sends them again after a minute.
	const resend = "--rules.alert.resend-delay=5s"
	return errors.Join(m.write(prometheus.RuleFile, rules), m.configurePrometheus(deployments),
		m.launch("prometheus", cfg.Prometheus, nil, "--config.file="+m.path(prometheusConfig), resend,
			"--storage.tsdb.path="+m.path("prometheus"), "--web.listen-address="+m.prometheus))
}

const prometheusConfig = "prometheus.yml"

// configurePrometheus writes the configuration. Prometheus loads it when it starts, and after SIGHUP.
func (m *monitor) configurePrometheus(deployments []*deployment) error {
	setup := prometheus.Setup{
		ScrapeInterval: m.interval, EvaluationInterval: m.interval, Alertmanagers: []string{m.alertmanager},
	}
	for _, d := range deployments {
		watched := prometheus.Deployment{Name: d.name, Exporters: []string{d.exporter}}
		for _, r := range d.replicas {
			watched.Replicas, watched.Pods = append(watched.Replicas, r.address), append(watched.Pods, r.name)
		}
		setup.Deployments = append(setup.Deployments, watched)
	}
	content, err := prometheus.Config(setup)
	if err != nil {
		return err
	}
	return m.write(prometheusConfig, content)
}

// query returns the JSON response of Prometheus, and whether it contains a sample.
func (m *monitor) query(ctx context.Context, promql string) (answer string, found bool, err error) {
	answer, err = fetch(ctx, m.prometheus, "/api/v1/query?query="+url.QueryEscape(promql))
	return answer, strings.Contains(answer, `"result":[{`), err
}

// scrapes reports whether Prometheus has scraped all targets of the deployment.
func (m *monitor) scrapes(ctx context.Context, d *deployment) bool {
	_, found, _ := m.query(ctx, fmt.Sprintf(`sum(up{deployment=%q}) == %d`, d.name, len(d.replicas)+1))
	return found
}

// close stops all processes and the receiver.
func (m *monitor) close() error {
	err := m.stop()
	if m.receiver != nil {
		m.receiver.close()
	}
	return err
}
