package doctor

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// The metrics that the two servers publish about themselves.
const (
	sendErrors = "prometheus_notifications_errors_total"
	attempts   = "alertmanager_notification_requests_total"
	failures   = "alertmanager_notification_requests_failed_total"
	reloaded   = "alertmanager_config_last_reload_successful"
)

// failedLast is a query for the kinds of integration that have failed since their last success. It compares the
// failures now with those at the first moment that had the current number of successes.
const failedLast = `
	sum by (integration) (` + failures + `) > min_over_time((
		sum by (integration) (` + failures + `)
		and sum by (integration) (` + attempts + ` - ` + failures + `)
		== sum by (integration) (` + attempts + ` @ end() - ` + failures + ` @ end())
	)[10m:2s])`

type metrics model.Vector

// metrics reads the server's own metrics with these names, because often nobody scrapes them.
func (s Server) metrics(ctx context.Context, names ...string) (metrics, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	response, err := s.fetch(ctx, "/metrics")
	if err != nil {
		return nil, err
	}

	var wanted bytes.Buffer
	for line := range bytes.Lines(response.body) {
		if slices.ContainsFunc(names, func(name string) bool { return bytes.HasPrefix(line, []byte(name)) }) {
			wanted.Write(line)
		}
	}

	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(&wanted)
	if err != nil {
		return nil, err
	}
	if len(families) == 0 {
		return nil, withheldError{errors.New("the page lacks them")}
	}

	all, _ := expfmt.ExtractSamples(&expfmt.DecodeOptions{}, slices.Collect(maps.Values(families))...) // all are untyped

	return metrics(all), nil
}

// sum adds up the samples with this name and these labels.
func (m metrics) sum(name model.LabelValue, labels model.LabelSet) (sum int) {
	for _, s := range m {
		if s.Metric[model.MetricNameLabel] == name && includes(model.LabelSet(s.Metric), labels) {
			sum += int(s.Value)
		}
	}

	return sum
}

// notifications counts the attempts and failures of one kind of integration since Alertmanager started.
func (m metrics) notifications(kind string) (all, failed int) {
	labels := model.LabelSet{"integration": model.LabelValue(kind)}

	return m.sum(attempts, labels), m.sum(failures, labels)
}

func (m metrics) reloadFailed() bool {
	return slices.ContainsFunc(m, func(s *model.Sample) bool {
		return s.Metric[model.MetricNameLabel] == reloaded && s.Value == 0
	})
}
