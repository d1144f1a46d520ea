package stack

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/demo/grafanaapi"
)

// If Grafana refuses the demo, the demo says why and goes on.
func TestRefusalOfGrafanaIsPrinted(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"message": "Invalid username or password"}`, http.StatusUnauthorized)
	}))
	defer server.Close()
	client, err := grafanaapi.New(server.URL, grafanaapi.Login{User: "admin", Password: "guess"})
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	s := &stack{
		cfg: Config{Grafana: client}, monitor: &Monitor{},
		say: func(format string, args ...any) { fmt.Fprintf(&out, format, args...) },
	}
	s.showInGrafana(t.Context())
	want := "Grafana does not show the demo: POST /api/datasources: 401 " + http.StatusText(http.StatusUnauthorized) + ": "
	if !strings.HasPrefix(out.String(), want) || strings.Contains(out.String(), "guess") {
		t.Errorf("%q; want %q", out.String(), want)
	}
	if err := s.close(); err != nil {
		t.Errorf("close: %v; want nothing to delete", err)
	}
}
