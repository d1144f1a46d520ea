// Package dashboards has two Grafana dashboards: an overview of all deployments, and the details of one deployment.
//
// The code in dev/dashboards generates them. They accept classic and native histograms.
// docs/dashboards.md explains how to read them.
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
