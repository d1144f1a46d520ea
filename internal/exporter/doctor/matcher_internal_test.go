package doctor

import (
	"encoding/json"
	"testing"
)

// Compiling a pattern allocates dozens of times, and matching one hardly ever.
func TestPatternsAreCompiledOnce(t *testing.T) {
	s := healthy(t, nil)
	s.routes(`{matchers: ['deployment=~"a|b"']}, {match_re: {deployment: a|b}}`)
	s.inhibit("source_match_re: {deployment: a|b}, target_match_re: {deployment: a|prod}, equal: [deployment]")
	s.relabel("action: drop, source_labels: [deployment], regex: a|b")

	const silences = `[{"status": {"state": "active"},
		"matchers": [{"name": "deployment", "value": "a|b", "isRegex": true, "isEqual": true}]}]`
	if err := json.Unmarshal([]byte(silences), &s.routing.silences); err != nil {
		t.Fatal(err)
	}

	alert := labelsOf(prod)
	for name, use := range map[string]func(){
		"routes":       func() { s.routing.Route.follow(alert) },
		"inhibit rule": func() { s.routing.InhibitRules[0].canMute(alert) },
		"relabeling":   func() { s.settings.Alerting.Relabelings[0].apply(alert) },
		"silence":      func() { s.routing.silencesOf(alert) },
	} {
		if n := testing.AllocsPerRun(100, use); n > 15 {
			t.Errorf("%s: %v allocations for each alert", name, n)
		}
	}

	if len(s.routing.silencesOf(alert)) != 0 || len(s.routing.silencesOf(labelsOf(`deployment="b"`))) != 1 {
		t.Error("the silence must mute b, but not prod")
	}
}
