package dashboards_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// An incident lasts from one minute until before another. The scrapes go on until lastMinute.
const faultBegins, faultEnds, lastMinute = 5, 30, 51

// setup says how a deployment differs from the plainest one, in which replica a leads and b is a standby.
type setup struct {
	pairOfSenders, allDatabases, exporterOnEachServer, withoutHeartbeat, formerLeader, withoutGauge bool
}

// moment has what the deployment "demo" publishes in one minute. The value of a counter is its increase.
type moment struct {
	now    int // in seconds
	values map[string]int
}

func (m moment) set(metric, instance string, value int, labels ...string) {
	m.values[fmt.Sprintf(`%s{deployment="demo",instance=%q,%s}`, metric, instance, strings.Join(labels, ","))] = value
}

func (m moment) replica(instance, suffix string, value int) {
	m.set("plexsphere_background_leader"+suffix, instance, value)
}

func (m moment) loop(instance, name string, value int, labels ...string) {
	m.set("plexsphere_background_loop_"+name, instance, value, append(labels, `loop="x"`)...)
}

func (m moment) worker(instance, name string, value int) {
	m.set("plexsphere_worker_"+name, instance, value, `worker="x"`)
}

func (m moment) server(exporter, name string, value int) {
	m.set("leader_lock_"+name, exporter, value, `target="t"`)
}

func (m moment) lock(datname, name string, value int, labels ...string) {
	m.set("leader_lock_"+name, "x", value, append(labels, `target="t",lock="background-leader",datname="`+datname+`"`)...)
}

// drop removes the series that contain any of the texts.
func (m moment) drop(texts ...string) {
	for _, text := range texts {
		maps.DeleteFunc(m.values, func(name string, _ int) bool { return strings.Contains(name, text) })
	}
}

// free lets nobody hold the lock in a database.
func (m moment) free(datname string) {
	for _, name := range []string{"held", "holders", "led", "led_seconds_total", "terms_total", "gaps_total"} {
		m.lock(datname, name, 0)
	}
}

// ran adds the series of a replica whose job last ran at that time.
func (m moment) ran(instance string, at int) {
	m.loop(instance, "pass_start_timestamp_seconds", at)
	m.loop(instance, "last_success_timestamp_seconds", at)
}

func (s setup) healthy(now int) moment {
	m := moment{now, map[string]int{}}
	for instance, leads := range map[string]int{"a": 1, "b": 0} {
		m.replica(instance, "", leads)
		m.replica(instance, "_failed_attempts_total", 0)
		m.loop(instance, "running", 0)
		m.loop(instance, "consecutive_failures", 0)
		m.loop(instance, "ticks_total", leads, `result="ok"`)
		m.loop(instance, "ticks_total", 0, `result="error"`)
		m.worker(instance, "restarts_total", 0)
		m.worker(instance, "exhausted", 0)
	}
	m.ran("a", now)
	m.loop("a", "due_timestamp_seconds", now+60)

	m.set("up", "x", 1, `job="x"`)
	m.set("leader_exporter_history_last_save_successful", "x", 1)
	m.server("x", "up", 1)
	m.server("x", "database_in_recovery", 0)
	for name, value := range map[string]int{
		"held": 1, "holders": 1, "led": 1, "led_seconds_total": 60, "terms_total": 0, "gaps_total": 0,
		"term_age_seconds": 3600 + now, "holder_heartbeat_age_seconds": 2, "foreign_holder": 0,
	} {
		m.lock("app", name, value)
	}
	m.lock("app", "holder_info", 1, `application_name="a"`)
	m.lock("app", "timeline", 2)

	if s.allDatabases {
		m.free("postgres")
	}
	if s.exporterOnEachServer {
		m.server("on-standby", "up", 1)
		m.server("on-standby", "database_in_recovery", 1)
		m.server("on-stopped-standby", "up", 0)
	}
	if s.withoutHeartbeat {
		m.lock("app", "holder_heartbeat_age_seconds", 3600+now)
	}
	if s.formerLeader {
		m.ran("b", -3600)
	}

	return m
}

// scrape returns one sample a minute of each series. The fault changes the moments of the incident.
func (s setup) scrape(fault func(moment)) (all []series) {
	samples, counters := map[string][]string{}, map[string]int{}
	for minute := range lastMinute + 1 {
		m := s.healthy(60 * minute)
		if faultBegins <= minute && minute < faultEnds {
			fault(m)
		}
		if s.withoutGauge {
			m.drop("plexsphere_")
		}

		for name, value := range m.values {
			if strings.Contains(name, "_total{") {
				counters[name] += value
				value = counters[name]
			}
			if samples[name] == nil {
				samples[name] = slices.Repeat([]string{"stale"}, lastMinute+1)
			}
			samples[name][minute] = fmt.Sprint(value)
		}
	}

	for name, values := range samples {
		all = append(all, series{name, strings.Join(values, " ")})
	}
	return all
}

