package main

import (
	"fmt"
	"slices"
	"strings"
)

// samples are the results of one measurement, one per round.
type samples []float64

func (s samples) median() float64 {
	sorted := slices.Sorted(slices.Values(s))
	if n := len(sorted); n%2 == 0 {
		return (sorted[n/2-1] + sorted[n/2]) / 2
	}
	return sorted[len(sorted)/2]
}

// withUnit formats a value and its unit. A count has none.
func withUnit(v float64, unit string) string { return strings.TrimSpace(number(v) + " " + unit) }

// number formats a value with three significant digits.
func number(v float64) string {
	switch {
	case v >= 100:
		return fmt.Sprintf("%.0f", v)
	case v >= 10:
		return fmt.Sprintf("%.1f", v)
	case v >= 1:
		return fmt.Sprintf("%.2f", v)
	}
	return fmt.Sprintf("%.3g", v)
}

// row is one row of the table. Without an alternative it only has our own result.
type row struct {
	what, unit  string
	ours        samples
	alternative string
	theirs      samples
	isRough     bool    // runs differ, so print only one decimal of each median, and one digit of the ratio
	maxRatio    float64 // target for ours divided by theirs; 0 if there is none
	maxValue    float64 // target for ours; 0 if there is none
	minValue    float64 // the same, if more is better
}

func (r row) ratio() float64 { return r.ours.median() / r.theirs.median() }

// format returns the median of one of the row's results with its unit, and the range unless its ends look the same.
func (r row) format(s samples) string {
	if r.isRough {
		return fmt.Sprintf("%.1f %s", s.median(), r.unit)
	}

	text := withUnit(s.median(), r.unit)

	lowest, highest := number(slices.Min(s)), number(slices.Max(s))
	if lowest == highest {
		return text
	}

	return fmt.Sprintf("%s (%s to %s)", text, lowest, highest)
}

func (r row) formatRatio() string {
	switch {
	case r.theirs.median() <= 0:
		return ""
	case r.isRough:
		return fmt.Sprintf("%.1g", r.ratio())
	default:
		return number(r.ratio())
	}
}

// miss describes how the result misses its target. It is empty if it does not.
func (r row) miss() string {
	switch {
	case r.maxValue > 0 && r.ours.median() > r.maxValue:
		return fmt.Sprintf("%s: %s, want at most %s", r.what, withUnit(r.ours.median(), r.unit), number(r.maxValue))
	case r.minValue > 0 && r.ours.median() < r.minValue:
		return fmt.Sprintf("%s: %s, want at least %s", r.what, withUnit(r.ours.median(), r.unit), number(r.minValue))
	case r.maxRatio > 0 && !(r.ratio() <= r.maxRatio):
		return fmt.Sprintf("%s: ratio %s to %s, want at most %s", r.what, number(r.ratio()), r.alternative,
			number(r.maxRatio))
	}
	return ""
}

// table formats the rows of a part. Rows with an alternative and rows without one get separate tables, so that no
// column is empty. The table with the first row comes first. A paragraph follows for each missed target.
func table(rows []row) string {
	var compared, alone []row
	for _, r := range rows {
		if r.alternative == "" {
			alone = append(alone, r)
		} else {
			compared = append(compared, r)
		}
	}

	var blocks []string
	if len(compared) > 0 {
		blocks = append(blocks, comparisonTable(compared))
	}
	if len(alone) > 0 {
		blocks = append(blocks, resultTable(alone))
	}
	if len(rows) > 0 && rows[0].alternative == "" {
		slices.Reverse(blocks)
	}

	for _, r := range rows {
		if miss := r.miss(); miss != "" {
			blocks = append(blocks, "**Missed:** "+miss+".\n")
		}
	}

	return strings.Join(blocks, "\n")
}

// resultTable formats rows without an alternative.
func resultTable(rows []row) string {
	var text strings.Builder
	text.WriteString("| measurement | result |\n|---|---|\n")
	for _, r := range rows {
		fmt.Fprintf(&text, "| %s | %s |\n", r.what, r.format(r.ours))
	}

	return text.String()
}

// comparisonTable formats rows with an alternative. A result with several alternatives stands only in its first row.
func comparisonTable(rows []row) string {
	var text strings.Builder
	text.WriteString("| measurement | result | compared with | its result | ratio |\n|---|---|---|---|---|\n")
	for i, r := range rows {
		ours := r.what + " | " + r.format(r.ours)
		if i > 0 && rows[i-1].what == r.what && slices.Equal(rows[i-1].ours, r.ours) {
			ours = " | "
		}

		fmt.Fprintf(&text, "| %s | %s | %s | %s |\n", ours, r.alternative, r.format(r.theirs), r.formatRatio())
	}

	return text.String()
}

// forManual removes the targets and the comparisons with the last release, which help no reader of the manual. Today's
// result stays, unless the row before has it too.
func forManual(rows []row) (kept []row) {
	for i, r := range rows {
		if r.alternative == released {
			if i > 0 && rows[i-1].what == r.what {
				continue
			}
			r.alternative = ""
			r.theirs = nil
		}

		kept = append(kept, row{
			what: r.what, unit: r.unit, ours: r.ours, alternative: r.alternative, theirs: r.theirs, isRough: r.isRough,
		})
	}
	return kept
}
