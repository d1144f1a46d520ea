// Package metric keeps metrics and labels from colliding in one registry.
package metric

import (
	"errors"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"
)

// Share registers *metric, or replaces it by the one that reg already has. A nil reg registers nothing.
func Share[M prometheus.Collector](reg prometheus.Registerer, metric *M) error {
	if reg == nil {
		return nil
	}
	err := reg.Register(*metric)
	var taken prometheus.AlreadyRegisteredError
	if !errors.As(err, &taken) {
		return err
	}
	existing, ok := taken.ExistingCollector.(M)
	if !ok {
		return fmt.Errorf("the registry has a %T with the name of a %T", taken.ExistingCollector, *metric)
	}
	*metric = existing
	return nil
}
