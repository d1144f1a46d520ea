package doctor

import (
	"cmp"
	"math"
	"slices"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

// checkReplicas looks for what would hide a replica's claim to lead.
func checkReplicas(f *facts, e *election) []finding {
	findings := slices.Concat(checkDown(f, e), checkDropped(f, e), checkInstances(f, e), checkValues(f, e))
	if slices.ContainsFunc(findings, func(f finding) bool { return f.State == fail && f.affects == twoLeaders }) {
		return findings // the count would only distract from the cause
	}

	return append(checkCount(f, e), findings...)
}

// recentGauges also returns the gauges of replicas that may be restarting.
func recentGauges(f *facts, e *election) []series {
	return append(filter(e.pastGauges, func(s series) bool { return f.now.Sub(s.lastSeen()) < 2*e.window }), e.gauges...)
}

func checkCount(f *facts, e *election) []finding {
	count := len(valuesOf(e.gauges, "instance"))

	switch {
	case len(valuesOf(recentGauges(f, e), "instance")) < f.Replicas:
		return found(e.outage(), twoLeaders, "Prometheus has the gauge of %d of %d replicas (%s). Scrape each replica at "+
			"its own address, with the same deployment and election labels.",
			count, f.Replicas, cmp.Or(instances(e.gauges), "none"))
	case count < f.Replicas:
		return found(notChecked, twoLeaders, "Prometheus has the gauge of %d of %d replicas. The others may be "+
			"restarting, so ask again in %v.", count, f.Replicas, model.Duration(2*e.window))
	case count == 0 && len(e.pastGauges) > 0:
		return found(notChecked, twoLeaders, "No replica publishes the gauge now. Ask again when they run.")
	case count == 0:
		return found(note, twoLeaders, "Prometheus has no replica's gauge, so it cannot see two leaders. If your replicas "+
			"publish it, scrape them with the same deployment label.")
	case count == 1 && f.Replicas == 0:
		return found(notChecked, twoLeaders, "Only %s publishes the gauge. Pass --replicas to say how many should.",
			instances(e.gauges))
	case count == 1:
		return found(ok, neither, "1 replica publishes the gauge.")
	default:
		return found(ok, neither, "%d replicas publish the gauge.", count)
	}
}

// checkDown reports the deployment's targets that are down. It fails only for a replica that stays down.
func checkDown(f *facts, e *election) (findings []finding) {
	if f.targetsErr != nil {
		return found(notChecked, twoLeaders, "The targets are unknown (%.200v). Ask the Prometheus that scrapes them.",
			f.targetsErr)
	}

	recent := recentGauges(f, e)

	var lasting, brief, others []v1.ActiveTarget
	for _, t := range f.downTargets() {
		if !e.inDeployment(t.Labels) || anyShares(e.pastExporters, t.Labels, "job", "instance") {
			continue
		}

		switch {
		case !isReplica(f, e, t):
			others = append(others, t)
		case anyShares(recent, t.Labels, "instance") || !anyShares(f.longTried, t.Labels, "job", "instance"):
			brief = append(brief, t)
		default:
			lasting = append(lasting, t)
		}
	}

	findings = slices.Concat(
		cannotScrape(lasting, e.outage(), twoLeaders, "Start the replica, or correct or remove the target."),
		cannotScrape(brief, notChecked, twoLeaders, "Unless it is just starting, check that it runs."))

	const fix = "If that is a replica or the exporter, correct the target."
	if f.Replicas > 0 { // the count shows whether a replica is missing
		return append(findings, cannotScrape(others, note, neither, fix)...)
	}

	return append(findings, cannotScrape(others, notChecked, twoLeaders, fix+" Pass --replicas to find out.")...)
}

// isReplica reports whether a target has had the gauge, or else the others of its job. The latter proves nothing
// without a deployment label, because one job can have the pods of all services.
func isReplica(f *facts, e *election, t v1.ActiveTarget) bool {
	if anyShares(e.ofDeployment(f.pastGauges), t.Labels, "job", "instance") { // maybe that of another election
		return anyShares(e.pastGauges, t.Labels, "job", "instance")
	}

	hasLabel := !e.inDeployment(model.LabelSet{})

	return hasLabel && anyShares(e.pastGauges, t.Labels, "job")
}

// checkDropped looks for a job that scrapes the gauge, but does not store it.
func checkDropped(f *facts, e *election) []finding {
	stored := e.ofDeployment(f.gauges)
	dropped := filter(e.ofDeployment(f.filtered), func(s series) bool {
		return f.servesGauge(s) && !anyShares(stored, s.labels, "job") && !anyShares(stored, s.labels, "instance")
	})
	if len(dropped) == 0 {
		return nil
	}

	return found(fail, twoLeaders,
		"The scrape job %s drops the gauge of %s. Keep plexsphere_.* in its metric_relabel_configs.",
		list(valuesOf(dropped, "job")), instances(dropped))
}

// checkInstances looks for processes that the rules count as one.
func checkInstances(f *facts, e *election) (findings []finding) {
	for _, instance := range valuesOf(e.gauges, "instance") {
		same := filter(e.gauges, func(s series) bool { return s.label("instance") == instance })

		var fix string
		switch addresses := f.addressesOf(same); {
		case len(addresses) > 1:
			fix = "Give each of " + list(addresses) + " its own."
		case len(valuesOf(same, "exported_instance")) > 1:
			fix = "Set honor_labels: true in the job " + same[0].label("job") + "."
		case len(valuesOf(same, "pid")) > 1:
			fix = `Serve the sum of the workers, as with multiprocess_mode="livesum".`
		default:
			continue
		}

		findings = append(findings, found(fail, twoLeaders,
			"Several processes share the label instance=%q, so they count as one. %s", instance, fix)...)
	}

	return findings
}

// checkValues looks for gauges that do not show the state of one live process.
func checkValues(f *facts, e *election) (findings []finding) {
	counted := f.leaderLocks(e.own(f.newTerms))

	var terms float64
	for _, s := range counted {
		terms = max(terms, s.value())
	}
	if len(counted) == 0 {
		terms = 3 // allows for a rollout
	}

	for _, s := range e.gauges {
		switch instance := s.label("instance"); {
		case float64(s.flips()) > 2*(terms+1): // each term explains two flips
			findings = append(findings, found(fail, twoLeaders, "The gauge of %s has changed %d times in 10 minutes, "+
				"more often than the leader. Scrape each process at its own address, not through a load balancer.",
				instance, s.flips())...)
		case s.value() != math.Trunc(s.value()): // also NaN
			findings = append(findings, found(fail, twoLeaders, "The gauge of %s is %v. Publish only 1 and 0.",
				instance, s.value())...)
		case anyShares(f.pushed, s.labels, "job", "instance"):
			findings = append(findings, found(fail, noLeader, "The job %s comes from a Pushgateway, which repeats a dead "+
				"leader's gauge. Scrape the replicas themselves.", s.label("job"))...)
		}
	}

	return findings
}