// asDeployment gives the series of "demo" another deployment.
func asDeployment(name string, input []series) (renamed []series) {
	for _, s := range input {
		renamed = append(renamed, series{strings.Replace(s.Series, `"demo"`, `"`+name+`"`, 1), s.Values})
	}
	return renamed
}

// incident is a fault, with the alert that it fires.
type incident struct {
	alert string
	fault func(moment)
}

func incidents() []incident {
	const began = 60 * faultBegins
	unlocked := func(m moment) {
		m.drop("holder", "term_age")
		m.free("app")
	}
	unknown := func(m moment) {
		m.drop("holder", "term_age", "_held{", "_led{", "timeline", "in_recovery")
		m.lock("app", "led_seconds_total", 0)
	}
	idle := func(m moment) {
		m.ran("a", began)
		m.loop("a", "due_timestamp_seconds", began)
		m.loop("a", "ticks_total", 0, `result="ok"`)
	}

	return []incident{
		{"BackgroundLeaderMissing", func(m moment) {
			unlocked(m)
			m.replica("a", "", 0)
		}},
		{"BackgroundLeaderMissing", func(m moment) { m.drop("plexsphere_") }},
		{"BackgroundLeaderMissing", func(m moment) { clear(m.values) }},
		{"BackgroundLeaderMultiple", func(m moment) { m.replica("b", "", 1) }},
		{"BackgroundLeaderMultiple", func(m moment) { m.replica("a", "", 2) }},
		{"BackgroundLeaderPhantom", unlocked},
		{"BackgroundLeaderOnOldPrimary", func(m moment) { m.lock("app", "timeline", 1) }},
		{"BackgroundLeaderGap", func(m moment) {
			m.lock("app", "gaps_total", 1)
			m.lock("app", "last_gap_seconds", 9)
			m.lock("app", "last_gap_end_timestamp_seconds", m.now)
		}},
		{"BackgroundLeaderFlapping", func(m moment) { m.lock("app", "terms_total", m.now/60%2) }},
		{"BackgroundLeaderStandbyFailing", func(m moment) { m.replica("b", "_failed_attempts_total", 12) }},
		{"BackgroundLeaderHeartbeatStale", func(m moment) {
			m.drop("term_age")
			m.lock("app", "led", 0)
			m.lock("app", "holder_heartbeat_age_seconds", m.now-began)
		}},
		{"BackgroundLeaderForeignHolder", func(m moment) { m.lock("app", "foreign_holder", 1) }},
		{"BackgroundLoopFailing", func(m moment) {
			idle(m)
			m.loop("a", "ticks_total", 1, `result="error"`)
			m.loop("a", "consecutive_failures", 1+(m.now-began)/60)
		}},
		{"BackgroundLoopOverdue", idle},
		{"BackgroundLoopOverdue", func(m moment) { // the leader does not define the job
			m.drop("_loop_")
			m.set("leader_job_state", "x", 1, `lock="background-leader",loop="x",verdict="overdue"`)
		}},
		{"BackgroundLoopStalled", func(m moment) { // a run outlasts its term
			m.ran("b", began)
			m.loop("b", "running", 1)
		}},
		{"BackgroundLoopStalled", func(m moment) {
			idle(m)
			m.loop("a", "running", 1)
		}},
		{"BackgroundWorkerFailing", func(m moment) { m.worker("a", "restarts_total", 1) }},
		{"BackgroundWorkerExhausted", func(m moment) { m.worker("a", "exhausted", 1) }}, // it never restarts
		{"LeaderExporterDown", func(m moment) { m.drop("leader_lock_", "leader_exporter_") }},
		{"LeaderExporterTargetDown", func(m moment) {
			unknown(m)
			m.drop(`"on-standby"`)
			m.server("x", "up", 0)
		}},
		{"LeaderExporterOnStandby", func(m moment) {
			unknown(m)
			m.server("x", "database_in_recovery", 1)
		}},
		{"LeaderExporterHistoryNotSaved", func(m moment) { m.set("leader_exporter_history_last_save_successful", "x", 0) }},
	}
}

// loseSecondDatabase lets a second database have a leader for a minute. The repair drops that database.
func loseSecondDatabase(m moment) {
	m.free("second")
	if m.now == 60*faultBegins {
		for _, name := range []string{"held", "led", "led_seconds_total", "terms_total"} {
			m.lock("second", name, 1)
		}
	}
}
