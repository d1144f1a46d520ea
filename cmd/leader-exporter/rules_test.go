package main

import (
	"strings"
	"testing"
)

func TestRulesWarnOfARunbookURLThatSpoilsTheLinks(t *testing.T) {
	const swallows, shows = "has a query or a fragment", "has a user or a password"

	for address, want := range map[string][]string{
		"https://git.example/runbooks":                        nil,
		"https://git.example/@ops/what%3F%23":                 nil,
		"https://git.example/runbooks?ref_type=heads":         {swallows},
		"https://git.example/repo?token=s3cret&path=/alerts":  {swallows},
		"https://git.example/runbooks?":                       {swallows},
		"https://git.example/runbooks#":                       {swallows},
		"https://git.example/runbooks#readme":                 {swallows},
		"https://ops:s3cret@git.example/runbooks":             {shows},
		"https://s3cret@git.example/runbooks?ref_type=s3cret": {swallows, shows},
	} {
		code, rules, warnings := command(t, "rules", "--runbook-base-url="+address)
		if code != exitOK || !strings.Contains(rules, address+"/BackgroundLeaderMissing.md") {
			t.Errorf("%s: exit code %d, want 0 and links that begin with the address\n%s", address, code, warnings)
		}
		if strings.Count(warnings, "\n") != len(want) || strings.Contains(warnings, "s3cret") {
			t.Errorf("%s: want %d warnings without the secret:\n%s", address, len(want), warnings)
		}

		for _, text := range want {
			if !strings.Contains(warnings, "warning: --runbook-base-url "+text) {
				t.Errorf("%s: no warning that it %s:\n%s", address, text, warnings)
			}
		}
	}
}

func TestRulesRefuseARunbookURLWithoutShowingItsSecret(t *testing.T) {
	for _, address := range []string{
		"ops:s3cret@git.example/runbooks",
		"https://ops:s3cret#1@git.example/runbooks",
		"https://ops:s3cret@git.example/{{ .Labels.team }}",
		"git.example/runbooks?private_token=s3cret",
	} {
		requireErrorWithoutSecret(t, "rules", "--runbook-base-url="+address)
	}
}
