package api_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/api"
	"github.com/plexsphere/leader-exporter/history"
	"github.com/plexsphere/leader-exporter/internal/testing/golden"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

type source lockwatch.Snapshot

func (s *source) Snapshot() lockwatch.Snapshot { return lockwatch.Snapshot(*s) }

// held returns a snapshot with only the fields of the first release.
func held() lockwatch.Snapshot {
	term := lockwatch.Term{Datname: "db", Lock: "l", LastSeen: time.Now(), Holder: lockwatch.Holder{
		PID: 7, ApplicationName: "shop", Visible: true, TermStart: time.Now(), HeartbeatAge: 2 * time.Second,
	}}
	return lockwatch.Snapshot{
		Up: true, At: time.Now(), Interval: time.Second, Changes: []lockwatch.Term{term},
		Locks: []lockwatch.LockState{{Datname: "db", Lock: "l", Known: true, Holders: 1, Term: &term}},
	}
}

func get(h http.Handler, path string) string {
	response := httptest.NewRecorder()
	h.ServeHTTP(response, httptest.NewRequest(http.MethodGet, path, nil))
	return response.Body.String()
}

func contains(t *testing.T, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("no %s in %v", want, got)
	}
}

func TestHandlerServesWhatAnOlderProgramNotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, err := history.Open(history.Config{})
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = store.Close() }()
		state, logger := &source{}, slog.New(slog.DiscardHandler)
		targets := []api.Target{{Name: "a", Locks: []lockwatch.Lock{{Name: "l"}}, Source: state}}
		recorder, events := history.NewRecorder(store, logger), api.NewEvents(logger)
		h := api.New(api.Config{Targets: func() []api.Target { return targets }, History: recorder, Events: events})
		contains(t, get(h, "/api/v1/locks"), "not polled yet")
		stream := make(chan string)
		go func() { stream <- get(h, "/api/v1/events") }()
		synctest.Wait()
		*state = source(held())
		recorder.Note("a", held())
		events.Note(targets[0], held())
		synctest.Wait()
		events.Close()
		contains(t, <-stream, `"start":"2000-01-01T00:00:00Z"`)
		contains(t, get(h, "/"), "shop leads")
		contains(t, get(h, "/api/v1/locks"), `"term_start":"2000-01-01T00:00:00Z","heartbeat_age_seconds":2`)
		contains(t, get(h, "/api/v1/terms"), `"ongoing":true`)
		contains(t, get(h, "/api/v1/terms?cursor=x"), "parameter cursor")
		contains(t, get(h, "/metrics"), "404 page")
		page, _ := store.Terms(history.Query{})
		contains(t, api.TermsOf(page, targets).Terms[0].Ongoing, "true")
	})
}

func TestHandlerServesTheGapsOfTheRecorder(t *testing.T) {
	store, err := history.Open(history.Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = store.Close() }()
	s, recorder := held(), history.NewRecorder(store, nil)
	s.Locks[0].Verdict, s.Locks[0].Streak = lockwatch.VerdictSilent, lockwatch.Streak{Start: s.At, End: s.At}
	recorder.Note("a", s)
	for _, terms := range []api.History{store, recorder} {
		h := api.New(api.Config{Targets: func() []api.Target { return nil }, History: terms})
		contains(t, get(h, "/api/v1/terms"), `"cause":"silent"`)
	}
}

func TestChangesReportsEachStateOnce(t *testing.T) {
	var changes api.Changes
	s, target := held(), api.Target{Name: "a", Locks: []lockwatch.Lock{{Name: "l"}}}
	after := func(d time.Duration) string { return fmt.Sprint(changes.Of("a", target.LocksOf(s, s.At.Add(d)))) }
	contains(t, after(0), "[a l db: held by backend 7, shop] []")
	contains(t, after(time.Second), "[] []")
	changes.Forget("a")
	contains(t, after(0), "held by")
	contains(t, after(time.Hour), "[a l: unknown: the last poll ended 1h0m0s ago] []")
	contains(t, fmt.Sprint(changes.Of("a", nil)), "[] [a l: no longer watched a l db: no longer watched]")
}

func TestOpenAPIFileIsTheOneThatIsServed(t *testing.T) {
	const header = "# Made from internal/exporter/web/openapi.yaml by make generate. DO NOT EDIT.\n"
	golden.Require(t, "../openapi.yaml", header+get(api.New(api.Config{}), "/api/v1/openapi.yaml"))
}
