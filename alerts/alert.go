package alerts

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// alert is one alert rule, written for the default Params. [Rules] replaces the labels, the lock and the selector if
// the Params have other values.
//
// The expression and the texts may contain:
//
//	$deployment  the labels that identify the deployment, such as "deployment prod"
//	$election    the same with the name of the election, if it has one, such as "deployment prod, election billing"
//	$owner       " of $deployment", or nothing for an exporter that has these labels only on its targets
//	$holder      a sentence that names the session that has the lock, if the exporter knows it
//	$waiting     a sentence that names the replica that waits for a transaction of an earlier leader, if one does
//	$failure     a sentence that says why the exporter cannot ask the database, if it cannot
//	$wait        the value of wait
//	$window      the value of window
//	$seconds     the value of window in seconds
//	$recent      the time in which there is a sample, even if a scrape fails
//	$interval    the check interval in seconds
//	$scrape      the scrape interval
//	$handover    the longest healthy handover in seconds
//	$threshold   the longest episode without a warning, in seconds
//	$unsent      the number of evaluations within the group_wait of Alertmanager
//	$sampled…    what proves an overlap: $sampledScrapes scrapes in $sampledWindow, which take $sampledSeconds
//	$(F)         the value of the formula F; $seconds(F) is the same in seconds
//
// Tabs in the expression only indent the Go code. Take intervals only from placeholders: the Helm chart fills them in
// too.
type alert struct {
	name     string
	severity string
	expr     string  // PromQL
	wait     formula // the rule's `for`
	window   formula
	reason   string // explains the formula in the rules and in docs/alerts.md

	summary, description string
}

// Severities. They decide who is notified, and when.
const (
	critical = "critical" // page someone: background work has stopped, may run twice, or its state is unknown
	warning  = "warning"  // open a ticket: it does not recover on its own, but it can wait until the morning
)

// all returns all alerts in the order of the rule file.
func all(p Params) []alert {
	return slices.Concat(leaderAlerts(p), episodeAlerts(), exporterAlerts(), workAlerts(p))
}

// indent indents all lines but the first.
func indent(expr string) string { return strings.ReplaceAll(expr, "\n", "\n  ") }

var (
	metric        = regexp.MustCompile(`\b(?:plexsphere|leader|background)_[\w:]+(?:\{[^}]*\})?`)
	inlineFormula = regexp.MustCompile(`\$(seconds)?\((max\([^)]*\)|[^)]*)\)`)
)

// rule returns the alert rule for these parameters.
func (a alert) rule(p Params) rule {
	fill := a.filler(p)
	return rule{
		Alert:  a.name,
		Expr:   a.query(p),
		For:    a.wait.duration(p),
		Labels: map[string]string{"severity": a.severity},
		Annotations: &annotations{
			fill(a.summary), fill(a.description), p.runbookURL(a.name), dashboardURL(p),
		},
		comment: string(cmp.Or(a.wait, a.window)) + ": " + a.reason,
	}
}

func (p Params) runbookURL(alert string) string { return p.RunbookBaseURL + "/" + alert + ".md" }

// query returns the expression for these parameters, with the selector at each metric.
func (a alert) query(p Params) string {
	expr := a.expr
	if p.Format == FormatGrafana {
		expr = withoutRecords(expr, records(p))
	}
	expr = strings.TrimSpace(strings.ReplaceAll(expr, "\t", "")) + "\n"
	return a.filler(p)(metric.ReplaceAllStringFunc(p.withOwnLabels(expr), func(series string) string {
		matcher := "$selector"
		if recorded.MatchString(series) && p.ruleSet() != "" {
			matcher = fmt.Sprintf("%s=%q", p.ownLabel("rule_set"), p.ruleSet())
		} else if p.Selector == "" {
			return series
		}
		if matched, found := strings.CutSuffix(series, "}"); found {
			return matched + "," + matcher + "}"
		}
		return series + "{" + matcher + "}"
	}))
}

// filler returns a function that fills in the placeholders.
func (a alert) filler(p Params) func(string) string {
	labels := make([]string, len(p.GroupBy))
	for i, label := range p.GroupBy {
		labels[i] = label + " {{ $labels." + label + " }}"
	}
	deployment := strings.Join(labels, ", ")
	election := deployment
	if !slices.Contains(p.GroupBy, "election") {
		election += "{{ with $labels.election }}, election {{ . }}{{ end }}"
	}
	window := a.window.duration(p)
	placeholders := strings.NewReplacer(append(intervalPlaceholders(p),
		"by (deployment, election", "by ("+strings.Join(p.electionLabels(), ", "),
		"on (deployment, election", "on ("+strings.Join(p.electionLabels(), ", "),
		"by (deployment", "by ("+strings.Join(p.GroupBy, ", "),
		"on (deployment", "on ("+strings.Join(p.GroupBy, ", "),
		"$deployment", deployment,
		"$owner", "{{ if and $labels."+strings.Join(p.GroupBy, " $labels.")+" }} of "+deployment+"{{ end }}",
		"$election", election,
		`lock="background-leader"`, fmt.Sprintf("lock=%q", p.Lock),
		"$holder", holderSentence(a, p),
		"$waiting", waitingSentence(p),
		"$failure", failureSentence(a, p),
		"$selector", p.Selector,
		"$wait", a.wait.duration(p).String(),
		"$window", window.String(),
		"$seconds", fmt.Sprint(time.Duration(window).Seconds()),
	)...)
	return func(text string) string {
		return placeholders.Replace(inlineFormula.ReplaceAllStringFunc(text, func(placeholder string) string {
			found := inlineFormula.FindStringSubmatch(placeholder)
			value := formula(found[2]).duration(p)
			if found[1] != "" {
				return fmt.Sprint(time.Duration(value).Seconds())
			}
			return value.String()
		}))
	}
}

// intervalPlaceholders returns the placeholders that depend only on the intervals, each followed by its value.
func intervalPlaceholders(p Params) []string {
	sampled := p.threshold().Truncate(p.ScrapeInterval) + p.ScrapeInterval
	return []string{
		"$recent", recent.duration(p).String(),
		"$interval", fmt.Sprint(p.CheckInterval.Seconds()),
		"$scrape", model.Duration(p.ScrapeInterval).String(),
		"$handover", fmt.Sprint(p.longestHandover().Seconds()),
		"$threshold", fmt.Sprint(p.threshold().Seconds()),
		"$unsent", strconv.Itoa(int(p.GroupWait / p.EvaluationInterval)),
		"$sampledScrapes", strconv.Itoa(int(sampled/p.ScrapeInterval) + 2),
		"$sampledSeconds", fmt.Sprint(sampled.Seconds()),
		"$sampledWindow", model.Duration(sampled + 2*p.ScrapeInterval).String(),
	}
}
