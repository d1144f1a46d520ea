package config_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
	"github.com/plexsphere/leader-exporter/internal/testing/userinput"
)

func loadTarget(t *testing.T, keys string) (config.Config, error) {
	t.Helper()
	const start = "x-unused: !ref a\ntargets:\n  - name: a\n    dsn: host=h password=pa$STAGE$(\n    "
	return config.Load(userinput.File(t, start+keys))
}

func TestTagsAndOtherFormsOfVariablesAreRefusedInEachPlace(t *testing.T) {
	t.Setenv("STAGE", "prod")
	t.Setenv("stage", "prod")
	const quotes, form = "put the text in quotes", "write a variable as ${NAME}"

	for value, mend := range map[string]string{
		"!S3CRET ": quotes, "!ENV STAGE": quotes, "!!binary YQ==": quotes,
		"$UNSET": form, "eu/$UNSET": form, "eu$STAGE": form, "$stage": form, "'${STAGE:-dev}'": form, "'$${STAGE}'": form,
		"$(POD_NAMESPACE)/api": form, "'%STAGE%'": form,
	} {
		for _, place := range []string{
			"labels: {deployment: %s}", "locks: [{election: %s}]", "locks: [{key: 1, name: %s}]",
			"locks: [{key: 1, databases: [%s]}]", "locks: [{key: 1, expected_application_names: [%s]}]",
			"jobs: {schema: %s}", "password_file: %s",
		} {
			keys := fmt.Sprintf(place, value)
			_, err := loadTarget(t, keys)
			if text := fmt.Sprint(err); !strings.Contains(text, mend) || strings.Contains(text, "S3CRET") {
				t.Errorf("%s: %v", keys, err)
			}
		}
	}

	for _, keys := range []string{
		"labels: !ref {a: b}", "labels: {!a b: c}", "locks: !override []", "password_command: [echo, !S3CRET ]",
	} {
		if _, err := loadTarget(t, keys); !strings.Contains(fmt.Sprint(err), quotes) {
			t.Errorf("%s: %v", keys, err)
		}
	}
}

func TestDollarSignsAndExclamationMarksStayText(t *testing.T) {
	t.Setenv("STAGE", "prod")
	t.Setenv("VERSION", "$LATEST")

	for value, want := range map[string]string{
		"'!prod'": "!prod", "!!str 1": "1", "2027-01-05": "2027-01-05", "${STAGE}/api": "prod/api", "${VERSION}": "$LATEST",
		"Jobs$Sweeper": "Jobs$Sweeper", "OPS$BILLING": "OPS$BILLING", "$5 tier": "$5 tier", "$default": "$default",
		"5%": "5%", "caf%C3%A9": "caf%C3%A9",
	} {
		c, err := loadTarget(t, "password_command: [sh, -c, 'echo $STAGE ${A:-b} $(id)']\n    labels:\n      a: "+value)
		if err != nil || c.Targets[0].Labels["a"] != want {
			t.Errorf("%s: %v, %v; want %s", value, c.Targets, err, want)
		}
	}
}

func TestPatternThatPostgreSQLWouldRewriteWarns(t *testing.T) {
	for pattern, warns := range map[string]bool{"café*": true, "caf*": false, `caf\xc3\xa9 ~`: false} {
		warnings := loadLock(t, "{key: 1, expected_application_names: ['"+pattern+"']}").Warnings
		if strings.Contains(strings.Join(warnings, ""), "never matches") != warns {
			t.Errorf("%s: the warnings are %q", pattern, warnings)
		}
	}
}
