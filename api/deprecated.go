// Package api serves the exporter's status page and HTTP API inside your own program. openapi.yaml describes the JSON.
// Goroutines may share everything in it, except [Changes].
//
// Deprecated: Run leader-exporter, and use its HTTP API.
package api

import (
	"cmp"
	"log/slog"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/history"
	current "github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/exporter/web"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Config configures the handler that [New] returns.
type Config struct {
	Targets func() []Target // the current targets
	History History
	Events  *Events
	Version string // for the status page
	Logger  *slog.Logger
}

// History provides past terms. [history.Recorder] implements it.
type History interface {
	Terms(q history.Query) (history.Page, error)
}

// New returns a handler for / and for the paths below /api/ and /static/.
func New(cfg Config) http.Handler {
	all := web.New(web.Config{
		Targets: func() []status.Target { return convert(cfg.Targets(), Target.current) },
		Metrics: prometheus.NewRegistry(), History: currentHistory{cfg.History}, Events: cmp.Or(cfg.Events, &Events{}).log,
		Version: cfg.Version, Logger: cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler)),
	})
	mux := http.NewServeMux()
	for _, path := range []string{"/{$}", "/api/", "/static/"} {
		mux.Handle(path, all)
	}
	return mux
}

// currentHistory implements [web.History].
type currentHistory struct{ History }

func (currentHistory) Err() error { return nil }

func (h currentHistory) Terms(q current.Query) (current.Page, error) {
	page, err := h.History.Terms(history.Query(q))
	result := currentPage(page)
	current.RestoreGaps(h.History, result.Terms)
	return result, err
}

func currentPage(page history.Page) current.Page {
	return current.Page{Next: page.Next, Terms: convert(page.Terms, func(e history.Entry) current.Entry {
		return current.Entry{Target: e.Target, Term: current.FromDeprecated(e.Term)}
	})}
}

// Term is a period in which one session held a lock exclusively.
type Term status.Term

// TermsAnswer is the response of /api/v1/terms.
type TermsAnswer struct {
	Terms []Term `json:"terms"`
	Next  string `json:"next,omitempty"`
}

// TermsOf converts a page of the history. The targets tell which terms are ongoing.
func TermsOf(page history.Page, targets []Target) TermsAnswer {
	answer := TermsAnswer{Terms: []Term{}, Next: page.Next}
	for _, t := range status.NewTermsResponse(currentPage(page), convert(targets, Target.current)).Terms {
		answer.Terms = append(answer.Terms, Term(t))
	}
	return answer
}

// Problem is the body of an error response.
type Problem web.Problem

// Events feeds /api/v1/events.
type Events struct{ log *web.Events }

// NewEvents returns an Events for one handler, which does the logging.
func NewEvents(*slog.Logger) *Events { return &Events{web.NewEvents()} }

// Note sends what a snapshot changes, without waiting for clients.
func (e *Events) Note(target Target, s lockwatch.Snapshot) {
	e.log.Note(target.current(), currentSnapshot(s, time.Now()))
}

// Remove sends that a target is no longer watched.
func (e *Events) Remove(target string) { e.log.Remove(target) }

// Close ends all streams, and refuses new ones.
func (e *Events) Close() { e.log.Close() }

func convert[From, To any](values []From, one func(From) To) (converted []To) {
	for _, value := range values {
		converted = append(converted, one(value))
	}
	return converted
}
