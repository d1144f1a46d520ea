package plugin_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/grafana/grafana-plugin-sdk-go/backend"
)

// withoutJobs returns a data source whose exporter has recorded locks, and responds to other requests with the status.
func withoutJobs(t *testing.T, status int) backend.QueryDataHandler {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/locks" {
			http.Error(w, `{"error": "no jobs"}`, status)
			return
		}
		http.ServeFile(w, r, "testdata/locks.json")
	}))
	t.Cleanup(server.Close)
	return instance(t, backend.DataSourceInstanceSettings{URL: server.URL})
}

func TestProxyThatHidesJobsGivesANotice(t *testing.T) {
	d := withoutJobs(t, http.StatusNotFound)
	jobs := ask(t, d, "jobs", `{}`, at())
	if jobs.Error != nil {
		t.Fatal(jobs.Error)
	}
	if frame := jobs.Frames[0]; frame.Rows() != 0 || len(frame.Meta.Notices) != 1 ||
		!strings.Contains(frame.Meta.Notices[0].Text, "proxy forward that path") {
		t.Errorf("%d rows, notices %v", frame.Rows(), frame.Meta.Notices)
	}
	if current := ask(t, d, "current", `{}`, at()); current.Error != nil || current.Frames[0].Rows() == 0 {
		t.Errorf("the locks are missing too: %v", current.Error)
	}
}

func TestFailedRequestForJobsIsAnError(t *testing.T) {
	for _, status := range []int{http.StatusUnauthorized, http.StatusServiceUnavailable} {
		answer := ask(t, withoutJobs(t, status), "jobs", `{}`, at())
		if answer.Error == nil || int(answer.Status) != status || answer.ErrorSource != backend.ErrorSourceDownstream {
			t.Errorf("%d: got %v, status %d, source %q", status, answer.Error, answer.Status, answer.ErrorSource)
		}
	}
}
