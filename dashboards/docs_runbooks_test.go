package dashboards_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const closingHeading = "## When it is over"

var promqlBlock = regexp.MustCompile("(?s)```promql\n(.*?)```")

// closingTests says in PromQL what each runbook says about the answer of its closing query, $last. $first is its first
// query. A test has a result if the incident is over. It is empty if the runbook closes without a query.
func closingTests() map[string]string {
	const nothing, onlyOnes = "absent($last)", "count($last) == count($last == 1)"
	return map[string]string{
		"BackgroundLeaderMissing":        onlyOnes,
		"BackgroundLeaderMultiple":       "count($last) == 1 and sum($last) == 1",
		"BackgroundLeaderPhantom":        onlyOnes,
		"BackgroundLeaderOnOldPrimary":   "count($last) == count($last == 2)",
		"BackgroundLeaderGap":            "max(delta($last[5m:1m])) < 1",
		"BackgroundLeaderFlapping":       "max($last) <= 2",
		"BackgroundLeaderStandbyFailing": nothing,
		"BackgroundLeaderHeartbeatStale": onlyOnes,
		"BackgroundLeaderForeignHolder":  "max($last) == 0",
		"BackgroundLoopFailing": `count($last) == count($last and on (result) ` +
			`label_replace(vector(1), "result", "ok", "", ""))`,
		"BackgroundLoopOverdue":         "$last < 600",
		"BackgroundLoopStalled":         "$last < 600 and on () absent($first)",
		"BackgroundWorkerFailing":       nothing,
		"BackgroundWorkerExhausted":     nothing,
		"LeaderExporterDown":            "$last < 120",
		"LeaderExporterTargetDown":      onlyOnes,
		"LeaderExporterOnStandby":       nothing,
		"LeaderExporterHistoryNotSaved": nothing,
		"BackgroundLeaderOverlap":       "",
		"BackgroundLeaderSlowScrapes":   "",
		"BackgroundLeaderQueryFailing":  "",
	}
}

// filled returns a query of the manual for the deployments that match the pattern.
func filled(query, deployments string) string {
	matcher := `deployment=~"` + deployments + `"`
	query = regexp.MustCompile(`deployment=~?"[^"]*"`).ReplaceAllString(query, matcher)
	query = strings.NewReplacer("YOUR-LOOP", "x", "YOUR-JOB", "x").Replace(query)
	if !strings.Contains(query, matcher) {
		query = "(" + query + ") and on (deployment) last_over_time(leader_lock_up{" + matcher + "}[1h])"
	}
	return "(" + query + ")"
}

// isOver returns a query that is 1 if the runbook calls the deployment's incident over, and otherwise 0.
func isOver(pages map[string]string, alert, deployment string) string {
	page := pages[alert+".md"]
	_, closing, _ := strings.Cut(page, closingHeading)
	if link := regexp.MustCompile(`\((\w+\.md)#when-it-is-over\)`).FindStringSubmatch(closing); link != nil {
		page = pages[link[1]]
	}

	queries := promqlBlock.FindAllStringSubmatch(page, -1)
	test := strings.NewReplacer(
		"$first", filled(queries[0][1], deployment), "$last", filled(queries[len(queries)-1][1], deployment),
	).Replace(closingTests()[alert])

	return fmt.Sprintf("# %s\ngroup(%s) or vector(0)", alert, test)
}

// seen returns the series that the server with the rules has.
func (s setup) seen(t *testing.T, deployment string, fault func(moment)) []series {
	input := asDeployment(deployment, s.scrape(fault))
	if s.pairOfSenders {
		return throughClusters(t, input)
	}
	return input
}

func TestEachClosingQueryHasAnIncident(t *testing.T) {
	for name, page := range pagesAndRunbooks(t) {
		alert := strings.TrimSuffix(name, ".md")
		_, closing, closes := strings.Cut(page, closingHeading)
		test, isListed := closingTests()[alert]
		hasIncident := slices.ContainsFunc(incidents(), func(i incident) bool { return i.alert == alert })

		if closes != isListed || hasIncident != (test != "") || promqlBlock.MatchString(closing) && !hasIncident {
			t.Errorf("%s needs an entry in closingTests, and an incident if it closes with a query", name)
		}
	}
}

func TestRunbooksCallEachHealthySetupOver(t *testing.T) {
	t.Parallel()
	pages := pagesAndRunbooks(t)
	var input []series
	checks := []any{check("ALERTS", "10m", nil)}

	for name, s := range map[string]setup{
		"plain":                   {},
		"pair-of-senders":         {pairOfSenders: true},
		"all-databases":           {allDatabases: true},
		"exporter-on-each-server": {exporterOnEachServer: true},
		"check-interval-none":     {withoutHeartbeat: true},
		"former-leader":           {formerLeader: true},
	} {
		input = append(input, s.seen(t, name, func(moment) {})...)
		for alert, test := range closingTests() {
			if test != "" {
				checks = append(checks, check(isOver(pages, alert, name), "10m", total(1)))
			}
		}
	}

	runWithAlerts(t, ".", input, checks)
}

func TestRunbooksCallAnIncidentOverOnlyAfterItsRepair(t *testing.T) {
	t.Parallel()
	pages := pagesAndRunbooks(t)
	during, after := fmt.Sprint(faultEnds-1, "m"), fmt.Sprint(lastMinute, "m")

	try := func(i incident, setups ...setup) {
		var input []series
		var checks []any
		for n, s := range setups {
			deployment := fmt.Sprint("setup-", n)
			fires := fmt.Sprintf(`group(ALERTS{deployment=%q,alertstate="firing"})`, deployment)
			over := isOver(pages, i.alert, deployment)

			input = append(input, s.seen(t, deployment, i.fault)...)
			checks = append(checks,
				check(fires, during, total(1)), check(over, during, total(0)),
				check(fires, after, nil), check(over, after, total(1)))
		}
		t.Run(i.alert, func(t *testing.T) { runWithAlerts(t, i.alert, input, checks) })
	}

	all := setup{
		pairOfSenders: true, allDatabases: true, exporterOnEachServer: true, withoutHeartbeat: true, formerLeader: true,
	}
	for _, i := range incidents() {
		try(i, setup{}, all)
	}

	all.withoutGauge = true
	try(incident{"BackgroundLeaderMissing", loseSecondDatabase}, setup{withoutGauge: true}, all)
}
