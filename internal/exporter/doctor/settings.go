package doctor

import (
	"cmp"
	"context"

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
	Relabelings []relabeling `yaml:"alert_relabel_configs"`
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
}

// notPrometheus returns an error if the server does not show how it sends alerts. Stores such as Thanos do not.
func (f *facts) notPrometheus() error { return cmp.Or(f.sendsToErr, f.settingsErr) }
