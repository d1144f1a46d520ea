//go:build long

package clusters_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/demo/stack"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// pager records each page that an Alertmanager with the example's route sends, also a repeated one.
type pager struct {
	alertmanager string // its address

	mu    sync.Mutex // guards pages
	pages []stack.AlertUpdate
}

func startPager(t *testing.T) *pager {
	t.Helper()
	p := new(pager)
	webhooks := httptest.NewServer(p)
	t.Cleanup(webhooks.Close)

	config := replace(t, alerts.AlertmanagerExample(), "http://127.0.0.1:9099", webhooks.URL)
	p.alertmanager = rig.Alertmanager(t, replace(t, config, `(group_wait|group_interval): \w+`, "$1: 2s")).Address

	return p
}

func (p *pager) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var notification struct{ Alerts []stack.AlertUpdate }
	if err := json.NewDecoder(r.Body).Decode(&notification); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}

	if r.URL.Path == "/pager" {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.pages = append(p.pages, notification.Alerts...)
	}
}

// await waits until the deployments have had exactly these pages. Any other page fails the test at once.
func (p *pager) await(t *testing.T, want map[string][]string) {
	t.Helper()
	eventually(t, "the pages arrive", func() (bool, string) {
		got := map[string][]string{}
		for _, page := range p.received() {
			name := page.Labels["deployment"]
			got[name] = append(got[name], page.Labels["alertname"]+" "+page.Status)
			if n := len(got[name]); n > len(want[name]) || !slices.Equal(got[name], want[name][:n]) {
				t.Fatalf("%s had the pages %q, want %q; the last one: %v", name, got[name], want[name], page)
			}
		}

		diff := cmp.Diff(want, got)
		return diff == "", "-want +got:\n" + diff
	})
}

// description returns the text of the deployment's first page.
func (p *pager) description(deployment string) string {
	for _, page := range p.received() {
		if page.Labels["deployment"] == deployment {
			return page.Annotations["description"]
		}
	}

	return ""
}

func (p *pager) received() []stack.AlertUpdate {
	p.mu.Lock()
	defer p.mu.Unlock()

	return slices.Clone(p.pages)
}
