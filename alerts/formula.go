package alerts

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// formula is a duration that depends on the intervals. It is a sum such as "10 CI + S + T", or the maximum of several
// sums, such as "max(60 CI, 5 S)". The letters are:
//
//	CI  the check interval
//	S   the scrape interval
//	T   the scrape timeout
//	E   the evaluation interval
//	L   the longer of S and E: rules for one minute must also work in a ruler that evaluates once a minute
//	W   the group_wait of Alertmanager
//	TH  the length of the longest episode without a warning
//
// The Helm chart computes the same formulas in _intervals.tpl.
type formula string

const (
	// recent is how far most rules look back for the last sample. A single failed scrape must not resolve an alert.
	recent formula = "2 S + T"

	// step is the step of a subquery that must see every scrape.
	step formula = "0.25 S"

	// takeover is how long Prometheus may see no leader although the election works. After a power failure, a new leader
	// takes over within 5 check intervals (see docs/leader.md). The next scrape ends up to S + T later.
	takeover formula = "max(10 CI + S + T, 2 S)"

	// afterPage is the wait of a ticket that BackgroundLeaderMissing mutes. The page must come first.
	afterPage formula = "max(24 CI + S + 2 L, 5 L)"

	// minutes is five minutes by default, for what is not urgent.
	minutes formula = "max(60 CI, 5 S)"
)

// namedFormulas returns the formulas that expressions and texts can name. See texts/README.md.
func (a alert) namedFormulas() map[string]formula {
	return map[string]formula{
		"for":        a.wait,
		"window":     a.window,
		"fresh":      fresh,
		"grace":      grace,
		"longer":     longer,
		"minute":     minute,
		"minutes":    minutes,
		"paged":      paged,
		"recent":     recent,
		"step":       step,
		"survival":   survival,
		"takeover":   takeover,
		"twoScrapes": twoScrapes,
	}
}

var formulaName = regexp.MustCompile(`\$seconds\((\w+)\)|\$(\w+)`)

// spellFormulas replaces the name of each formula by the formula itself.
func (a alert) spellFormulas(text string) string {
	named := a.namedFormulas()

	return formulaName.ReplaceAllStringFunc(text, func(match string) string {
		found := formulaName.FindStringSubmatch(match)
		if f, isNamed := named[found[1]]; isNamed {
			return f.seconds()
		}
		if f, isNamed := named[found[2]]; isNamed {
			return f.text()
		}

		return match
	})
}

// text stands for the value of f in a rule, such as 2m10s.
func (f formula) text() string {
	if f == "" {
		return ""
	}
	return "$(" + string(f) + ")"
}

// seconds stands for the value of f as a number.
func (f formula) seconds() string { return "$seconds(" + string(f) + ")" }

var placeholder = regexp.MustCompile(`\$(seconds)?\((max\([^)]*\)|[^)]*)\)`)

// compute replaces each formula in the text by its value. A duration is rounded up to whole seconds.
func (p Params) compute(text string) string {
	return placeholder.ReplaceAllStringFunc(text, func(match string) string {
		found := placeholder.FindStringSubmatch(match)
		value := formula(found[2]).value(p)
		if found[1] != "" {
			return strconv.FormatFloat(float64(value.Milliseconds())/1000, 'f', -1, 64)
		}
		return model.Duration((value + time.Second - 1).Truncate(time.Second)).String()
	})
}

// value returns f for these intervals, in whole milliseconds.
func (f formula) value(p Params) (longest time.Duration) {
	intervals := map[string]time.Duration{
		"CI": p.CheckInterval, "S": p.ScrapeInterval, "T": p.ScrapeTimeout, "E": p.EvaluationInterval, "W": p.GroupWait,
		"L": max(p.ScrapeInterval, p.EvaluationInterval), "TH": p.threshold(),
	}
	for sum := range strings.SplitSeq(strings.TrimSuffix(strings.TrimPrefix(string(f), "max("), ")"), ", ") {
		var total time.Duration
		for term := range strings.SplitSeq(sum, " + ") {
			factor, name, found := strings.Cut(term, " ")
			if !found {
				factor, name = "1", term
			}
			n, err := strconv.ParseFloat(factor, 64)
			interval, known := intervals[name]
			if err != nil || !known {
				panic(fmt.Sprintf("alerts: formula %q: unknown term %q", f, term))
			}
			total += time.Duration(math.Round(n * float64(interval)))
		}
		longest = max(longest, total)
	}
	return longest.Round(time.Millisecond)
}
