package web

import (
	_ "embed" // for openapi.yaml
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

//go:embed openapi.yaml
var openAPI []byte

// serveOpenAPI returns the description of the API.
func serveOpenAPI(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/yaml")
	_, _ = w.Write(openAPI)
}

func methodNotAllowed(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Allow", "GET, HEAD")
	writeError(w, http.StatusMethodNotAllowed, fmt.Errorf("method %.40s: want GET or HEAD", r.Method))
}

func notFound(w http.ResponseWriter, r *http.Request) {
	writeError(w, http.StatusNotFound, fmt.Errorf("path %.100s: unknown, see /api/v1/openapi.yaml", r.URL.Path))
}

// LocksResponse is the response of /api/v1/locks.
type LocksResponse struct {
	Locks   []status.Lock        `json:"locks"`
	Targets []status.TargetState `json:"targets"`
}

func (h *handler) locks(w http.ResponseWriter, r *http.Request) {
	names, err := parseQuery(r.URL.RawQuery, "target", "datname", "lock")
	if err != nil {
		writeError(w, http.StatusBadRequest, err)
		return
	}

	response := LocksResponse{Locks: []status.Lock{}, Targets: []status.TargetState{}}
	for _, target := range h.cfg.Targets() {
		if !matches(names.Get("target"), target.Name) {
			continue
		}

		s := target.Snapshot()
		response.Targets = append(response.Targets, target.State(s))
		for _, lock := range target.LockStates(s) {
			// A lock whose database is unknown may be the one that the client asks for.
			inDatabase := lock.Datname == "" || matches(names.Get("datname"), lock.Datname)
			if inDatabase && matches(names.Get("lock"), lock.Lock) {
				response.Locks = append(response.Locks, lock)
			}
		}
	}

	writeJSON(w, response)
}

func (h *handler) terms(w http.ResponseWriter, r *http.Request) {
	query, err := termsQuery(r.URL.RawQuery)
	if err != nil {
		writeError(w, http.StatusBadRequest, err)
		return
	}

	page, err := h.cfg.History.Terms(query)
	switch {
	case errors.Is(err, history.ErrBadCursor):
		writeError(w, http.StatusBadRequest, fmt.Errorf("parameter cursor: %w", history.ErrBadCursor))
		return
	case errors.Is(err, history.ErrBadRange):
		writeError(w, http.StatusBadRequest, errors.New("parameters from and to: from is after to"))
		return
	case err != nil:
		h.cfg.Logger.ErrorContext(r.Context(), "cannot read the history", slog.Any("error", err))
		writeError(w, http.StatusInternalServerError, errors.New("cannot read the history, see the log"))
		return
	}

	writeJSON(w, status.CurrentTerms(h.cfg.Targets()).Convert(page))
}

// termsQuery parses the parameters of /api/v1/terms.
func termsQuery(raw string) (history.Query, error) {
	values, err := parseQuery(raw, "target", "datname", "lock", "from", "to", "gaps", "limit", "cursor")
	if err != nil {
		return history.Query{}, err
	}

	q := history.Query{
		Target: values.Get("target"), Datname: values.Get("datname"), Lock: values.Get("lock"), Cursor: values.Get("cursor"),
	}
	var problems []error

	for name, bound := range map[string]*time.Time{"from": &q.From, "to": &q.To} {
		if text := values.Get(name); text != "" {
			*bound, err = time.Parse(time.RFC3339Nano, text)
			if err != nil {
				problems = append(problems, fmt.Errorf("parameter %s: %.40q is not an RFC 3339 time, such as 2026-12-02T15:04:05Z",
					name, text))
			}
		}
	}

	text := values.Get("gaps")
	q.Gaps = text == "true"
	if !q.Gaps && text != "false" && text != "" {
		problems = append(problems, fmt.Errorf("parameter gaps: %.40q is neither true nor false", text))
	}

	if text := values.Get("limit"); text != "" {
		q.Limit, err = strconv.Atoi(text)
		if err != nil || q.Limit < 1 || q.Limit > status.MaxTerms {
			problems = append(problems, fmt.Errorf("parameter limit: %.40q is not an integer from 1 to %d",
				text, status.MaxTerms))
		}
	}

	return q, errors.Join(problems...)
}

// maxProblems is the maximum number of mistakes in an error response.
const maxProblems = 3

// parseQuery parses a query string. It returns an error if a parameter is malformed, unknown or repeated.
func parseQuery(raw string, known ...string) (url.Values, error) {
	var problems []error
	values := make(url.Values)
	for pair := range strings.SplitSeq(raw, "&") {
		one, err := url.ParseQuery(pair)
		if err != nil {
			problems = append(problems, fmt.Errorf("query: %.40q: %w", pair, err))
		}

		for name, given := range one {
			switch {
			case !slices.Contains(known, name):
				problems = append(problems,
					fmt.Errorf("parameter %.40s: unknown, want one of %s", name, strings.Join(known, ", ")))
			case values.Has(name):
				problems = append(problems, fmt.Errorf("parameter %s: set more than once", name))
			}
			values[name] = given
		}

		if len(problems) >= maxProblems {
			break
		}
	}

	return values, errors.Join(problems...)
}

// matches reports whether a parameter selects the name. An empty parameter selects all names.
func matches(wanted, name string) bool { return wanted == "" || wanted == name }

func writeJSON(w http.ResponseWriter, response any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_ = json.NewEncoder(w).Encode(response)
}

// Problem is the body of an error response.
type Problem struct {
	Error string `json:"error"`
}

func writeError(w http.ResponseWriter, code int, err error) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(Problem{Error: strings.ReplaceAll(err.Error(), "\n", "; ")})
}
