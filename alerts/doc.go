// Package alerts generates Prometheus alert rules for the background leader.
//
// A healthy handover takes some time, and Prometheus notices it later still. An alert must wait longer than that. So
// each alert has a formula for its `for`, which depends on the check interval, the scrape interval, the scrape timeout
// and the evaluation interval.
//
// Each alert and each recording rule is one value. "make golden" updates everything that repeats their data: the rules
// in this folder and in deploy, and the table in docs/alerts.md.
//
// # One fault, one alert
//
// BackgroundLeaderMissing fires whenever no replica is known to lead, whatever the reason, and lasts until a leader
// survives. Its text names the reason. Alerts about the exporter and the holder are silent meanwhile. A gap or an
// overlap gets a warning when it has ended without a page. So Alertmanager needs no inhibit rules.
//
// Most rules look at the samples of the last 2 S + T. A single failed scrape does not resolve an alert.
//
// # Labels
//
// The metrics of the replicas and of the exporter must have the labels in Params.GroupBy, which identify the
// deployment. The rules join both by these labels. Every alert has them too, so Alertmanager can group by them.
//
// A deployment can have several elections. The label election has their names, both on the replicas' metrics and on the
// exporter's. It is absent for the default election.
//
// # Limits
//
//   - The rules count the replicas that claim to lead, but do not compare them with the lock holder. They miss a single
//     replica that claims to lead while another one holds the lock.
//   - No metric says how often a loop should run. The rules miss a loop that never runs although its worker is up.
//   - The rules forget a deployment six hours after the last scrape of its replicas and exporter.
package alerts
