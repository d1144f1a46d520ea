package lockwatch

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
)

func TestEachCauseOfAnOutageIsLoggedOnce(t *testing.T) {
	closed := errors.New("closed port")
	plain := errors.New("no TLS")
	login := &pgconn.PgError{Code: "28P01"}
	reset := func(port int) error { return fmt.Errorf("reset at port %d", port) }

	var endless []error
	for n := range 100 {
		endless = append(endless, errors.New(strings.Repeat("x", n+1)))
	}

	for name, test := range map[string]struct {
		polls []error
		lines int
		last  error
	}{
		"one cause":                {[]error{closed, closed, closed}, 1, closed},
		"another cause":            {[]error{closed, closed, plain, plain}, 2, plain},
		"two causes in turn":       {[]error{closed, plain, closed, plain}, 2, plain},
		"only numbers differ":      {[]error{reset(9999), reset(40001)}, 1, reset(9999)},
		"the next outage":          {[]error{closed, plain, nil, closed, plain}, 4, plain},
		"an earlier reason":        {[]error{login, closed, login, login}, 3, login},
		"endless causes":           {endless, 10, endless[9]},
		"a reason after ten lines": {append(endless[:20:20], login), 11, login},
	} {
		log := &logtest.Lines{}
		transitions := transitionLog{logger: slog.New(log)}
		for _, err := range test.polls {
			transitions.logPoll(Snapshot{Err: err}, nil)
		}

		got := log.With("WARN target down")
		if len(got) != test.lines || !strings.Contains(got[len(got)-1], test.last.Error()) {
			t.Errorf("%s: %q, want %d lines, the last with %q", name, got, test.lines, test.last)
		}
	}
}

func TestOnlyMissingDatabasesAreAWarning(t *testing.T) {
	log := &logtest.Lines{}
	transitions := transitionLog{logger: slog.New(log)}
	for _, missing := range [][]string{nil, {"shop"}, {"shop"}, nil, nil, {"shop"}} {
		transitions.logPoll(Snapshot{}, missing)
	}

	if got := log.With("WARN"); len(got) != 2 || len(log.With("databases=[shop]")) != 2 {
		t.Errorf("%q, want a warning for each of the two times that the database went missing", got)
	}
}
