//go:build long

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// fakeGrafana answers the calls of the demo, and refuses what Grafana's documentation does not allow (HTTP API, "Data
// source API" and "Dashboard API"). It asks the data source for its health, as Grafana does.
type fakeGrafana struct {
	*httptest.Server
	mu      sync.Mutex
	objects map[string]string // guarded by mu; JSON by API path
}

func startFakeGrafana(t *testing.T) *fakeGrafana {
	t.Helper()
	g := &fakeGrafana{objects: make(map[string]string)}
	g.Server = httptest.NewServer(http.HandlerFunc(g.serve))
	t.Cleanup(g.Close)
	return g
}

func (g *fakeGrafana) serve(w http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	defer g.mu.Unlock()
	body, _ := io.ReadAll(r.Body)
	call := r.Method + " " + r.URL.Path
	path := strings.TrimSuffix(r.URL.Path, "/health")
	switch {
	case r.Header.Get("Authorization") != "Bearer secret":
		http.Error(w, `{"message": "Invalid API key"}`, http.StatusUnauthorized)
	case call == "POST /api/datasources":
		g.create(w, "/api/datasources/uid/", string(body), string(body), "name", "type", "url", "access")
	case call == "POST /api/dashboards/db":
		var request struct {
			Dashboard json.RawMessage `json:"dashboard"`
		}
		_ = json.Unmarshal(body, &request) // create refuses an empty dashboard
		g.create(w, "/api/dashboards/uid/", string(request.Dashboard), string(body), "title", "panels", "schemaVersion")
	case g.objects[path] == "":
		http.Error(w, `{"message": "not found"}`, http.StatusNotFound)
	case r.Method == http.MethodDelete:
		delete(g.objects, path)
		fmt.Fprint(w, `{"message": "deleted"}`)
	case strings.HasSuffix(call, "/health"):
		g.checkHealth(w, path)
	default:
		http.Error(w, call, http.StatusMethodNotAllowed)
	}
}

// create stores an object that has all needed fields.
func (g *fakeGrafana) create(w http.ResponseWriter, folder, object, request string, needed ...string) {
	var fields map[string]any
	_ = json.Unmarshal([]byte(object), &fields) // nothing is set then
	for _, name := range append(needed, "uid") {
		if fields[name] == nil || fields[name] == "" {
			http.Error(w, `{"message": "bad request data: no `+name+`"}`, http.StatusBadRequest)
			return
		}
	}
	uid := fmt.Sprint(fields["uid"])
	exists := g.objects[folder+uid] != "" && !strings.Contains(request, `"overwrite":true`)
	if exists || len(uid) > 40 || fields["id"] != nil {
		http.Error(w, `{"message": "invalid or existing uid"}`, http.StatusConflict)
		return
	}
	g.objects[folder+uid] = object
	fmt.Fprint(w, `{"status": "success"}`)
}

func (g *fakeGrafana) checkHealth(w http.ResponseWriter, path string) {
	var source struct{ URL string }
	_ = json.Unmarshal([]byte(g.objects[path]), &source)
	resp, err := http.Get(source.URL + "/api/v1/query?query=plexsphere_background_leader")
	if err != nil || resp.Body.Close() != nil || resp.StatusCode != http.StatusOK {
		http.Error(w, fmt.Sprintf(`{"status": "ERROR", "message": "%v"}`, err), http.StatusBadRequest)
		return
	}
	fmt.Fprint(w, `{"status": "OK", "message": "Successfully queried the Prometheus API."}`)
}

func (g *fakeGrafana) String() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	var all strings.Builder
	for path, object := range g.objects {
		fmt.Fprintln(&all, path, object)
	}
	return all.String()
}

// The demo adds a data source and two dashboards that use it. After Ctrl-C, they are gone.
func TestLongGrafanaShowsTheDemoUntilItEnds(t *testing.T) {
	g := startFakeGrafana(t)
	dashboards, err := filepath.Abs("../../dashboards")
	if err != nil {
		t.Fatal(err)
	}
	// The demo looks for the dashboards beside the folder of its program.
	if err := os.Symlink(dashboards, filepath.Join(filepath.Dir(t.TempDir()), "dashboards")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("GRAFANA_TOKEN", "secret")
	d := startDemo(t, "--grafana="+g.URL)
	d.await(t, `Grafana: http://\S+/d/plexsphere-demo-deployment\?`)
	objects := g.String()
	for _, want := range []string{
		"/api/datasources/uid/plexsphere-demo ", "/api/dashboards/uid/plexsphere-demo-fleet ",
		"/api/dashboards/uid/plexsphere-demo-deployment ", "/d/plexsphere-demo-deployment?", "/d/plexsphere-demo-fleet?",
	} {
		if !strings.Contains(objects, want) {
			t.Errorf("Grafana has no %q", want)
		}
	}
	if strings.Contains(objects, "plexsphere-leader-") || strings.Contains(objects, "${datasource}") {
		t.Error("the dashboards name those that the user may have imported, or another data source")
	}
	d.interrupt(t, exitOK)
	if left := g.String(); left != "" {
		t.Errorf("left in Grafana:\n%.500s", left)
	}
}
