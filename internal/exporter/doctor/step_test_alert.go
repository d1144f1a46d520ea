package doctor

import "slices"

// describeLink says what has shown that alerts arrive, and how to test the rest.
func describeLink(f *facts) []finding {
	const (
		untested = "It is still unproven that Prometheus reaches Alertmanager. "
		load     = "load the rule " + testAlert + ` for a few minutes: see "doctor --help" or docs/doctor.md.`
	)

	isTested := slices.ContainsFunc(f.link.rules, func(r rule) bool { return r.Name == testAlert })

	switch works := f.linkWorks(); {
	case works && isTested:
		return found(ok, neither, "Prometheus reaches Alertmanager. If your pager does not get %s within two minutes, "+
			"read Alertmanager's log. Then remove that rule.", testAlert)
	case works:
		return found(ok, neither, "Prometheus reaches Alertmanager. To test your pager too, "+load)
	case isTested:
		return found(notChecked, neither, untested+"%s is loaded, and can take two minutes after a reload.", testAlert)
	default:
		return found(notChecked, neither, untested+"To test that and your pager, "+load)
	}
}
