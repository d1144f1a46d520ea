//go:build long

package scenarios_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/plexsphere/leader-exporter/internal/demo/stack"
	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
)

// The intervals of deployments with probes: the defaults, five times as fast.
const (
	probeInterval = time.Second
	probeScrape   = 3 * probeInterval
	probePoll     = probeInterval / 5
)

// trial is a test of one deployment whose two replicas are probes.
type trial struct {
	scenario
	flags []string // of the replicas
	play  func(t *testing.T, d *probed)
}

// probed is the deployment of a trial. Each replica has a network of its own.
type probed struct {
	*testDeployment
	flags   []string
	proxies map[string]*faultproxy.Proxy
	killed  []time.Time // when leaders were killed, which they could not print
}

// runTrials starts all deployments under one Prometheus, and then plays the trials at the same time.
func runTrials(t *testing.T, trials []trial) {
	t.Helper()
	var scenarios []scenario
	for _, trial := range trials {
		scenarios = append(scenarios, trial.scenario)
	}
	b := newTestbed(t, scenarios, func(cfg *stack.Config) {
		cfg.Demo, cfg.Replicas, cfg.CheckInterval, cfg.ScrapeInterval = os.Args[0], 2, probeInterval, probeScrape
	})
	var all []*probed
	for _, trial := range trials {
		d := &probed{testDeployment: b.deployments[trial.name], flags: trial.flags, proxies: map[string]*faultproxy.Proxy{}}
		for _, r := range d.Replicas {
			proxy, err := faultproxy.Start(fmt.Sprint("127.0.0.1:", d.server.Port()))
			must(t, err)
			t.Cleanup(proxy.Close)
			d.proxies[r.Name] = proxy
			d.launchProbe(t, r)
		}
		all = append(all, d)
	}
	for _, d := range all {
		d.AwaitClaim(t.Context())
		must(t, d.StartExporter())
	}
	b.scrapeAll(t)
	var running sync.WaitGroup
	for i, d := range all {
		running.Go(func() {
			t.Run(d.Name, func(t *testing.T) {
				defer d.showLogsIfFailed(t)
				d.awaitAnswer(t, fmt.Sprintf(`count(sum_over_time(up{deployment=%q}[1m]) >= 2) == 3`, d.Name))
				trials[i].play(t, d)
			})
		})
	}
	running.Wait()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (d *probed) launchProbe(t *testing.T, r stack.ReplicaProcess) {
	t.Helper()
	through := *d.Deployment
	through.DSN = strings.Replace(d.DSN, fmt.Sprint("127.0.0.1:", d.server.Port()), d.proxies[r.Name].Addr(), 1)
	must(t, through.StartReplica(r, d.flags...))
}

// roles waits until one replica leads and the other one answers.
func (d *probed) roles(t *testing.T) (leader, standby stack.ReplicaProcess) {
	t.Helper()
	d.await(t, "one replica of "+d.Name+" leads", func() (bool, string) {
		seen := d.Observe(context.Background())
		if leader, standby = d.Replicas[0], d.Replicas[1]; seen.Holder == standby.Name {
			leader, standby = standby, leader
		}
		_, err := stack.Fetch(context.Background(), standby.Address, "/metrics")
		return seen.Agrees() && err == nil, fmt.Sprint(seen, err)
	})
	return leader, standby
}

// rest makes the replicas step down, in this order, and keeps them from leading for a while.
func (d *probed) rest(t *testing.T, cooldown time.Duration, replicas ...stack.ReplicaProcess) {
	t.Helper()
	for _, r := range replicas {
		_, err := stack.Fetch(t.Context(), r.Address, "/step-down/"+cooldown.String())
		must(t, err)
	}
}

func (d *probed) killLeader(t *testing.T, r stack.ReplicaProcess) {
	t.Helper()
	d.signal(t, r.Name, syscall.SIGKILL)
	d.killed = append(d.killed, time.Now())
	<-d.Running[r.Name].Done()
}

// handover is what the probes printed about one change of the leader.
type handover struct{ oldEnd, newStart time.Time }

// gap is negative for an overlap.
func (h handover) gap() time.Duration { return h.newStart.Sub(h.oldEnd) }

var termEvent = regexp.MustCompile(`(?m)^term (began|ended) (\d+)$`)

// handovers returns those that are complete.
func (d *probed) handovers(t *testing.T) (all []handover) {
	t.Helper()
	events := map[string][]time.Time{"ended": slices.Clone(d.killed)}
	for _, r := range d.Replicas {
		for _, event := range termEvent.FindAllStringSubmatch(d.log(t, r.Name), -1) {
			nanos, _ := strconv.ParseInt(event[2], 10, 64)
			events[event[1]] = append(events[event[1]], time.Unix(0, nanos))
		}
	}
	for _, times := range events {
		slices.SortFunc(times, time.Time.Compare)
	}
	for i := range min(len(events["ended"]), len(events["began"])-1) {
		all = append(all, handover{events["ended"][i], events["began"][i+1]})
	}
	return all
}

// handOver causes a handover, waits until it is complete, and repairs networks and processes.
func (d *probed) handOver(t *testing.T, cause func(leader, standby stack.ReplicaProcess)) handover {
	t.Helper()
	leader, standby := d.roles(t)
	before := len(d.handovers(t))
	cause(leader, standby)
	d.await(t, "a handover in "+d.Name, func() (bool, string) { return len(d.handovers(t)) > before, "" })
	d.proxies[leader.Name].Heal()
	if d.Running[leader.Name] == nil || d.Fault() != nil {
		d.launchProbe(t, leader)
	}
	return d.handovers(t)[before]
}

// number waits for the value of a query.
func (d *probed) number(t *testing.T, promql string) float64 {
	t.Helper()
	var response struct{ Data struct{ Result model.Vector } }
	d.await(t, promql, func() (bool, string) {
		answer, _, _ := d.Query(context.Background(), promql)
		err := json.Unmarshal([]byte(answer), &response)
		return err == nil && len(response.Data.Result) > 0, answer
	})
	return float64(response.Data.Result[0].Value)
}

// awaitRules waits until the rules have seen everything up to this time.
func (d *probed) awaitRules(t *testing.T, until time.Time) {
	t.Helper()
	d.awaitAnswer(t, fmt.Sprintf(`timestamp(background_leader:recent_gap:bool{deployment=%q}) > %d`,
		d.Name, until.Add(3*probeScrape).Unix()))
}
