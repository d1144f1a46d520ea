package plugin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/grafana/grafana-plugin-sdk-go/data"

	"github.com/plexsphere/leader-exporter/grafana-plugin/pkg/exporter"
)

func isUnverified(lock exporter.Lock) bool { return lock.Unverified != "" }

// unverifiedHolders returns a text for each grant or setting that the exporter lacks to verify a holder.
func unverifiedHolders(locks []exporter.Lock) (texts []string) {
	counts := make(map[string]int)
	for _, lock := range locks {
		if isUnverified(lock) {
			counts[lock.Unverified]++
		}
	}
	repairs := map[string]string{
		"pg_read_all_stats":    "Grant pg_read_all_stats or pg_monitor to the exporter's role",
		"pg_stat_get_activity": "Grant EXECUTE on pg_stat_get_activity to the exporter's role",
		"track_activities":     "Turn on track_activities for their sessions",
	}
	for _, missing := range slices.Sorted(maps.Keys(counts)) {
		repair := cmp.Or(repairs[missing], "The exporter lacks "+missing)
		texts = append(texts, fmt.Sprintf("Unverified holders: %d. %s.", counts[missing], repair))
	}
	return texts
}

// warnOfUnverified adds these texts to the frame as warnings.
func warnOfUnverified(frame *data.Frame, locks []exporter.Lock) *data.Frame {
	for _, text := range unverifiedHolders(locks) {
		frame.AppendNotices(data.Notice{Severity: data.NoticeSeverityWarning, Text: text})
	}
	return frame
}
