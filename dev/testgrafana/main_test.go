package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// server simulates the parts of Grafana's API and pages that the program uses.
type server struct {
	*httptest.Server
	page     string            // content of the dashboards
	settings string            // content of the data source's settings
	answer   string            // response to queries
	failures map[string]string // error texts (status 500) by prefix of "METHOD path"

	mu       sync.Mutex
	objects  map[string]bool // guarded by mu; API paths of existing objects
	requests []string        // guarded by mu; requests
}

// panels are the three panels of the dashboards, as Grafana renders them.
const panels = `
<section data-testid="data-testid Panel header One"><div data-testid="data-testid panel content">
	<div role="grid"><div role="gridcell">0</div><div role="gridcell" style="color: red">1</div>
	<div role="columnheader" aria-colindex="3">Standbys</div>
	<div role="gridcell" aria-colindex="3" style="color: orange">0</div></div></div></section>
<section data-testid="data-testid Panel header Two"><div data-testid="data-testid panel content">
	<canvas></canvas><script>document.querySelector('canvas').getContext('2d').fillText('leader', 0, 9)</script>
	</div></section>
<section data-testid="data-testid Panel header Three"><div data-testid="data-testid panel content">
	<div data-testid="data-testid VizLegend series no leader">
		<i data-testid="series-icon" style="background: red"></i>no leader</div>
	<div data-testid="data-testid VizLegend series nobody">
		<i data-testid="series-icon" style="background: red"></i>nobody</div>
	<div data-testid="data-testid VizLegend series a">
		<i data-testid="series-icon" style="background: blue"></i>a</div>
	</div></section>
<script>for (const id of [1, 2, 3]) fetch('/api/ds/query', {method: 'POST', headers: {'X-Panel-Id': id}})</script>`

func newServer(t *testing.T) *server {
	t.Helper()
	s := &server{
		objects: make(map[string]bool), page: panels, settings: "<h3>Connection</h3><h3>Authentication</h3>",
		answer: `{"results": {"A": {"status": 200, "frames": []}}}`,
	}
	s.Server = httptest.NewServer(http.HandlerFunc(s.serve))
	t.Cleanup(s.Close)
	return s
}

func (s *server) serve(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	call := r.Method + " " + r.URL.Path
	s.requests = append(s.requests, call)
	_, password, _ := r.BasicAuth()
	cookie, _ := r.Cookie("grafana_session")
	for begin, text := range s.failures {
		if strings.HasPrefix(call, begin) {
			http.Error(w, text, http.StatusInternalServerError)
			return
		}
	}
	var body struct {
		UID, Password string
		Dashboard     struct{ UID string }
	}
	_ = json.NewDecoder(r.Body).Decode(&body)
	switch {
	case call == "POST /login" && body.Password == "secret":
		http.SetCookie(w, &http.Cookie{Name: "grafana_session", Value: "s", Path: "/", HttpOnly: true})
	case password != "secret" && (cookie == nil || cookie.Value != "s"):
		http.Error(w, "not logged in", http.StatusUnauthorized)
	case call == "POST /api/datasources":
		s.objects["/api/datasources/uid/"+body.UID] = true
	case call == "POST /api/dashboards/db":
		s.objects["/api/dashboards/uid/"+body.Dashboard.UID] = true
	case call == "POST /api/ds/query":
		fmt.Fprint(w, s.answer)
	case r.Method == http.MethodDelete:
		if !s.objects[r.URL.Path] {
			http.NotFound(w, r)
		}
		delete(s.objects, r.URL.Path)
	case strings.HasSuffix(call, "/health"):
		fmt.Fprint(w, `{"status": "OK", "message": "well"}`)
	case strings.HasPrefix(call, "GET /d/"):
		fmt.Fprintf(w, `<!DOCTYPE html><title>Grafana</title><body>%s`, s.page)
	case strings.HasPrefix(call, "GET /connections/datasources/edit/"):
		fmt.Fprintf(w, `<!DOCTYPE html><title>Grafana</title><body>%s`, s.settings)
	case strings.HasPrefix(call, "GET /api/plugins/"):
		fmt.Fprint(w, `{}`)
	default:
		http.NotFound(w, r)
	}
}

// root creates a folder with three dashboards.
func root(t *testing.T) string {
	t.Helper()
	folder := t.TempDir()
	for name, text := range map[string]string{
		"dashboards/fleet.json": `{"uid": "plexsphere-f", "title": "Fleet", "panels": [
			{"id": 1, "type": "table", "title": "One", "targets": [{}]}]}`,
		"dashboards/deployment.json": `{"uid": "plexsphere-d", "title": "Deployment", "panels": [
			{"id": 1, "type": "row", "panels": [{"id": 2, "type": "state-timeline", "title": "Two", "targets": [{}]}]}]}`,
		"grafana-plugin/dist/dashboards/leaders.json": `{"uid": "plexsphere-l", "title": "Leaders", "panels": [
			{"id": 3, "type": "state-timeline", "title": "Three", "targets": [{}]}]}`,
	} {
		path := filepath.Join(folder, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

// runCommand runs the program against the server, with changes to the environment.
func runCommand(t *testing.T, s *server, changes map[string]string) (code int, out string) {
	t.Helper()
	env := map[string]string{
		"GRAFANA_URL": s.URL + "/", "GRAFANA_PASSWORD": "secret", "LEADER_EXPORTER_URL": "http://e",
		"PROMETHEUS_URL": "http://p", "LEADER_EXPORTER_ARTEFACTS": t.TempDir(),
	}
	maps.Copy(env, changes)
	var text strings.Builder
	code = run(t.Context(), func(name string) string { return env[name] }, root(t), &text)
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.objects) > 0 {
		t.Errorf("left on the server: %v", s.objects)
	}
	return code, text.String()
}

func TestRunWithoutGrafanaURL(t *testing.T) {
	if code, out := runCommand(t, newServer(t), map[string]string{"GRAFANA_URL": ""}); code != 0 ||
		!strings.Contains(out, "not run, because GRAFANA_URL") {
		t.Errorf("exit %d: %s", code, out)
	}
}

func TestServersThatCannotBeChecked(t *testing.T) {
	for name, c := range map[string]struct {
		failures, env map[string]string
		want          string
	}{
		"no plugin": {map[string]string{"GET /api/plugins": "none"}, nil, "the plugin is not loaded"},
		"an unhealthy source": {
			map[string]string{"GET /api/datasources/uid/testgrafana-plex": "ill"},
			nil,
			"data source plexsphere-leader-datasource at http://e",
		},
		"a wrong password": {nil, map[string]string{"GRAFANA_PASSWORD": "guess"}, "401"},
		"nothing to show": {
			nil,
			map[string]string{"PROMETHEUS_URL": "", "LEADER_EXPORTER_URL": ""},
			"LEADER_EXPORTER_URL is not set\nPROMETHEUS_URL is not set",
		},
		"no address": {nil, map[string]string{"GRAFANA_URL": "grafana"}, "GRAFANA_URL: want an address like"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			s.failures = c.failures
			if code, out := runCommand(t, s, c.env); code != 1 || !strings.Contains(out, c.want) ||
				strings.Contains(out, "secret") {
				t.Errorf("exit %d, want 1 and %q in: %s", code, c.want, out)
			}
		})
	}
}
