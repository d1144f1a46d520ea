package lockwatch

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

const (
	createRole     = "CREATE ROLE $ LOGIN IN ROLE pg_read_all_stats;"
	dropRole       = "DROP OWNED BY $; DROP ROLE $;"
	revokeFunction = "REVOKE EXECUTE ON FUNCTION pg_stat_get_activity FROM public;"
	grantFunction  = "GRANT EXECUTE ON FUNCTION pg_stat_get_activity TO $;"
)

// login is a watcher with its own role, whose lock has a holder.
type login struct {
	manual
	admin  *pgx.Conn
	holder *pgx.Conn
	role   string
}

func newLogin(t *testing.T, server *pgserver.Server, withTerm bool) login {
	t.Helper()
	db := pgtest.On(t, server)
	w := newManual(t, strings.Replace(db.DSN, "postgres@", db.Name+"@", 1))

	return login{w, db.Connect(t), lead(t, db, withTerm), db.Name}
}

// exec runs statements as a superuser, with the role in place of $.
func (l login) exec(sql string) {
	l.t.Helper()
	if _, err := l.admin.Exec(l.t.Context(), strings.ReplaceAll(sql, "$", l.role)); err != nil {
		l.t.Fatal(err)
	}
}

// read runs a poll that reads pg_locks, and reports whether the holder is visible. The first term must go on.
func (l login) read() (isVisible bool) {
	l.t.Helper()
	l.budget = newBudget(l.cfg)
	l.wantPoll("a reading", true, true)

	state := l.snapshot.Load().Locks[0]
	if state.Terms != 1 || state.Unheld != 0 {
		l.t.Fatalf("%+v, want the first term", state)
	}

	return state.Holder().Visible
}

func TestWatcherSeesTheHolderAgainIfANewConnectionWould(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})

	for name, c := range map[string]struct{ setUp, hide, repair string }{
		"the role is replaced":     {createRole, dropRole, createRole},
		"the membership returns":   {createRole, "REVOKE pg_read_all_stats FROM $", "GRANT pg_read_all_stats TO $"},
		"the function returns":     {createRole, revokeFunction, grantFunction},
		"the function's role, too": {createRole + revokeFunction + grantFunction, dropRole, createRole + grantFunction},
	} {
		for _, withTerm := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " ", withTerm), func(t *testing.T) {
				w := newLogin(t, server, withTerm)
				w.exec(c.setUp)
				if !w.read() {
					t.Fatal("the holder is hidden from the start")
				}

				w.exec(c.hide)
				w.poll()
				checkAndPoll(t, w.Watcher)
				if w.read() {
					t.Fatal("the holder is visible without the privilege")
				}

				w.exec(c.repair)
				checkAndPoll(t, w.Watcher)
				if !w.read() {
					t.Error("the holder stays hidden")
				}

				w.budget.readAt = time.Now().Add(time.Hour)
				w.wantPoll("afterwards", true, false)
			})
		}
	}
}

func TestWatcherSeesAHolderInSharedModeAgain(t *testing.T) {
	w := newLogin(t, pgtest.Cluster(t, pgserver.Options{}), false)
	unlockAll(t, w.holder)
	w.exec(createRole + revokeFunction + "SELECT pg_advisory_lock_shared(1886156915, 1)")
	w.poll()

	w.exec(grantFunction)
	checkAndPoll(t, w.Watcher)

	if got := w.snapshot.Load().Locks[0].SharedBy; got == nil || !got.Visible {
		t.Errorf("holder %+v, want a visible one", got)
	}
}

func TestLoginThatDoesNotChangeCostsNoReading(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})

	for _, setUp := range []string{createRole, "CREATE ROLE $ LOGIN", createRole + revokeFunction} {
		w := newLogin(t, server, true)
		w.exec(setUp)
		isVisible := w.read()
		session := w.conn.PID()
		statement := w.conn.statement

		w.follower.isDue = true
		w.budget.readAt = time.Now().Add(time.Hour)
		w.wantPoll(setUp, true, false)

		if isKept := w.conn.PID() == session; isKept != isVisible {
			t.Errorf("%s: the holder is visible: %v, but the session is kept: %v", setUp, isVisible, isKept)
		}
		if w.conn.statement != statement {
			t.Errorf("%s: the next reading calls a refused function again", setUp)
		}
	}
}
