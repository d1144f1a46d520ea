package doctor

import (
	"cmp"
	"context"
	"slices"
	"strings"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"gopkg.in/yaml.v3"
)

// settings is the part of Prometheus's configuration that the steps need.
type settings struct {
	Global struct {
		ExternalLabels model.LabelSet `yaml:"external_labels"`
	}
	Alerting struct {
		Relabelings   []relabeling `yaml:"alert_relabel_configs"`
		Alertmanagers []managerEntry
	}
	Jobs []scrapeJob `yaml:"scrape_configs"`
}

type scrapeJob struct {
	Name        string `yaml:"job_name"`
	HonorLabels bool   `yaml:"honor_labels"`
}

// managerEntry is an entry of alerting.alertmanagers.
type managerEntry struct {
	Relabelings []relabeling                 `yaml:"alert_relabel_configs"`
	Static      []struct{ Targets []string } `yaml:"static_configs"`
	Others      map[string]any               `yaml:",inline"`
}

func (f *facts) readSettings(ctx context.Context) {
	api := v1.NewAPI(f.Prometheus)

	config, err := api.Config(ctx)
	if err == nil {
		err = yaml.Unmarshal([]byte(config.YAML), &f.settings)
	}
	f.settingsErr = err

	managers, err := api.AlertManagers(ctx)
	f.sendsTo = managers.Active
	f.sendsToErr = err

	// Prometheus lists its entries in a random order.
	slices.SortStableFunc(f.sendsTo, func(a, b v1.AlertManager) int {
		return f.settings.entryOf(a) - f.settings.entryOf(b)
	})

	f.runtime, f.runtimeErr = api.Runtimeinfo(ctx)
}

// notPrometheus returns an error if the server does not show how it sends alerts. Stores such as Thanos do not.
func (f *facts) notPrometheus() error { return cmp.Or(f.sendsToErr, f.settingsErr) }

func (s settings) jobsThatHonorLabels() map[string]bool {
	names := map[string]bool{}
	for _, job := range filter(s.Jobs, func(job scrapeJob) bool { return job.HonorLabels }) {
		names[job.Name] = true
	}

	return names
}

// entryOf returns the index of the entry that lists an Alertmanager, or else of the first one with service discovery.
func (s settings) entryOf(manager v1.AlertManager) int {
	isListed := func(target string) bool { // Prometheus may add the port
		return strings.Contains(manager.URL, "//"+target+"/") || strings.Contains(manager.URL, "//"+target+":")
	}

	for i, entry := range s.Alerting.Alertmanagers {
		for _, static := range entry.Static {
			if slices.ContainsFunc(static.Targets, isListed) {
				return i
			}
		}
	}

	return slices.IndexFunc(s.Alerting.Alertmanagers, func(entry managerEntry) bool { return len(entry.Static) == 0 })
}

// sendsWith reports whether any entry of alerting.alertmanagers has one of these keys.
func (s settings) sendsWith(keys ...string) bool {
	return slices.ContainsFunc(s.Alerting.Alertmanagers, func(entry managerEntry) bool {
		return slices.ContainsFunc(keys, func(key string) bool { return entry.Others[key] != nil })
	})
}
