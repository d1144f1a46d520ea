//go:build long

package stack

import (
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

func TestLongStatusPageShowsTheJobOfTheDemo(t *testing.T) {
	bin := rig.Commands(t)
	d, err := NewDeployment(t.TempDir(), "demo", pgtest.Database(t).DSN, Config{
		Replicas: 1, CheckInterval: time.Second, LoopInterval: time.Second,
		Demo: filepath.Join(bin, "plexsphere-demo"), Exporter: filepath.Join(bin, "leader-exporter"),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := d.Stop(); err != nil {
			t.Error(err)
		}
	}()
	if err := d.StartAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	pgtest.Eventually(t, time.Minute, "the job is under its lock", func() (bool, string) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+d.exporter, nil)
		if err != nil {
			t.Fatal(err)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return false, err.Error()
		}
		defer response.Body.Close()
		page, _ := io.ReadAll(response.Body)
		lock, _, _ := strings.Cut(string(page), "</section>")
		return strings.Contains(lock, "sse-signing-key-rotation"), string(page)
	})
}
