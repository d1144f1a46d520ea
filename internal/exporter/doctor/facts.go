package doctor

import (
	"context"
	"errors"
	"fmt"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"gopkg.in/yaml.v3"
)

const (
	gauge = "plexsphere_background_leader"
	past  = "[10m]" // how far the queries look back
)

// facts is all that the user and the servers have said. The steps do not change it.
type facts struct {
	Config
	now time.Time // by the clock of Prometheus

	// See readSeries for their queries.
	filtered, longTried, pushed, unsent, planned []series
	gauges, pastGauges                           []series
	exporters, pastExporters, standbys           []series
	locks, watched, holders, shared, newTerms    []series

	// Not every server shows the rest, so each part has an error that says why it is unknown.
	targets    []v1.ActiveTarget
	serving    []v1.MetricMetadata // the targets that serve the gauge
	targetsErr error

	rules       []rule
	otherAlerts []string // the expressions of all other alerts
	rulesErr    error

	settings    settings
	sendsTo     []v1.AlertManager
	settingsErr error

	routing    routing
	routingErr error
}

// settings is the part of Prometheus's configuration that the steps need.
type settings struct {
	Global struct {
		ExternalLabels model.LabelSet `yaml:"external_labels"`
	}
	Alerting struct {
		Relabelings   []relabeling `yaml:"alert_relabel_configs"`
		Alertmanagers []struct {
			Relabelings []relabeling `yaml:"alert_relabel_configs"`
		}
	}
	Jobs []scrapeJob `yaml:"scrape_configs"`
}

type scrapeJob struct {
	Name        string `yaml:"job_name"`
	HonorLabels bool   `yaml:"honor_labels"`
}

// gather asks the servers. It fails only for a server that the user has named.
func gather(ctx context.Context, cfg Config) (*facts, error) {
	f := &facts{Config: cfg}
	if err := f.readPrometheus(ctx, v1.NewAPI(cfg.Prometheus)); err != nil {
		return nil, fmt.Errorf("cannot ask Prometheus at %s: %.300s", cfg.Prometheus, err.Error())
	}

	f.routingErr = f.readAlertmanager(ctx)
	if f.routingErr != nil && cfg.Alertmanager.Address != nil {
		return nil, f.routingErr
	}

	return f, ctx.Err()
}

func (f *facts) readPrometheus(ctx context.Context, api v1.API) error {
	if err := f.readSeries(ctx, api); err != nil {
		return err
	}

	for _, part := range []struct {
		read func(context.Context, v1.API) error
		err  *error
	}{{f.readTargets, &f.targetsErr}, {f.readSettings, &f.settingsErr}, {f.readRules, &f.rulesErr}} {
		*part.err = part.read(ctx, api)
		if errors.Is(*part.err, errTimeout) {
			return errTimeout
		}
	}

	return nil
}

// readSeries evaluates all queries for the same moment.
func (f *facts) readSeries(ctx context.Context, api v1.API) error {
	clock, err := query(ctx, api, "vector(1)", time.Time{})
	if err != nil {
		return err
	}
	if len(clock) != 1 {
		return errForeign
	}
	f.now = clock[0].lastSeen()

	for _, q := range []struct {
		result     *[]series
		expression string
	}{
		{&f.filtered, "scrape_samples_scraped > scrape_samples_post_metric_relabeling unless on (job, instance) " + gauge},
		{&f.longTried, "up == 0 and count_over_time(up" + past + ") > 3"},
		{&f.pushed, gauge + " and on (job, instance) push_time_seconds"},
		{&f.planned, "max_over_time(background_leader_planned_downtime[2m]) == 1"},
		{&f.gauges, gauge},
		{&f.pastGauges, gauge + past},
		{&f.exporters, "leader_lock_up"},
		{&f.pastExporters, "leader_lock_up" + past},
		{&f.standbys, "leader_lock_database_in_recovery == 1"},
		{&f.locks, "leader_lock_held"},          // absent while the lock's state is unknown
		{&f.watched, "leader_lock_terms_total"}, // other SQL exporters lack it
		{&f.holders, "leader_lock_holder_info"},
		{&f.shared, "leader_lock_holders > 0 and leader_lock_held == 0"},
		{&f.newTerms, "ceil(increase(leader_lock_terms_total" + past + "))"},
		{&f.unsent, "increase(prometheus_notifications_errors_total[3m]) > 0"},
	} {
		*q.result, err = query(ctx, api, q.expression, f.now)
		if err != nil {
			return err
		}
	}

	return nil
}

func (f *facts) readTargets(ctx context.Context, api v1.API) error {
	targets, err := api.Targets(ctx)
	if err != nil {
		return err
	}

	f.targets = targets.Active
	f.serving, err = api.TargetsMetadata(ctx, "", gauge, "")

	return err
}

func (f *facts) readSettings(ctx context.Context, api v1.API) error {
	managers, err := api.AlertManagers(ctx)
	if err != nil {
		return err
	}
	f.sendsTo = managers.Active

	config, err := api.Config(ctx)
	if err != nil {
		return err
	}

	return yaml.Unmarshal([]byte(config.YAML), &f.settings)
}

func (f *facts) readRules(ctx context.Context, api v1.API) error {
	result, err := api.Rules(ctx, nil)
	if err != nil {
		return err
	}

	for _, group := range result.Groups {
		for _, loaded := range group.Rules {
			alert, _ := loaded.(v1.AlertingRule)
			if alert.Name == missing || alert.Name == multiple || alert.Name == phantom {
				f.rules = append(f.rules, readRule(alert))
			} else {
				f.otherAlerts = append(f.otherAlerts, alert.Query)
			}
		}
	}

	if len(f.rules) == 0 {
		return f.settingsErr // only a real Prometheus proves with an empty list that no rules run
	}

	return nil
}
