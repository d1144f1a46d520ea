package web

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

const (
	heartbeatInterval = 15 * time.Second
	sendTimeout       = 10 * time.Second
)

var errBehind = errors.New("the client has fallen behind")

// handleEvents registers the deprecated stream of server-sent events. Streams take turns with the pages to describe the
// current state, but never while they wait for a client.
func (h *handler) handleEvents(mux *http.ServeMux, pages semaphore) {
	mux.HandleFunc("/api/v1/events", methodNotAllowed)
	mux.HandleFunc("GET /api/v1/events", func(w http.ResponseWriter, r *http.Request) {
		filter, err := parseQuery(r.URL.RawQuery, "target", "datname", "lock")
		if err != nil {
			writeError(w, http.StatusBadRequest, err)
			return
		}

		if h.cfg.Events == nil || !h.cfg.Events.admit() {
			w.Header().Set("Retry-After", "5")
			writeError(w, http.StatusServiceUnavailable, errors.New("too many streams, or the exporter is stopping"))
			return
		}
		defer func() { <-h.cfg.Events.streams }()

		w.Header().Set("Content-Type", "text/event-stream")
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Accel-Buffering", "no") // for nginx
		if r.Method == http.MethodHead {
			return
		}

		s := &stream{events: h.cfg.Events, w: w, filter: filter}
		s.begin(r.Header.Get("Last-Event-ID"), h.cfg.Targets, pages)
		s.follow(r.Context())
		if errors.Is(s.err, errBehind) || errors.Is(s.err, os.ErrDeadlineExceeded) {
			h.cfg.Logger.DebugContext(r.Context(), "ended the events of a slow client", slog.String("client", r.RemoteAddr))
		}
	})
}

// admit takes a place in streams, if there is one.
func (e *Events) admit() bool {
	select {
	case <-e.closed:
		return false
	default:
	}
	select {
	case e.streams <- struct{}{}:
		return true
	default:
		return false
	}
}

// stream is the response to one client.
type stream struct {
	events   *Events
	w        http.ResponseWriter
	filter   url.Values
	position int   // number of the last event that the client knows
	err      error // ends the stream
}

// begin sends a reset and the state of each lock, unless the client can continue after its last event.
func (s *stream) begin(lastID string, targets func() []status.Target, turn semaphore) {
	_ = http.NewResponseController(s.w).SetReadDeadline(time.Time{}) // the server's timeout would end the stream
	s.events.activate(targets)

	var found bool
	s.position, found = s.events.find(lastID)
	if found {
		s.write(": resumed\n\n")
		return
	}

	s.send(event{text: eventText("reset", struct{}{})})
	for _, target := range targets() {
		if s.err == nil && matches(s.filter.Get("target"), target.Name) {
			for _, e := range stateEvents(target, turn) {
				s.send(e)
			}
		}
	}
}

func stateEvents(target status.Target, turn semaphore) (events []event) {
	turn <- struct{}{}
	defer func() { <-turn }()
	for _, lock := range target.LockStates(target.Snapshot()) {
		events = append(events, lockEvent(lock))
	}
	return events
}

// follow sends new events until the client or the exporter stops.
func (s *stream) follow(ctx context.Context) {
	heartbeat := time.NewTicker(heartbeatInterval)
	defer heartbeat.Stop()

	for s.err == nil {
		events, added := s.events.after(s.position)
		if added == nil {
			s.err = errBehind
			return
		}

		for _, e := range events {
			s.position++
			s.send(e)
		}
		if len(events) > 0 {
			continue
		}

		select {
		case <-added:
		case <-heartbeat.C:
			s.write(": heartbeat\n\n")
		case <-s.events.closed:
			return
		case <-ctx.Done():
			return
		}
	}
}

func (s *stream) send(e event) {
	selects := func(parameter, name string) bool { return name == "" || matches(s.filter.Get(parameter), name) }
	if selects("target", e.target) && selects("datname", e.datname) && selects("lock", e.lock) {
		s.write(fmt.Sprintf("id: %s%d\n%s", s.events.prefix, s.position, e.text))
	}
}

func (s *stream) write(text string) {
	if s.err != nil {
		return
	}

	control := http.NewResponseController(s.w)
	_ = control.SetWriteDeadline(time.Now().Add(sendTimeout))
	_, err := io.WriteString(s.w, text)

	s.err = errors.Join(err, control.Flush())
	if s.err == nil {
		_ = control.SetWriteDeadline(time.Time{}) // with HTTP/2, it would also end a quiet stream
	}
}
