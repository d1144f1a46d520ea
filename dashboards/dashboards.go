// Package dashboards has two Grafana dashboards: an overview of all deployments, and the details of one deployment.
//
// The code in dev/dashboards generates them. They accept classic and native histograms.
//
// Graphs of rates have at most one point per minute, and each point is an average over at least four minutes. The
// timeline "Who leads" has no row for a replica that never led and no longer runs. Work that frequent restarts keep
// from starting or finishing shows as overdue only when the exporter or the alert BackgroundLoopOverdue says so.
//
// # Errors of the totals
//
// When the replicas report a gap or an overlap, a recorded series shows its length for about three minutes. The
// dashboards count these peaks, up to a scrape and an evaluation interval after the end. For overlaps as for gaps:
//
//   - Two within three minutes can count as one, with too low a total length, unless the exporter saw both.
//   - One is missed if the leader changes again before the next scrape.
//   - One that ended up to three minutes before the time range is not counted, but can appear as the longest.
//   - Prometheus extrapolates, so total lengths are up to 5 % too high in five minutes, and 0.4 % in an hour.
//
// The dashboards add up exporters that follow each other, and count a gap once if several watch at the same time:
//
//   - A gap can count twice if a second exporter ran beside the first for less than 7 minutes.
//   - Totals can be too low if exporters were replaced and their number changed within the time range. "Unknown time"
//     can be too low if several were replaced.
//   - The exporter publishes the length of one gap. "Longest gap" and the graph miss a gap that only it saw if the
//     leader changes again within one step, and a longer gap ended before the time range.
package dashboards

import _ "embed" // of the dashboards

var (
	//go:embed fleet.json
	fleet string
	//go:embed deployment.json
	deployment string
)

// Files returns the dashboards as JSON by file name. It never fails, and is safe for concurrent use.
func Files() (map[string][]byte, error) {
	return map[string][]byte{"fleet.json": []byte(fleet), "deployment.json": []byte(deployment)}, nil
}
