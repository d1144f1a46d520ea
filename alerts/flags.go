package alerts

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// optionalFlags returns the flags of "leader-exporter rules" that the head of a file omits if they have their default.
func optionalFlags(p Params) string {
	var out strings.Builder
	add := func(name, value, standard string) {
		if value != standard {
			out.WriteString(" --" + name + "=" + shellWord(value))
		}
	}
	standard := Params{}.withDefaults()
	add("format", string(p.Format), string(standard.Format))
	add("episode-threshold", p.EpisodeThreshold.String(), standard.EpisodeThreshold.String())
	add("selector", p.Selector, "")
	add("lock", p.Lock, standard.Lock)
	add("runbook-base-url", p.RunbookBaseURL, standard.RunbookBaseURL)
	add("datasource-uid", p.DataSourceUID, "")
	add("grafana-name", p.GrafanaName, "")
	add("grafana-url", p.GrafanaURL, "")
	if !maps.Equal(p.ResourceLabels, standard.ResourceLabels) {
		for _, name := range slices.Sorted(maps.Keys(p.ResourceLabels)) {
			add("resource-label", name+"="+p.ResourceLabels[name], "")
		}
	}
	return out.String()
}

var plainWord = regexp.MustCompile(`^[\w./:=-]+$`)

// shellWord quotes the text for a shell. The result has no line break, which would end the comment.
func shellWord(text string) string {
	switch {
	case plainWord.MatchString(text):
		return text
	case !strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }):
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}
	quoted := strconv.Quote(text)
	return "$'" + strings.ReplaceAll(quoted[1:len(quoted)-1], "'", `\'`) + "'"
}
