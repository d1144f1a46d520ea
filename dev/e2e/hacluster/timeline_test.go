//go:build long

package hacluster_test

import (
	"fmt"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// Each promotion raises the timeline, also that of a node that has been the primary before. These rules keep an
// old primary's last sample for 40s, and wait for 50s. So promotions that are 10s to 40s apart would complete one wait.
func TestHAFailoversPageNobodyForAnOldPrimary(t *testing.T) {
	const alert = "BackgroundLeaderOnOldPrimary"
	ctx := t.Context()
	r := &run{out: t.Output(), begin: time.Now(), watchesEachNode: true, rulesInterval: 15 * time.Second}
	r.start(ctx, t)

	first := r.cluster.Primary(ctx)
	killed := faults()[slices.IndexFunc(faults(), func(f fault) bool { return f.name == "primary and Patroni killed" })]

	for i, f := range []fault{switchoverTo(nil), switchoverTo(first), killed} {
		if err := r.injectAndHeal(ctx, f, i); err != nil {
			t.Fatalf("%s: %v\n%s", f.name, err, r.cluster.Logs())
		}

		r.awaitAnswer(t, fmt.Sprintf(`leader_lock_timeline{server_addr=""} offset 15s > %d`, i+1))
	}

	// Once no old sample is left in the rule's range, nothing more can fire.
	r.awaitAnswer(t, fmt.Sprintf(
		`count(min by (deployment) (min_over_time(leader_lock_timeline[40s])) > 3) == %d unless on () ALERTS{alertname=%q}`,
		len(r.deployments), alert))

	fired, err := r.firedAlerts(ctx, r.begin)
	if err != nil {
		t.Fatal(err)
	}
	for deployment, alerts := range fired {
		if slices.Contains(alerts, alert) {
			t.Errorf("%s has fired for %s", alert, deployment)
		}
	}
}

func (r *run) awaitAnswer(t *testing.T, query string) {
	t.Helper()
	pgtest.Eventually(t, 2*time.Minute, query, func() (bool, string) {
		var answer struct{ Data struct{ Result []any } }
		err := getJSON(t.Context(), r.prometheus, "/api/v1/query?query="+url.QueryEscape(query), &answer)

		return len(answer.Data.Result) > 0, fmt.Sprint(err)
	})
}
