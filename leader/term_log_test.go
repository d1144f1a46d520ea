package leader_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

func TestReplicaPublishesItsLastThreeTerms(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		begin := float64(time.Now().Unix())
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		time.Sleep(2 * time.Second)
		for range 3 {
			if err := a.StepDown(t.Context(), interval); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * interval)
		}
		time.Sleep(time.Second)
		families, err := a.registry.Gather()
		if err != nil {
			t.Fatal(err)
		}
		got := map[string][]float64{}
		for _, family := range families {
			name, isTime := strings.CutSuffix(family.GetName(), "_timestamp_seconds")
			name = strings.TrimPrefix(name, "plexsphere_background_leader_")
			for _, metric := range family.GetMetric() {
				if isTime {
					got[name] = append(got[name], metric.GetGauge().GetValue()-begin)
				}
			}
		}
		want := map[string][]float64{"joined": {0}, "clock": {33}, "term_start": {30, 20, 10}, "term_end": {33, 22, 12}}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("seconds since the start (-want +got):\n%s", diff)
		}
	})
}
