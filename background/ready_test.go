package background_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

const secret = "token=S3CRET"

// However the work fails, Readyz names it, and only the log, Ready and Probes have its error.
func TestReadyzLeavesTheErrorsOfWorkToTheLog(t *testing.T) {
	type work = func(context.Context) error
	failures := map[string]func() error{
		"error":  func() error { return errors.New(secret) },
		"joined": func() error { return errors.Join(errBroken, errors.New(secret)) },
		"panic":  func() error { panic(secret) },
	}
	kinds := map[string]struct {
		define func(*replica, work)
		leads  bool
		want   []string
	}{
		"probe": {
			func(r *replica, w work) { r.Every("mail", time.Minute, w, background.Probe()) },
			true,
			[]string{"mail: "},
		},
		"named probe": {
			func(r *replica, w work) { r.Every("mail", time.Minute, w, background.NamedProbe("outbox")) },
			true,
			[]string{"outbox: "},
		},
		"boot pass": {
			func(r *replica, w work) { r.Every("mail", time.Hour, w, background.Probe(), background.Boot()) },
			false,
			[]string{"mail: "},
		},
		"workers": {
			func(r *replica, w work) {
				r.WhileLeader("mail", w)
				r.Everywhere("cache", w)
			},
			true,
			[]string{"workers: ", `"mail"`, `"cache"`},
		},
	}

	for kind, tc := range kinds {
		for way, fail := range failures {
			t.Run(kind+"/"+way, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					elector := &leadertest.Elector{}
					if tc.leads {
						elector.Lead()
					}

					var isRepaired atomic.Bool
					r := newReplica(t, background.Config{Leader: elector})
					tc.define(r, func(ctx context.Context) error {
						if isRepaired.Load() {
							return sleep(ctx, time.Second)
						}
						return fail()
					})
					r.run(t)

					synctest.Sleep(10 * time.Minute)
					r.requireUnready(t, tc.want)

					isRepaired.Store(true)
					synctest.Sleep(10 * time.Minute)
					if answer := r.readyz(t); answer.Code != http.StatusOK {
						t.Errorf("after the repair: %d %q", answer.Code, answer.Body)
					}
				})
			})
		}
	}
}

func (r *replica) requireUnready(t *testing.T, names []string) {
	t.Helper()
	answer := r.readyz(t)
	if answer.Code != http.StatusServiceUnavailable || strings.Contains(answer.Body.String(), secret) {
		t.Errorf("want 503 without the secret: %d %q", answer.Code, answer.Body)
	}
	for _, name := range names {
		if !strings.Contains(answer.Body.String(), name) {
			t.Errorf("%q lacks %s", answer.Body, name)
		}
	}

	for place, text := range map[string]any{
		"the log": r.logs.With(""), "Ready": r.Ready(t.Context()), "Probes": r.Probes(t.Context()),
	} {
		if !strings.Contains(fmt.Sprint(text), secret) {
			t.Errorf("%s lacks the error: %v", place, text)
		}
	}
}

func (r *replica) readyz(t *testing.T) *httptest.ResponseRecorder {
	answer := httptest.NewRecorder()
	r.Readyz().ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/readyz", nil))
	return answer
}
