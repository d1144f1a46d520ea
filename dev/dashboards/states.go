package dashboards

import (
	"strconv"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

const (
	red    = "red"
	green  = "green"
	blue   = "blue"
	orange = "orange"
	yellow = "yellow"
	purple = "purple"
	grey   = "#8e8e8e" // for unknown values; Grafana has no name for grey
	plain  = "text"    // the colour of text
)

// state gives a text and a colour to values from a minimum up to the next state. Without a text, the panel shows the
// number.
type state struct {
	from  float64
	text  string
	color string
}

// leaders returns the states of leaderState.
func leaders() []state {
	return []state{
		{-3, notLeading, red},
		{-2, "leader without the lock", red},
		{-1, "lock held, but no leader", red},
		{0, "no leader", red},
		{1, "1 leader", green},
		{2, "2 leaders", red},
		{3, "3 leaders", red},
		{4, "more than 3 leaders", red},
	}
}

// replicaRole returns the states of a replica's own gauge.
func replicaRole() []state { return []state{{0, "standby", blue}, {1, "leader", green}} }

func lockState() []state { return []state{{-1, "blocked", red}, {0, "free", red}, {1, "held", green}} }

func leadsState() []state { return []state{{0, "no", red}, {1, "yes", green}} }

func upState() []state { return []state{{0, "down", red}, {1, "up", green}} }

func serverRole() []state { return []state{{0, "primary", green}, {1, "hot standby", red}} }

func alertState() []state { return []state{{0, "not firing", green}, {1, "firing", red}} }

// loopStates returns the states of loopState.
func loopStates() []state {
	return []state{
		{-5, "failing", red},
		{-4, "stalled", red},
		{-3, "overdue", red},
		{-2, "late", orange},
		{-1, "had failures", orange},
		{0, "no problem", plain},
	}
}

// jobNotes returns the states of jobState that say what the exporter cannot show.
func jobNotes() []state {
	return []state{
		{-3, `No exporter reports jobs: there are none, or it is too old, has "jobs: none", or is not scraped.`, grey},
		{-2, "cannot read the jobs", grey},
		{-1, "cannot see failures", grey},
		{0, "too many jobs to list", grey},
	}
}

// jobStates returns the exporter's verdicts on a job, the worst first.
func jobStates() []state {
	return []state{
		{1, "failing", red},
		{2, "interrupted", red},
		{3, "overdue", red},
		{4, "paused", orange},
		{5, "running", blue},
		{6, "ok", green},
	}
}

func visibleState() []state { return []state{{0, "no", orange}, {1, "yes", green}} }

func foreignState() []state {
	return []state{{-1, "not checked", grey}, {0, "no", green}, {1, "yes", red}}
}

// countOf is for large numbers that should be 0.
func countOf(color string) []state { return []state{{0, "", green}, {1, "", color}} }

// reserve is for numbers that should not be 0.
func reserve() []state { return []state{{0, "", orange}, {1, "", green}} }

// problems is for table columns that should be 0.
func problems() []state { return []state{{0, "", plain}, {1, "", red}} }

// neutralCount is for numbers that are neither good nor bad.
func neutralCount() []state { return []state{{0, "", plain}} }

// mappings returns the text of each state and of a missing value. With mapNull, a state timeline also shows that text
// where the series has a gap.
func mappings(states []state, missing string, mapNull bool) []dashboard.ValueMapping {
	words := dashboard.NewValueMap()
	var out []dashboard.ValueMapping
	for i, s := range states {
		result := dashboard.ValueMappingResult{Text: &s.text, Color: &s.color, Index: new(int32(i))}
		last := i == len(states)-1
		switch {
		case s.text == "": // show the number in the colour of the threshold
		case last:
			out = append(out, dashboard.ValueMapping{RangeMap: &dashboard.RangeMap{
				Type: dashboard.MappingTypeRangeToText, Options: dashboard.DashboardRangeMapOptions{
					From: new(s.from), Result: result,
				},
			}})
		default:
			words.Options[strconv.FormatFloat(s.from, 'f', -1, 64)] = result
		}
	}
	if len(words.Options) > 0 {
		out = append([]dashboard.ValueMapping{{ValueMap: words}}, out...)
	}
	matches := []dashboard.SpecialValueMatch{dashboard.SpecialValueMatchNaN}
	if mapNull { // "null+nan" would not do for a state timeline
		matches = append(matches, dashboard.SpecialValueMatchNull)
	}
	for _, match := range matches {
		special := dashboard.NewSpecialValueMap()
		special.Options.Match = match
		special.Options.Result = dashboard.ValueMappingResult{
			Text: &missing, Color: new(grey), Index: new(int32(len(states))),
		}
		out = append(out, dashboard.ValueMapping{SpecialValueMap: special})
	}
	return out
}

// thresholds returns the colour of each state. Lower and missing values are grey.
func thresholds(states []state) cog.Builder[dashboard.ThresholdsConfig] {
	return dashboard.NewThresholdsConfigBuilder().Mode(dashboard.ThresholdsModeAbsolute).Steps(steps(states))
}

func steps(states []state) []dashboard.Threshold {
	steps := []dashboard.Threshold{{Value: nil, Color: grey}}
	for _, s := range states {
		steps = append(steps, dashboard.Threshold{Value: new(s.from), Color: s.color})
	}
	return steps
}
