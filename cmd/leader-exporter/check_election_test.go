package main

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

func wantCheck(t *testing.T, wantCode int, pattern string, args ...string) {
	t.Helper()
	code, stdout, stderr := command(t, append([]string{"check", "--poll.timeout=30s"}, args...)...)
	if code != wantCode || !regexp.MustCompile(pattern).MatchString(stdout+stderr) {
		t.Errorf("check %q: exit code %d, want %d and %s\n%s%s", args, code, wantCode, pattern, stdout, stderr)
	}
}

func TestCheckTakesAnElection(t *testing.T) {
	db := pgtest.Database(t)
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	billing, _ := lockkey.Named("billing")
	hold(t, db.DSN)
	const onlyRow = `^TARGET.*\n\S+ +\S+ +%s +%s +%s .*\n(leader-exporter.*\n)*$`
	held := fmt.Sprintf(onlyRow, "background-leader", "1886156915/1", "held")
	free := fmt.Sprintf(onlyRow, "background-leader/billing", billing, "unheld")
	wantCheck(t, exitNoLeader, free, "--election=billing")
	wantCheck(t, exitFailed, "--election=no name: ", "--election=no name")
	t.Setenv("LEADER_EXPORTER_ELECTION", "billing")
	wantCheck(t, exitOK, held, "--election=background-leader")
	wantCheck(t, exitOK, held, "--election=plxs/1")

	t.Setenv("LEADER_EXPORTER_ELECTION", "")
	file := "--config.file=" + string(newTestFile(t, `targets: [
  {name: a, dsn: "${LEADER_EXPORTER_DSN}", locks: [{election: ""}, {name: migration, key: "42"}]},
  {name: b, dsn: "${LEADER_EXPORTER_DSN}", locks: [{election: billing}]}]`))
	wantCheck(t, exitOK, held, file, "--election=background-leader")
	wantCheck(t, exitNoLeader, free, file, "--election=billing")
	wantCheck(t, exitNoLeader, fmt.Sprintf(onlyRow, "migration", "42", "unheld"), file, "--election=migration")
	wantCheck(t, exitFailed, "--election=biling: .* has only background-leader, billing, migration", file,
		"--election=biling")
}

func TestCheckNamesASlowPasswordCommand(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	t.Setenv("LEADER_EXPORTER_PASSWORD_COMMAND", "sleep 0.2; echo secret")
	wantCheck(t, exitFailed, "LEADER_EXPORTER_PASSWORD_COMMAND: the command took .*: raise --poll.timeout",
		"--poll.timeout=100ms")
}
