package exporter_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/grafana-plugin/pkg/exporter"
)

func TestFollowContinuesAfterItsLastWholeEvent(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		const event = "id: %s\nevent: lock\ndata: {\"target\": %q}\n"
		switch requests.Add(1) {
		case 1:
			fmt.Fprintf(w, ": heartbeat\n\n"+event+"\n"+event+"\n"+event, "1", "other", "2", "a", "3", "a")
		case 2:
			w.WriteHeader(http.StatusServiceUnavailable)
		default:
			fmt.Fprintf(w, event+"\n", "after "+r.Header.Get("Last-Event-ID"), "b")
		}
	}))
	defer server.Close()
	client, err := exporter.New(server.URL, &http.Client{Timeout: time.Nanosecond}) // must not apply
	if err != nil {
		t.Fatal(err)
	}
	events := make(chan exporter.Event)
	go client.Follow(t.Context(), exporter.Filter{Targets: []string{"a", "b"}}, events)
	for _, want := range []string{"connected", "lock 2", "disconnected", "connected", "lock after 2"} {
		if e := <-events; strings.TrimSpace(e.Name+" "+e.ID) != want || (e.Err != nil) != (want == "disconnected") {
			t.Fatalf("event %+v, want %s", e, want)
		}
	}
}
