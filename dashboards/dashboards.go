// Package dashboards has two Grafana dashboards: an overview of all deployments, and the details of one deployment.
//
// The code in dev/dashboards generates them. They accept classic and native histograms.
//
// Graphs of rates have at most one point per minute, and each point is an average over at least four minutes. The
// timeline "Who leads" has no row for a replica that never led and no longer runs. Frequent restarts can keep work
// from starting or finishing. "Problems" lists such work only if the exporter reports it. Otherwise, it appears only
// under "Firing alerts".
//
// # Rarer readings
//
//   - Over a long time range, each point covers minutes. A deployment's lines show the worst value in that time. The
//     fleet's lines and all bars show only the last value, so a short fault may leave just its dot.
//   - A source without data has no line or bar. A dot for an overlap needs the rules and the Go library.
//   - "Replicas say" and "Database says" have room for four elections. The fleet's table shows all.
//   - "Database says" gets a second, red line if one of several databases has lost its leader.
//   - An unverified holder is green here, but amber on the status page and in the plugin.
//   - A job can be "ok" although it fails or is due. The exporter reads the jobs once a minute, and reports one as
//     overdue after 15 minutes.
//   - "All replicas have vanished" means that Prometheus scrapes none now, but did within the last six hours.
//   - "Waiting" in "Current term" is normally 0, because standbys poll for the lock instead of queuing for it.
//   - An election without a name is called "default". A replica without a pod label is shown by its address.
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
// A gap of over 45 minutes is missing unless the exporter saw it.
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
