// Package dashboards has two Grafana dashboards: an overview of all deployments, and the details of one deployment.
//
// The code in dev/dashboards generates them. They accept classic and native histograms.
//
// Graphs of rates have at most one point per minute, and each point is an average over at least four minutes. The
// timeline "Who leads" has no row for a replica that never led and no longer runs. Frequent restarts can keep work
// from starting or finishing. "Problems" lists such work only if the exporter reports it. Otherwise, it appears only
// under "Firing alerts".
//
// # Errors of the totals
//
// When the replicas report a gap or an overlap, a recorded series shows its length for about three minutes. The
// dashboards count these peaks, up to a scrape and an evaluation interval after the end. For overlaps as for gaps:
//
//   - Two within three minutes can count as one, unless the exporter saw both.
//   - One is missed if the leader changes again before the next scrape.
//   - One that ended up to three minutes before the time range is counted.
//
// Of several witnesses, the one with the most gaps counts. So without the rules, the gaps of exporters that follow each
// other under different labels do not add up.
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
