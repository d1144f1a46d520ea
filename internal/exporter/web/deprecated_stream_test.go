package web_test

import (
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/exporter/web"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// withEvents gives the rig a handler that has the event stream.
func withEvents(r *rig) *web.Events {
	events := web.NewEvents()
	r.handler = web.New(web.Config{
		Targets: func() []status.Target { return r.targets }, Metrics: prometheus.NewRegistry(), History: r.store,
		Events: events, Logger: slog.New(slog.DiscardHandler),
	})
	return events
}

// listen opens a stream. The function requires that these events have come since its last call, and returns the ID of
// the last one.
func listen(t *testing.T, r *rig, query, lastID string) func(names string) string {
	t.Helper()
	request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/api/v1/events"+query, nil)
	request.Header.Set("Last-Event-ID", lastID)
	response, read := httptest.NewRecorder(), 0
	go r.handler.ServeHTTP(response, request)
	return func(want string) (id string) {
		t.Helper()
		synctest.Wait()
		text := response.Body.String()[read:]
		read += len(text)
		var names []string
		message := regexp.MustCompile(`(?:id: (.+)\nevent: (.+)\ndata: {.*}|(:) .*)\n\n`)
		for _, m := range message.FindAllStringSubmatch(text, -1) {
			id, names = m[1], append(names, m[2]+m[3])
		}
		if strings.Join(names, " ") != want {
			t.Errorf("want the events %q:\n%.2000s", want, text)
		}
		synctest.Wait() // the stream may write again
		return id
	}
}

func TestStreamSendsTheStateAndThenEachChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "one", "two")
		events := withEvents(r)
		poll := func(s lockwatch.Snapshot) {
			r.poll(t, "one", s)
			events.Note(r.targets[0], s)
		}
		poll(free())
		all, two := listen(t, r, "", ""), listen(t, r, "?target=two&datname=db", "")
		first := all("reset lock lock")
		two("reset lock")
		poll(free())
		all("")
		poll(heldBy(7, "a\n\nevent: reset", time.Now(), true))
		all("term lock")
		poll(lockwatch.Snapshot{}) // the database was dropped
		events.Remove("two")
		last := all("removed removed")
		two("removed")

		listen(t, r, "", first)(": term lock removed removed")
		listen(t, r, "", last)(":")
		for _, unknown := range []string{"1", "other-1", last + "0", last + "x"} {
			listen(t, r, "", unknown)("reset lock")
		}
	})
}

func TestStreamsHaveLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		events := withEvents(r)
		quiet := listen(t, r, "?target=quiet", "")
		time.Sleep(15 * time.Second)
		quiet("reset :")
		first := listen(t, r, "?target=quiet", "")("reset")
		for i := range 16<<10 + 1 {
			if events.Remove("other"); i == 100 {
				synctest.Wait() // the two streams must not fall behind
			}
		}
		listen(t, r, "", first)("reset")
		for range 497 {
			listen(t, r, "", "")
		}
		synctest.Wait()
		for path, want := range map[string]int{"/api/v1/events": 503, "/api/v1/locks": 200, "/metrics": 200} {
			if got := r.get(path).Code; got != want {
				t.Errorf("%s beside 500 streams: status %d, want %d", path, got, want)
			}
		}
		events.Close()
		synctest.Wait()
		if got := r.get("/api/v1/events").Code; got != http.StatusServiceUnavailable {
			t.Errorf("status %d after Close", got)
		}
	})
}

// pipeResponse sends a response over a connection without a buffer.
type pipeResponse struct{ net.Conn }

func (pipeResponse) Header() http.Header { return make(http.Header) }
func (pipeResponse) WriteHeader(int)     {}
func (pipeResponse) Flush()              {}

func TestSlowClientsLoseTheirStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		events := withEvents(r)
		for name, meanwhile := range map[string]func(){
			"reads nothing": func() { time.Sleep(11 * time.Second) },
			"falls behind": func() {
				for range 16<<10 + 1 {
					events.Remove("other")
				}
			},
		} {
			client, server := net.Pipe()
			go func() {
				defer server.Close()
				r.handler.ServeHTTP(pipeResponse{server}, httptest.NewRequest(http.MethodGet, "/api/v1/events", nil))
			}()
			synctest.Wait()
			meanwhile()
			_ = client.SetReadDeadline(time.Now().Add(time.Second))
			if text, err := io.ReadAll(client); err != nil || strings.Contains(string(text), "removed") {
				t.Errorf("the stream of a client that %s goes on: %v", name, err)
			}
		}
		events.Close()
	})
}
