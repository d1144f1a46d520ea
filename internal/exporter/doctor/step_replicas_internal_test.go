package doctor

import (
	"slices"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
)

func replicaRows() []row { return slices.Concat(countRows(), targetRows(), gaugeRows()) }

func countRows() []row {
	const silenceOld = ".*Before you change their labels, silence the old ones"

	return slices.Concat([]row{
		{"all replicas", "yes yes 0", "ok replicas 2 replicas", expectsTwo},
		{
			"too few replicas", "yes no 1",
			"2 of 3 replicas .api-1, api-2.*plexsphere_background_leader, also from a standby" + silenceOld,
			func(s *setup) { s.Replicas = 3 },
		},
		{"one gauge", "yes ? 0", "Only api-1 publishes", func(s *setup) { s.gauges = s.gauges[:1] }},
		{"one gauge in two jobs", "yes ? 0", "Only api-1 publishes", func(s *setup) {
			s.gauges = s.gauges[:1]
			s.replica(api1+`job="again"`, 1, 1)
		}},
		{"one replica", "yes yes 0", "ok replicas 1 replica ", func(s *setup) {
			s.Replicas = 1
			s.gauges = s.gauges[:1]
		}},
		{"replicas have stopped", "yes ? 0", "No replica publishes", func(s *setup) { s.gauges = nil }},
		{"only the exporter", "yes no 0", "note replicas .*cannot see two leaders" + silenceOld, onlyExporter},
	}, from(expectsTwo, []row{
		{"restarting replica", "yes ? 0", "may be restarting.*senders", func(s *setup) { s.gauges = s.gauges[:1] }},
		{"one missed scrape", "yes yes 0", "", func(s *setup) { age(s.pastGauges[1].samples, 110*time.Second) }},
		{"overdue series", "yes ? 0", "1 of 2", func(s *setup) { age(s.pastGauges[1].samples, 130*time.Second) }},
		{"ended series", "yes no 1", "1 of 2", func(s *setup) { age(s.pastGauges[1].samples, 250*time.Second) }},
	}))
}

func targetRows() []row {
	const other = prod + `job="cache" instance="cache-1"`

	return slices.Concat([]row{
		{"replica stays down", "yes no 1", `cannot scrape api-3 \(job api\): EOF`, func(s *setup) { s.staysDown(api3) }},
		{"replica starts", "yes ? 0", "just starting", func(s *setup) { s.target(api3, v1.HealthBad) }},
		{"replica has just stopped", "yes ? 0", "just starting", func(s *setup) { s.staysDown(api2) }},
		{"replica is down as planned", "no no 0", "note replicas .*api-3", func(s *setup) {
			s.planned = s.series(prod, 1)
			s.staysDown(api3)
		}},
		{"replica of a silenced deployment", "no no 1", "fail replicas .*api-3", func(s *setup) {
			s.silence("active", prod)
			s.staysDown(api3)
		}},
		{"silenced replicas are gone, but their lock is watched", "no no 1", "fail replicas .*0 of 2", func(s *setup) {
			s.Replicas = 2
			s.gauges = nil
			age(s.pastGauges[0].samples, 5*time.Minute)
			s.silence("active", prod)
		}},
		{"replica is down in the exporter's job", "yes no 1", "cannot scrape api-3", func(s *setup) {
			s.pastExporters[0].labels["job"] = "api"
			s.exporters[0].labels["job"] = "api"
			s.staysDown(api3)
		}},
		{"new target", "yes yes 0", "", func(s *setup) { s.target(api3, v1.HealthUnknown) }},
		{"other job is down", "yes ? 0", "cache-1.*Pass --replicas", func(s *setup) { s.staysDown(other) }},
		{"other deployment is down", "yes yes 0", "", func(s *setup) { s.staysDown(api3 + `deployment="test"`) }},
		{"unknown targets", "yes ? 0", "not checked replicas .*refused", func(s *setup) { s.targetsErr = errRefused }},
		{"down before a restart", "yes ? 0", "api-3", func(s *setup) { s.staysDown(api3).Health = v1.HealthUnknown }},
		{"down without a list", "yes no 1", "fail replicas .*api-3.*up is 0", func(s *setup) {
			s.staysDown(api3)
			s.targets = nil
			s.targetsErr = errRefused
		}},
		{"removed target", "yes yes 0", "", func(s *setup) { s.longTried = s.series(api3, 0) }},
		{"error with a response", "yes no 1", `401\. Start`, func(s *setup) {
			s.staysDown(api3).LastError = `scraping "http://api-3/?token=s3cret": 401; response body: "s3cret is wrong"`
		}},
		{"no metadata", "yes yes 0", "", func(s *setup) { s.servingErr = errRefused }},
		{"filtered job without metadata", "yes ? 0", "strict drops some", func(s *setup) {
			s.drops()
			s.servingErr = errRefused
		}},
		{"filtered federation", "yes yes 0", "", func(s *setup) { s.drops().ScrapeURL = "http://a/federate?match=b" }},
		{"host named federated", "yes no 1", "drops", func(s *setup) { s.drops().ScrapeURL = "http://federated/metrics" }},
		{"dropped gauge", "yes no 1", "job strict drops the gauge of api-3", func(s *setup) { s.drops() }},
		{"filtered target without a gauge", "yes yes 0", "", func(s *setup) {
			s.drops()
			s.serving = nil
		}},
		{"filtered relay", "yes yes 0", "", func(s *setup) {
			s.drops()
			s.prometheus("scrape_configs: [{job_name: strict, honor_labels: true}]")
		}},
		{"gauge that another job stores", "yes yes 0", "", func(s *setup) {
			s.drops()
			s.replica(api3, 0, 0)
		}},
	}, from(expectsTwo, []row{
		{"other job is down beside all replicas", "yes yes 0", "note .*cache-1", func(s *setup) { s.staysDown(other) }},
		{"replica of another election is down", "yes yes 0", "note .*api-3", func(s *setup) {
			s.replica(api3+`election="mail"`, 1, 1)
			s.staysDown(api3)
		}},
	}))
}
