package exporter_test

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/grafana-plugin/pkg/exporter"
)

// The exporter accepts only one target, so both calls ask for all and their requests are equal.
func TestConcurrentCallsWithDifferentFiltersGetTheirOwnTerms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		client, err := exporter.New("http://exporter", &http.Client{Transport: roundTrip(func(*http.Request) *http.Response {
			<-release
			recorder := httptest.NewRecorder()
			answer(recorder, map[string]any{"terms": []exporter.Term{{Target: "eu"}, {Target: "us"}}})
			return recorder.Result()
		})})
		if err != nil {
			t.Fatal(err)
		}

		var calls sync.WaitGroup
		for _, target := range []string{"eu", "us"} {
			calls.Go(func() {
				filter := exporter.Filter{Targets: []string{target, "asia"}}
				terms, _, err := client.Terms(t.Context(), filter, time.Unix(0, 0), time.Unix(60, 0), 10)
				if err != nil || len(terms) != 1 || terms[0].Target != target {
					t.Errorf("the call for %s got %+v, %v", target, terms, err)
				}
			})
		}

		synctest.Wait()
		close(release)
		calls.Wait()
	})
}
