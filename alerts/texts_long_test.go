//go:build long

package alerts_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

func TestLongTextsNameTheCulpritOnPrometheus3(t *testing.T) {
	if os.Getenv(engine3) == "" {
		t.Skip("make test-rules-3 runs this")
	}

	t.Parallel()
	runOnEngine(t, map[string]string{shipped: ruleFile(t, describingRules(t)), "test.yaml": incidentTests()})
}

// vmalert has its own template functions, and VictoriaMetrics its own dialect of PromQL.
func TestLongTextsNameTheCulpritOnVmalert(t *testing.T) {
	if os.Getenv(engine3) != "" {
		t.Skip("make test-stories runs this")
	}

	t.Parallel()
	incidents := slices.DeleteFunc(allIncidents(), func(i incident) bool {
		return strings.Contains(fmt.Sprint(i.series), "stale") // the text format has no staleness marker
	})
	end := time.Now().Add(-time.Hour).Truncate(time.Minute)
	store := storeWith(t, incidents, end)

	rules := describingRules(t)
	for i := range rules {
		rules[i].For = "" // time stands still
	}
	file := filepath.Join(t.TempDir(), shipped)
	if err := os.WriteFile(file, []byte(ruleFile(t, rules)), 0o600); err != nil {
		t.Fatal(err)
	}

	manager := "http://" + rig.Alertmanager(t, "{route: {receiver: nobody}, receivers: [{name: nobody}]}").Address
	startVictoria(t, "vmalert", "-rule="+file, "-evaluationInterval=2s", "-datasource.queryStep=1m",
		"-datasource.url="+stoppedAt(t, store, end), "-notifier.url="+manager)

	for _, i := range incidents {
		var got string
		pgtest.Eventually(t, 3*time.Minute, i.name+" fires "+i.alert, func() (bool, string) {
			filter := url.Values{"filter": {fmt.Sprintf("deployment=%q", i.name), "alertname=" + i.alert}}
			answer, err := send(manager+"/api/v2/alerts?"+filter.Encode(), "")

			var sent []struct{ Annotations map[string]string }
			if json.Unmarshal([]byte(answer), &sent) != nil || len(sent) == 0 {
				return false, fmt.Sprint(answer, err)
			}

			got = sent[0].Annotations["description"]
			return true, ""
		})

		if got != i.text() {
			t.Errorf("want %s\ngot  %s", i.text(), got)
		}
	}
}

// storeWith starts VictoriaMetrics with the series of the incidents, which last until end.
func storeWith(t *testing.T, incidents []incident, end time.Time) (address string) {
	t.Helper()
	var samples strings.Builder
	for _, i := range incidents {
		for _, s := range i.series {
			for minute, value := range s.all() {
				if value != "_" {
					fmt.Fprintln(&samples, s.name(i.name), value, end.Add(time.Duration(minute-lastMinute)*time.Minute).UnixMilli())
				}
			}
		}
	}

	address = startVictoria(t, "victoria-metrics", "-storageDataPath="+t.TempDir(), "-search.disableCache")
	pgtest.Eventually(t, time.Minute, "the store accepts the samples", func() (bool, string) {
		_, err := send("http://"+address+"/api/v1/import/prometheus", samples.String())
		return err == nil, fmt.Sprint(err)
	})
	pgtest.Eventually(t, time.Minute, "the store returns all samples", func() (bool, string) {
		answer, err := send("http://"+address+`/api/v1/export?format=prometheus&match[]={deployment!=""}`, "")
		return strings.Count(answer, "\n") == strings.Count(samples.String(), "\n"), fmt.Sprint(err)
	})

	return address
}

func startVictoria(t *testing.T, program string, flags ...string) (address string) {
	t.Helper()
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}

	rig.Start(t, exec.Command(program, append(flags, "-httpListenAddr="+address)...)).IsForeign = true
	return address
}

// stoppedAt returns the URL of a proxy that makes the store answer each query for this moment.
func stoppedAt(t *testing.T, store string, moment time.Time) string {
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		query := r.In.URL.Query()
		query.Set("time", strconv.FormatInt(moment.Unix(), 10))
		r.Out.URL = &url.URL{Scheme: "http", Host: store, Path: r.In.URL.Path, RawQuery: query.Encode()}
	}})
	t.Cleanup(proxy.Close)

	return proxy.URL
}

// send posts the body, or gets the URL if there is no body.
func send(target, body string) (answer string, err error) {
	var response *http.Response
	if body == "" {
		response, err = http.Get(target)
	} else {
		response, err = http.Post(target, "text/plain", strings.NewReader(body))
	}
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	content, err := io.ReadAll(response.Body)
	return string(content), err
}
