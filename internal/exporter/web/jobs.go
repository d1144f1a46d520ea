package web

import (
	"net/http"
	"net/url"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/jobs"
)

// How long a request waits for a reading of the jobs. The page waits less, because it soon asks again.
const (
	pagePatience = 300 * time.Millisecond
	apiPatience  = 2 * time.Second
)

// JobsResponse is the response of /api/v1/jobs.
type JobsResponse struct {
	Jobs     []jobs.Job     `json:"jobs"`
	Problems []jobs.Problem `json:"problems"`
}

// withJobs refreshes the jobs that an address selects, and then calls next. Put it in front of the semaphore, so that
// no other request waits meanwhile.
func (h *handler) withJobs(patience time.Duration, selected func(*url.URL) url.Values, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		jobs.Refresh(r.Context(), h.readers(selected(r.URL)), patience)
		next.ServeHTTP(w, r)
	})
}

// allTargets selects all jobs, whatever the address says.
func allTargets(*url.URL) url.Values { return nil }

// readers returns the readers of the targets that the parameters select.
func (h *handler) readers(names url.Values) (selected []*jobs.Reader) {
	if h.cfg.Jobs == nil {
		return nil
	}
	for _, reader := range h.cfg.Jobs() {
		if lock := names.Get("lock"); matches(names.Get("target"), reader.Target()) && (lock == "" || reader.HasLock(lock)) {
			selected = append(selected, reader)
		}
	}
	return selected
}

func (h *handler) jobs(w http.ResponseWriter, r *http.Request) {
	names, err := parseQuery(r.URL.RawQuery, "target", "datname", "lock")
	if err != nil {
		writeError(w, http.StatusBadRequest, err)
		return
	}

	response := JobsResponse{Jobs: []jobs.Job{}, Problems: []jobs.Problem{}}
	for _, reader := range h.readers(names) {
		list := reader.List()
		for _, p := range list.Problems {
			if p.Kind != jobs.Excluded && (p.Datname == "" || matches(names.Get("datname"), p.Datname)) {
				response.Problems = append(response.Problems, p)
			}
		}
		for _, job := range list.Jobs {
			if matches(names.Get("datname"), job.Datname) && matches(names.Get("lock"), job.Lock) {
				response.Jobs = append(response.Jobs, job)
			}
		}
	}

	jobs.Sort(response.Jobs)
	writeJSON(w, response)
}
