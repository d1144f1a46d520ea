package httpserver

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

func TestUnreadStreamsBlockNeitherScrapesNorTheStop(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for r.URL.Path == "/stream" && http.NewResponseController(w).Flush() == nil {
			_, _ = w.Write(make([]byte, 1<<16))
		}
	}))
	all := newConnections()
	all.maxOpen = 2
	all.limit(server.Config)
	server.StartTLS()
	t.Cleanup(server.Close)
	client := server.Client()
	client.Timeout = time.Minute
	for _, path := range []string{"/stream", "/stream", "/metrics"} {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+path, nil)
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { response.Body.Close() })
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if err := server.Config.Shutdown(ctx); err != nil {
		t.Errorf("the server waits for a stream: %v", err)
	}
}
