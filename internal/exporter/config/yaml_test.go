package config_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
	"github.com/plexsphere/leader-exporter/internal/testing/userinput"
)

// randomFile returns targets that merge each other in several ways.
func randomFile(random *rand.Rand) string {
	text := userinput.Pick(random, "", "---\n", "# ü\n") + "x-shared: &t0 {dsn: host=shared}\ntargets:"
	for n := range 1 + random.IntN(6) {
		a, b := random.IntN(n+1), random.IntN(n+1)
		keys := []string{
			fmt.Sprintf("name: %q", fmt.Sprint(n, userinput.Text(random))),
			userinput.Pick(random, fmt.Sprintf("<<: *t%d", a), fmt.Sprintf("<<: [*t%d, *t%d]", a, b)),
			userinput.Pick(random, "locks: ", fmt.Sprint("dsn: host=h", n),
				fmt.Sprintf("labels: {a: %q}", userinput.Text(random))),
		}
		random.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
		text += fmt.Sprint("\n- &t", n+1) +
			userinput.Pick(random, " {"+strings.Join(keys, ", ")+"}", "\n  "+strings.Join(keys, "\n  "))
	}
	return text + userinput.Pick(random, "", "\n---", "\n...")
}

func TestEachFormOfAFileHasTheTargetsThatTheYAMLLibraryFinds(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 8))
	type target struct {
		Name, DSN string
		Labels    struct{ A string }
	}
	for range 150 {
		text := randomFile(random)
		var want, got struct{ Targets []target }
		if err := yaml.Unmarshal([]byte(text), &want); err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		c, err := config.Load(userinput.File(t, userinput.Saved(random, text)))
		for _, found := range c.Targets {
			got.Targets = append(got.Targets, target{found.Name, found.Source.DSN, struct{ A string }{found.Labels["a"]}})
		}
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Fatalf("%s\n%v (-want +got):\n%s", text, err, diff)
		}
	}
}

func TestTabIsReportedWithItsLine(t *testing.T) {
	const text = "targets:\n  - name: a\n    dsn: host=h\n\n    locks:\n      - name: 'l'\n        key: 1\n  - name: b"
	for _, tab := range []string{"\t", " \t", "\t\t"} {
		for _, n := range []int{1, 2, 3, 5, 6, 7, 8} {
			lines := strings.Split(text, "\n")
			lines[n-1] = tab + strings.TrimSpace(lines[n-1])
			_, err := config.Load(userinput.File(t, strings.Join(lines, "\n")))
			want := fmt.Sprintf("line %d: invalid YAML: the line is indented with a tab", n)
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: %v; want %s", lines[n-1], err, want)
			}
		}
	}
}

func TestValidYAMLThatTheLibraryRefusesIsNotCalledInvalid(t *testing.T) {
	for text, want := range map[string]string{
		`{"targets": [{"dsn": "host=\/tmp"}]}`:                    `line 1: write / instead of \/`,
		"{\n\"targets\": [\n{\"dsn\": \"host=\\/tmp\"}]}":         `line 3: write / instead of \/`,
		"%YAML 1.2\n---\ntargets: []":                             "line 1: only YAML 1.1",
		"targets:\n- name: \"\\ud83d\\ude00\"":                    "line 2: write the character itself",
		"targets: []\n\t# S3CRET\n":                               "line 2: remove the tab",
		strings.Repeat("[", 20_000) + strings.Repeat("]", 20_000): "line 1: nested deeper",
	} {
		_, err := config.Load(userinput.File(t, text))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "invalid YAML") {
			t.Errorf("%.80q: %v; want %s", text, err, want)
		}
	}
}

func TestLargeFileIsRefusedForItsStartOnlyIfThatIsNoConfiguration(t *testing.T) {
	lines := func(format string) string {
		var text strings.Builder
		for n := 0; text.Len() < 300<<10; n++ {
			fmt.Fprintf(&text, format+" # %s\n", n, strings.Repeat("x", 500))
		}
		return text.String()
	}

	// The end is no YAML, so an error that names the entries has not read it.
	for _, log := range []string{lines("INFO: request %d"), lines("request %d: served"), lines("- served %d")} {
		_, err := config.Load(userinput.File(t, log+"}"))
		if err == nil || !strings.Contains(err.Error(), "more than 100 entries") {
			t.Errorf("%.30q: %.200v; want the limit of entries", log, err)
		}
	}

	for _, text := range []string{
		"targets:\n" + lines("- {name: t%d, dsn: host=h}"),
		"{\"targets\": [\n" + lines("{name: t%d, dsn: host=h},") + "]}",
		lines("x-%d: {}") + "targets: [{name: a, dsn: host=h}]",
	} {
		if _, err := config.Load(userinput.File(t, text)); err != nil {
			t.Errorf("%.30q: %.200v", text, err)
		}
	}
}

func TestBadFileIsRefusedWithItsCause(t *testing.T) {
	t.Setenv("LATIN", "gr\xfcn")
	t.Setenv("LONG", strings.Repeat("x", 1<<20))
	doubling := "x-0: &a0 {name: a}\n"
	for n := range 30 {
		doubling += fmt.Sprintf("x-%d: &a%[1]d {<<: [*a%d, *a%[2]d]}\n", n+1, n)
	}
	for _, tc := range [][2]string{
		{"[" + strings.Repeat("a,", 1_000_000), "limit of 1000000 separators"},
		{"```yaml\ntargets: []\n```", "Markdown"},
		{"poll_interval:\u00a01s\ntargets: []", "line 1: invalid YAML: replace the no-break space"},
		{doubling, "limit of 2000000 values"},
		{"targets: [&a {<<: *a}]", "an alias contains itself"},
		{strings.Repeat("[", 20_000), "limit of 100 levels"},
		{"targets: [{password_command: [" + strings.Repeat("'${LONG}',", 65) + "]}]", "limit of 64 MiB"},
		{"targets: [" + strings.Repeat("{},", 60) + "]", "and 20 more"},
		{"targets: [{<<: S3CRET}]", "want a mapping"},
		{"targets: [{<<: {name: a}, <<: {name: b}}]", "<< is set twice"},
		{"targets:\n# gr\xfcn", "line 2: invalid YAML: save the file as UTF-8"},
		{"t\x00a\x00", "NUL byte"},
		{"\xff\xfet\x00a", "UTF-16"},
		{"targets:\n\u00a0\u00a0- name: a", "no-break space"},
		{"targets: [{name: '${LATIN}', dsn: host=h}]", "name: want text in UTF-8"},
		{"targets: [{name: a, dsn: ${DSN}}]", "needs quotes"},
		{"targets: [{name: a, dsn: password=a,S3CRET}]", "quote values with commas"},
		{"targets:\n- postgres://u:S3CRET@h/app: a", "special characters"},
		{strings.Repeat("ü", 100) + ": a", "üüü"},
		{strings.Repeat("ü", 95) + "S3CRET: a", "special characters"},
		{`targets: [{dsn_file: "C:\Users\S3CRET"}]`, "single quotes"},
		{"targets: [{locks: [{databases: [*]}]}]", "starts with *"},
		{"targets: [{name: a, dsn: host=h, labels: {election: a}, locks: [{election: b}]}]", "named election"},
	} {
		_, err := config.Load(userinput.File(t, tc[0]))
		if err == nil || !strings.Contains(err.Error(), tc[1]) || strings.Contains(err.Error(), "S3CRET") {
			t.Errorf("%.80q: %.500v; want %s", tc[0], err, tc[1])
		}
	}
}
