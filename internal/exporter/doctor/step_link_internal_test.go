package doctor

func linkRows() []row {
	failsToSend := func(s *setup) { s.unsent = s.series(`alertmanager="`+manager1+`"`, 2) }

	return append([]row{
		{"no Alertmanager", "no no 1", "has no Alertmanager", func(s *setup) { s.sendsTo = nil }},
		{"dead Alertmanager", "no no 1", "failed to send alerts to " + manager1, failsToSend},
		{"former Alertmanager", "yes yes 0", "", func(s *setup) { s.unsent = s.series(`alertmanager="`+manager2+`"`, 2) }},
	}, from(twoManagers, []row{
		{"one dead Alertmanager of two", "yes yes 0", "", failsToSend},
	})...)
}
