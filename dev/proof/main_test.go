package main

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

func TestProofComparesAllWaysAndLeavesNothingBehind(t *testing.T) {
	db := pgtest.Database(t)
	t.Setenv("DSN", db.DSN)
	t.Setenv("GIT_DIR", t.TempDir()) // as in a source archive
	var stdout bytes.Buffer
	args := []string{"--transactions=200", "--handovers=2", "--interval=100ms"}
	if code := run(t.Context(), args, &stdout, t.Output()); code != 0 {
		t.Errorf("exit code %d", code)
	}
	for _, w := range ways() {
		if !strings.Contains(stdout.String(), "\n| "+w.name+" | ") {
			t.Errorf("no line for %s in\n%s", w.name, &stdout)
		}
	}
	if got := stdout.String(); !strings.Contains(got, " is left out") || strings.Contains(got, "in turns") {
		t.Errorf("want a note instead of a line for the baseline in\n%s", got)
	}
	var left int
	err := db.Connect(t).QueryRow(t.Context(), "SELECT count(*) FROM pg_namespace WHERE nspname = $1", schema).Scan(&left)
	if err != nil || left != 0 {
		t.Errorf("schema %s: %d left, %v", schema, left, err)
	}
}

func TestProofRejectsUselessValues(t *testing.T) {
	for _, flag := range []string{"--transactions=0", "--handovers=0", "--interval=0s", "--unknown"} {
		if code := run(t.Context(), []string{flag}, t.Output(), t.Output()); code != 2 {
			t.Errorf("%s: exit code %d, want 2", flag, code)
		}
	}
}

func TestVerdictNeedsLateTransactionsWithoutTheGuardOnly(t *testing.T) {
	for _, test := range []struct {
		plain, guarded int // late transactions
		isProof        bool
	}{{plain: 1, isProof: true}, {plain: 1, guarded: 1}, {guarded: 1}, {}} {
		results := []result{{tally: tally{late: test.plain}}, {way: way{isGuarded: true}, tally: tally{late: test.guarded}}}
		if err := verdict(results); (err == nil) != test.isProof {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

func TestTableShowsSharesAndMedians(t *testing.T) {
	seconds := func(n ...time.Duration) []time.Duration {
		for i := range n {
			n[i] *= time.Second
		}
		return n
	}
	got := table([]result{{
		way: way{name: "a lock loop"}, tally: tally{late: 1, committed: 3},
		takeovers: seconds(9, 1, 2),
	}})
	if want := "| a lock loop | 1 of 3 | 33 % | 2.0 s |\n"; !slices.Contains(strings.SplitAfter(got, "\n"), want) {
		t.Errorf("%s\nwant the line\n%s", got, want)
	}
}
