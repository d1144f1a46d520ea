//go:build long

package exporter_test

import (
	"encoding/json"
	"fmt"
	"html"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// stage is the exporter and the Prometheus that all stories share.
type stage struct {
	ready      chan struct{} // closed when the next five fields are set, or the start has failed
	exporter   *exporter
	prometheus string
	command    []string     // of the exporter
	file       string       // of the exporter
	stop       func()       // stops the exporter
	unfinished atomic.Int64 // number of stories

	mu     sync.Mutex // guards the fields below
	ticker *time.Ticker
	began  time.Time       // of the latest looks
	latest map[string]look // by deployment
}

// tellStories runs the stories side by side, each as a subtest and as a deployment of that name. It does not use
// t.Parallel, which would run only as many at a time as there are processors.
func tellStories(t *testing.T, plots map[string]func(*story)) {
	t.Helper()
	program := rig.Commands(t) + "/leader-exporter"
	g := &stage{ready: make(chan struct{}), ticker: time.NewTicker(250 * time.Millisecond)}
	g.unfinished.Store(int64(len(plots)))
	defer g.ticker.Stop()

	var declaring, running sync.WaitGroup
	defer running.Wait()
	defer close(g.ready)

	var stories []*story
	for name, plot := range plots {
		declaring.Add(1)
		s := &story{
			stage: g, deployment: name, check: func(look) {},
			declare: sync.OnceFunc(declaring.Done), finish: sync.OnceFunc(func() { g.unfinished.Add(-1) }),
		}
		stories = append(stories, s)

		running.Go(func() {
			defer s.finish()
			defer s.declare()
			t.Run(name, func(t *testing.T) {
				s.t = t
				plot(s)
			})
		})
	}

	declaring.Wait()
	var targets []string
	for _, s := range stories {
		targets = append(targets, s.targets...)
	}
	g.start(t, program, targets)
}

// start runs the exporter, and a Prometheus that scrapes only the exporter and has the rules for its file. For a target
// without a deployment, Prometheus adds that label.
func (g *stage) start(t *testing.T, program string, targets []string) {
	t.Helper()
	address, err := freeport.Address()
	must(t, err)

	g.file = newFile(t,
		fmt.Sprintf("{check_interval: %s, targets: [%s]}", storyCheckInterval, strings.Join(targets, ", ")))
	g.command = []string{
		program, "--config.file=" + g.file, "--poll.interval=500ms", "--poll.max-duty-cycle=1", "--web.enable-lifecycle",
		"--web.listen-address=" + address, "--history.path=" + filepath.Join(t.TempDir(), "history"),
	}
	g.exporter = &exporter{url: "http://" + address}
	g.startExporter(t)

	rules, err := exec.Command(program, "rules", "--config.file="+g.file, "--scrape-interval=1s",
		"--evaluation-interval=1s").Output()
	must(t, err)
	g.prometheus = rig.Prometheus(t, newFile(t, fmt.Sprintf(`{
		global: {scrape_interval: 1s, evaluation_interval: 1s}, rule_files: [%q],
		scrape_configs: [{job_name: leader-exporter, static_configs: [{targets: [%q]}],
			metric_relabel_configs: [{source_labels: [story], regex: (.+), target_label: deployment}]}]}`,
		newFile(t, string(rules)), address)), t.TempDir()).Address
}

func (g *stage) startExporter(t *testing.T) {
	t.Helper()
	g.stop = rig.Start(t, exec.Command(g.command[0], g.command[1:]...)).Stop
	g.exporter.awaitBody(t, "/metrics", "leader_lock_up")
}

// restart would disturb other stories, so it needs a stage of its own.
func (g *stage) restart(t *testing.T) {
	t.Helper()
	g.stop()
	g.startExporter(t)
}

// reload gives a target a new watcher, by changing a setting that no series shows.
func (g *stage) reload(t *testing.T, target string) {
	t.Helper()
	g.mu.Lock()
	defer g.mu.Unlock()

	file, err := os.ReadFile(g.file)
	must(t, err)
	name := "name: " + target + ","
	must(t, os.WriteFile(g.file, []byte(strings.Replace(string(file), name, name+" jobs: none,", 1)), 0o600))

	if response := g.exporter.request(http.MethodPost, "/-/reload"); response.Code != http.StatusOK {
		t.Fatalf("the reload has failed: %s", response.Body)
	}
}

// look is what the rules, the page and the metrics say about a deployment, in that order.
type look struct {
	alerts []alert // the critical ones that fire
	cards  []card
	isLed  bool // the exporter reaches all targets, and sees a leader
}

type alert struct{ name, datname string }

type card struct{ target, datname, class string }

func (l look) fires(a alert) bool { return slices.Contains(l.alerts, a) }

func (l look) isGreen() bool {
	return len(l.cards) > 0 && !slices.ContainsFunc(l.cards, func(c card) bool { return !c.isGreen() })
}

func (c card) isGreen() bool {
	classes := strings.Fields(c.class)
	jobsStandStill := slices.Contains(classes, "troubled") || slices.Contains(classes, "late")
	return slices.Contains(classes, "good") && !jobsStandStill
}

// nextLooks returns looks that began after the call. Concurrent callers share them, which keeps the load low.
func (g *stage) nextLooks(t *testing.T) map[string]look {
	t.Helper()
	called := time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.began.After(called) {
		return g.latest
	}

	<-g.ticker.C
	began := time.Now()
	alerts := g.firingAlerts(t)
	cards := g.cards(t)
	isLed := g.ledDeployments()

	g.began = began
	g.latest = make(map[string]look)
	for _, deployment := range slices.Concat(keysOf(alerts), keysOf(cards), keysOf(isLed)) {
		g.latest[deployment] = look{alerts[deployment], cards[deployment], isLed[deployment]}
	}
	return g.latest
}

func keysOf[V any](m map[string]V) []string { return slices.Collect(maps.Keys(m)) }

func (g *stage) firingAlerts(t *testing.T) map[string][]alert {
	t.Helper()
	alerts := make(map[string][]alert)
	for _, series := range g.query(t, `ALERTS{severity="critical",alertstate="firing"}`) {
		deployment := series.Metric["deployment"]
		alerts[deployment] = append(alerts[deployment], alert{series.Metric["alertname"], series.Metric["datname"]})
	}
	return alerts
}

var cardTag = regexp.MustCompile(`<section class="lock ([^"]*)" data-key="([^"]*)"`)

// cards reads the status page. The key of a card begins with its target, whose name begins with the deployment.
func (g *stage) cards(t *testing.T) map[string][]card {
	t.Helper()
	cards := make(map[string][]card)
	for _, tag := range cardTag.FindAllStringSubmatch(g.exporter.get("/").Body.String(), -1) {
		c := card{class: tag[1]}
		if _, err := fmt.Sscanf(html.UnescapeString(tag[2]), "%q %q", &c.target, &c.datname); err != nil {
			t.Fatalf("%s: %v", tag[0], err)
		}
		deployment, _, _ := strings.Cut(c.target, ".")
		cards[deployment] = append(cards[deployment], c)
	}
	return cards
}

var (
	ledSample  = regexp.MustCompile(`(?m)^leader_lock_led\{.*target="([^".]*).*\} 1$`)
	downSample = regexp.MustCompile(`(?m)^leader_lock_up\{.*target="([^".]*).*\} 0$`)
)

// ledDeployments asks the exporter, because Prometheus lags behind the page.
func (g *stage) ledDeployments() map[string]bool {
	metrics := g.exporter.get("/metrics").Body.String()
	isLed := make(map[string]bool)
	for _, sample := range ledSample.FindAllStringSubmatch(metrics, -1) {
		isLed[sample[1]] = true
	}
	for _, sample := range downSample.FindAllStringSubmatch(metrics, -1) {
		isLed[sample[1]] = false
	}
	return isLed
}

func (g *stage) query(t *testing.T, query string) []struct{ Metric map[string]string } {
	t.Helper()
	client := http.Client{Timeout: patience}
	response, err := client.Get("http://" + g.prometheus + "/api/v1/query?query=" + url.QueryEscape(query))
	must(t, err)
	defer response.Body.Close()

	var answer struct {
		Status, Error string
		Data          struct {
			Result []struct{ Metric map[string]string }
		}
	}
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil || answer.Status != "success" {
		t.Fatalf("%s: %s %s %v", query, response.Status, answer.Error, err)
	}
	return answer.Data.Result
}
