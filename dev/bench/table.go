package main

import (
	"cmp"
	"fmt"
	"os"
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

// String returns the median and the range.
func (s samples) String() string {
	if len(s) == 0 {
		return ""
	}
	if len(s) == 1 {
		return number(s[0])
	}
	return fmt.Sprintf("%s (%s to %s)", number(s.median()), number(slices.Min(s)), number(slices.Max(s)))
}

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
	means       string // replaces what in the table
	ours        samples
	alternative string
	theirs      samples
	maxRatio    float64 // target for ours divided by theirs; 0 if there is none
	maxValue    float64 // target for ours; 0 if there is none
	minValue    float64 // the same, if more is better
}

func (r row) ratio() float64 { return r.ours.median() / r.theirs.median() }

// miss describes how the result misses its target. It is empty if it does not.
func (r row) miss() string {
	switch name := cmp.Or(r.means, r.what); {
	case r.maxValue > 0 && r.ours.median() > r.maxValue:
		return fmt.Sprintf("%s: %s %s, want at most %s", name, number(r.ours.median()), r.unit, number(r.maxValue))
	case r.minValue > 0 && r.ours.median() < r.minValue:
		return fmt.Sprintf("%s: %s %s, want at least %s", name, number(r.ours.median()), r.unit, number(r.minValue))
	case r.maxRatio > 0 && !(r.ratio() <= r.maxRatio):
		return fmt.Sprintf("%s: ratio %s to %s, want at most %s", name, number(r.ratio()), r.alternative,
			number(r.maxRatio))
	}
	return ""
}

// line formats the row as Markdown.
func (r row) line() string {
	ratio := ""
	if len(r.theirs) > 0 && r.theirs.median() > 0 {
		ratio = number(r.ratio())
	}
	return fmt.Sprintf("| %s | %s | %s | %s | %s | %s |", cmp.Or(r.means, r.what), r.unit, r.ours, r.alternative,
		r.theirs, ratio)
}

// table formats the rows of a part. Each missed target follows in a paragraph of its own.
func table(rows []row) string {
	var text strings.Builder
	text.WriteString("| measurement | unit | result | compared with | its result | ratio |\n|---|---|---|---|---|---|\n")
	for _, r := range rows {
		text.WriteString(r.line() + "\n")
	}
	for _, r := range rows {
		if miss := r.miss(); miss != "" {
			text.WriteString("\n**Missed:** " + miss + ".\n")
		}
	}
	return text.String()
}

// withoutReleases removes the comparisons with earlier releases, which help no reader of the manual. Today's result
// stays, unless the row before has it too.
func withoutReleases(rows []row) (kept []row) {
	for i, r := range rows {
		if strings.HasPrefix(r.alternative, releasePrefix) {
			if i > 0 && rows[i-1].what == r.what {
				continue
			}
			r.alternative, r.theirs, r.maxRatio = "", nil, 0
		}
		kept = append(kept, r)
	}
	return kept
}

// replaceSection replaces the text between the two markers with this name in the file.
func replaceSection(file, name, section string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	start, end := "<!-- begin "+name+": written by make bench -->", "<!-- end "+name+" -->"
	before, rest, ok := strings.Cut(string(text), start)
	_, after, ended := strings.Cut(rest, end)
	if !ok || !ended {
		return fmt.Errorf("%s does not contain the lines %q and %q", file, start, end)
	}
	return os.WriteFile(file, []byte(before+start+"\n"+section+end+after), 0o644)
}
