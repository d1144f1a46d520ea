//go:build long

package hacluster_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/dev/e2e/hacluster"
	"github.com/plexsphere/leader-exporter/internal/testing/testapp"
)

// The promises of the documentation.
const (
	maxNoLeader         = 5 * checkInterval
	maxNoWrite          = testapp.ResumeIntervals * checkInterval
	primaryCheck        = 12 * checkInterval // more, if the old primary goes on
	maxExporterWrong    = 2 * time.Second    // two polls
	maxExporterWrongOld = 30 * time.Second
)

const (
	addressMoves  = 4 * time.Second // at the latest after the promotion
	settleTimeout = 40 * time.Second
)

// play injects a fault, heals it, waits until everything works again, and prints and checks the measurements.
func (r *run) play(ctx context.Context, t *testing.T, f fault, round int) {
	t.Helper()
	r.out = t.Output()
	for _, d := range r.deployments {
		d.takeFindings() // of the time before
	}
	begin := time.Now()
	if err := r.injectAndHeal(ctx, f, round); err != nil {
		t.Errorf("%v\n%s", err, r.cluster.Logs())
		return
	}
	fired, err := r.firedAlerts(ctx, begin)
	if err != nil {
		t.Error(err)
	}
	fmt.Fprintln(r.out, heading)
	for _, d := range r.deployments {
		found := d.takeFindings()
		if found.lost, found.late, err = d.countRows(ctx, r.cluster.Cutting("postgres")); err != nil {
			t.Error(err)
		}
		found.alerts = fired[d.name]
		fmt.Fprintln(r.out, found.row(d.name))
		d.maxima = d.maxima.with(found)
		d.worst[f.leavesTwoPrimaries()] = d.worst[f.leavesTwoPrimaries()].with(found)
		for _, problem := range found.problems(f, d) {
			t.Errorf("%s: %s\n%s", d.name, problem, d.takeLog())
		}
		d.takeLog()
	}
	if logs := r.cluster.Logs(); t.Failed() {
		t.Log(logs)
	}
}

// injectAndHeal returns when everything works again.
func (r *run) injectAndHeal(ctx context.Context, f fault, round int) error {
	primary := r.cluster.Primary(ctx)
	if primary == nil {
		return fmt.Errorf("there is no primary")
	}
	if err := r.strike(ctx, f, primary, round); err != nil {
		return err
	}
	if f.promotes {
		promoted, err := r.cluster.AwaitOther(ctx, primary)
		if err != nil {
			return err
		}
		r.say("%s has replaced %s", promoted.Name, primary.Name)
		r.awaitResumption(ctx)
	}
	if err := sleep(ctx, f.lasts); err != nil {
		return err
	}
	if f.heal != nil {
		if err := f.heal(ctx, r.cluster, primary); err != nil {
			return err
		}
	}
	if err := r.cluster.AwaitHealthy(ctx); err != nil {
		return err
	}
	r.say("the cluster is healthy, and %s is the primary", r.cluster.Primary(ctx).Name)
	return r.settle(ctx)
}

// strike injects the fault while it holds the jobs. Each deployment has the next point in the next round.
func (r *run) strike(ctx context.Context, f fault, primary *hacluster.Node, round int) error {
	points := testapp.Points()
	for i, d := range r.deployments {
		point := points[(round+i)%len(points)]
		if d.busy {
			point = testapp.Anywhere // a held job would have a connection, and free it at the end of its term
		}
		release, err := d.hold(ctx, point)
		if err != nil {
			return err
		}
		defer release() //nolint:gocritic // all jobs wait for the fault
		r.say("the fault strikes %s %s", d.name, point)
	}
	return f.inject(ctx, r.cluster, primary)
}

// awaitResumption waits until all deployments have resumed, or all limits have passed. To heal the fault earlier would
// close the connections that hang.
func (r *run) awaitResumption(ctx context.Context) {
	promoted := time.Now()
	ctx, cancel := context.WithTimeout(ctx, 2*addressMoves+maxNoWrite+primaryCheck)
	defer cancel()
	for _, d := range r.deployments {
		for d.lastResumed().Before(promoted) {
			if sleep(ctx, watchEvery) != nil {
				return // the findings show it
			}
		}
	}
}

func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// settle waits until every deployment works. If one does not, settle closes all sessions on standbys once, so that the
// next round can begin.
func (r *run) settle(ctx context.Context) error {
	begin, closed := time.Now(), false
	for _, d := range r.deployments {
		for d.lastWorked().Before(begin.Add(addressMoves)) {
			if err := sleep(ctx, watchEvery); err != nil {
				return err
			}
			if time.Since(begin) < settleTimeout {
				continue
			}
			if closed {
				return fmt.Errorf("%s does not recover at all\n%s", d.name, d.takeLog())
			}
			r.say("%s does not recover within %v: closing all sessions on standbys", d.name, settleTimeout)
			if err := r.cluster.CloseStandbySessions(ctx); err != nil {
				return err
			}
			begin, closed = time.Now(), true
		}
	}
	return nil
}

// limits returns for how long the deployment may have no leader, and no job that succeeds. A job that shares its pool
// with hanging requests waits for them, so it only has to succeed after the fault: see settle.
func (d *deployment) limits(twoPrimaries bool) (noLeader, noWrite time.Duration) {
	var more time.Duration
	if twoPrimaries {
		more = primaryCheck
	}
	if d.busy {
		return maxNoWrite + more, settleTimeout
	}
	return maxNoLeader + more, maxNoWrite + more
}

// problems returns which promises are broken.
func (f findings) problems(cause fault, d *deployment) (problems []string) {
	noLeader, noWrite := d.limits(cause.leavesTwoPrimaries())
	wrong := maxExporterWrong
	if cause.oldStays {
		wrong = maxExporterWrongOld
	}
	for _, p := range []struct {
		what        string
		found, most time.Duration
	}{
		{"no leader", f.noLeader.Duration, noLeader},
		{"the job did not succeed", f.noWrite.Duration, noWrite},
		{"the exporter was wrong", f.exporterWrong.Duration, wrong},
	} {
		if p.found > p.most {
			problems = append(problems, fmt.Sprintf("%s for %.1f s, want at most %v", p.what, p.found.Seconds(), p.most))
		}
	}
	if f.late > 0 {
		problems = append(problems, fmt.Sprintf("%d late rows", f.late))
	}
	return problems
}
