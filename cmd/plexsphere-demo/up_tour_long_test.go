//go:build long

package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// story waits for the end of the tour. It returns the tour's lines without times, and without the numbers of replicas
// and processes.
func (d *demo) story(t *testing.T) string {
	t.Helper()
	for _, step := range []string{"Step 1", "Step 2", "Step 3"} {
		d.await(t, step) // each gets its own patience
	}
	lines := d.await(t, `(?s)(Step 1 of 3.*The tour is over[^\n]*)\n`)[1]
	lines = regexp.MustCompile(`\n\S+  `).ReplaceAllString(lines, "\n")
	return regexp.MustCompile(`(plexsphere-|process )\d+`).ReplaceAllString(lines, "${1}N")
}

const wholeStory = `Step 1 of 3: The leader is killed.
plexsphere-N (process N) was killed. It led, so another replica takes over.
plexsphere-N is back (process N)
  Now the sum is 1, and the exporter sees plexsphere-N hold the lock. Nobody was paged.
Step 2 of 3: Nobody leads, because an intruder takes the lock.
  Now the sum is 0, and the exporter sees intruder hold the lock. Waiting for the page.
  PAGE BackgroundLeaderMissing: No leader is seen for deployment demo.
  The intruder leaves.
  RESOLVED BackgroundLeaderMissing
  Now the sum is 1, and the exporter sees plexsphere-N hold the lock.
Step 3 of 3: Two replicas lead, because one is given another database.
  Now the sum is 2, and the exporter sees plexsphere-N hold the lock. Waiting for the page.
  PAGE BackgroundLeaderMultiple: Several replicas lead the background work of deployment demo.
  plexsphere-N gets the right database back.
  RESOLVED BackgroundLeaderMultiple
  Now the sum is 1, and the exporter sees plexsphere-N hold the lock.
The tour is over: 3 of 3 steps went as described. The demo keeps running.`

// The tour of "make demo" shows a takeover and both pages, and spares a leader in the tutorial's database. Afterwards,
// the command that the demo suggests works, and the demo passes its own checks.
func TestLongTourShowsBothPages(t *testing.T) {
	t.Parallel()
	d := startDemo(t, strings.Fields(strings.TrimPrefix(upExample, "plexsphere-demo up")+" --duration=5s")...)
	tutorial, err := pgx.Connect(t.Context(), d.await(t, `An empty database for your own replicas: (\S+)`)[1])
	if err != nil {
		t.Fatal(err)
	}
	defer tutorial.Close(t.Context())
	if _, err := tutorial.Exec(t.Context(), "SELECT pg_advisory_lock(1886156915, 1)"); err != nil {
		t.Fatal(err)
	}

	doctor := d.await(t, `whether it would page you: (.*)\n`)[1]
	for _, line := range []string{"Step 2", "Step 3", "Now the sum is 2"} {
		d.await(t, line) // each gets its own patience
	}
	pgtest.Eventually(t, patience, "doctor shows the sum of the third step", func() (bool, string) {
		out, _ := rig.Tool(t, "sh", "-c", doctor) // it fails once the page fires
		return strings.Contains(out, "The gauges add up to 2 ") && strings.Contains(out, "two leaders: yes"), out
	})

	if diff := cmp.Diff(wholeStory, d.story(t)); diff != "" {
		t.Fatalf("the tour (-want +got):\n%s\n%s", diff, d.Out)
	}
	var tables int
	err = tutorial.QueryRow(t.Context(), "SELECT count(*) FROM pg_stat_user_tables").Scan(&tables)
	if err != nil || tables > 0 {
		t.Errorf("the tutorial's database has %d tables, or its session has ended: %v", tables, err)
	}
	leader := d.await(t, `(?s)The tour is over.*kill the leader: kill -9 (\d+)`)[1]
	d.kill(t, leader)
	d.await(t, fmt.Sprintf(`(?s)\(process %s\) was killed. It led.*\d leads`, leader))
	d.requireExit(t, exitOK)
}

// Somebody has silenced the first page. Its step says so and heals its fault, and the tour goes on.
func TestLongTourSaysWhyAStepFails(t *testing.T) {
	t.Parallel()
	d := startDemo(t, "--tour", "--check-interval=500ms", "--replicas=2")
	url := d.await(t, `Alertmanager +process \d+ +(\S+)`)[1]
	if out, err := rig.Tool(t, "amtool", "--alertmanager.url="+url, "silence", "add", "--author=test", "--comment=test",
		"alertname=BackgroundLeaderMissing"); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	const why = "after 40s, BackgroundLeaderMissing fires in Prometheus, but Alertmanager has not sent it"
	want := strings.NewReplacer(
		"PAGE BackgroundLeaderMissing: No leader is seen for deployment demo.", "FAILED: "+why,
		"  RESOLVED BackgroundLeaderMissing\n", "", "3 of 3 steps", "2 of 3 steps",
	).Replace(wholeStory)
	if diff := cmp.Diff(want, d.story(t)); diff != "" {
		t.Fatalf("the tour (-want +got):\n%s\n%s", diff, d.Out)
	}
	d.await(t, `Ctrl-C stops everything`)
	d.interrupt(t, exitBroken)
	d.await(t, `plexsphere-demo: step 2 of the tour failed: `+why)
}

// Ctrl-C during the fault of each step is no failure, and leaves no processes or files.
func TestLongTourCanBeInterruptedInEachStep(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"was killed", "the sum is 0", "the sum is 2"} {
		t.Run(fault, func(t *testing.T) {
			d := startDemo(t, "--tour", "--check-interval=500ms")
			d.await(t, fault)
			d.interrupt(t, exitOK)
			if out := d.Out.String(); strings.Contains(out, "FAILED") || strings.Contains(out, "The tour is over") {
				t.Errorf("the tour went on:\n%s", out)
			}
		})
	}
}
