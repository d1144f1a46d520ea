package plugin

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/grafana/grafana-plugin-sdk-go/data"

	"github.com/plexsphere/leader-exporter/grafana-plugin/pkg/exporter"
)

// answers is an HTTP transport that returns the locks and terms. It returns an error while locks is empty.
type answers struct {
	mu           sync.Mutex
	locks, terms string // guarded by mu
}

func (a *answers) set(locks, terms string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.locks, a.terms = locks, terms
}

func (a *answers) RoundTrip(request *http.Request) (*http.Response, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.locks == "" {
		return nil, errors.New("connection refused")
	}
	body := `{"locks": ` + a.locks + `}`
	if strings.HasSuffix(request.URL.Path, "/terms") {
		body = `{"terms": ` + a.terms + `}`
	}
	header := http.Header{"Content-Type": {"application/json"}}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func TestStreamsReportOnlyChanges(t *testing.T) {
	const (
		refused = "disconnected exporter: get api/v1/locks: connection refused"

		lock = `[{"target": "eu", "datname": "db", "lock": "l", "verdict": `
		free = lock + `"unheld", "waiters": 0, "at": "2026-12-01T10:00:00Z"}]`
		held = lock + `"held", "at": "2026-12-01T10:00:01Z", "holder": {"pid": 1, "application_name": "a"}}]`
		aged = lock + `"held", "at": "2026-12-01T10:00:09Z", "waiters": 2,
			"holder": {"pid": 1, "application_name": "a", "heartbeat_age_seconds": 8}}]`
		detailed = lock + `"held", "at": "2026-12-01T10:00:09.1Z", "labels": {"team": "x"},
			"holder": {"pid": 1, "application_name": "a", "visible": true, "usename": "app"}}]`
		again = lock + `"held", "at": "2026-12-01T10:00:09.2Z",
			"holder": {"pid": 1, "application_name": "a", "term_start": "2026-12-01T10:00:09.2Z"}}]`
		other   = lock + `"held", "at": "2026-12-01T10:00:10Z", "holder": {"pid": 2, "application_name": "b"}}]`
		doubted = lock + `"held", "doubt": "silent", "at": "2026-12-01T10:00:10Z",
			"holder": {"pid": 2, "application_name": "b"}}]`

		unknown = `[{"target": "eu", "lock": "l", "verdict": "unknown", "error": `
		silent  = unknown + `"4 s ago", "at": "2026-12-01T10:00:10Z"}]`
		longer  = unknown + `"5 s ago", "at": "2026-12-01T10:00:10Z"}]`
		failed  = unknown + `"timeout", "at": "2026-12-01T10:00:16Z"}]`

		term   = `{"target": "eu", "datname": "db", "lock": "l", "pid": `
		before = term + `9, "start": "2026-12-01T09:00:00Z", "end": "2026-12-01T09:30:00Z"}`
		first  = term + `1, "application_name": "a", "start": "2026-12-01T10:00:01Z"}`
		ended  = term + `1, "application_name": "a", "start": "2026-12-01T10:00:01Z", "end": "2026-12-01T10:00:10Z"}`
		second = term + `2, "application_name": "b", "start": "2026-12-01T10:00:10Z"}`
		short  = term + `3, "start": "2026-12-01T10:00:05Z", "end": "2026-12-01T10:00:06Z"}`
	)
	synctest.Test(t, func(t *testing.T) {
		exporterAnswers := new(answers)
		client, err := exporter.New("http://exporter", &http.Client{Transport: exporterAnswers})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		var streams sync.WaitGroup
		var events []string
		var current string // verdict and holder in the stream of the current state
		frames := 0
		streams.Go(func() {
			_ = (&stream{exporter: client, kind: typeEvents}).run(ctx, func(frame *data.Frame) error {
				for row := range frame.Rows() {
					events = append(events, strings.TrimSpace(frame.Fields[1].At(row).(string)+" "+frame.Fields[5].At(row).(string)))
				}
				return nil
			})
		})
		streams.Go(func() {
			_ = (&stream{exporter: client, kind: typeCurrent}).run(ctx, func(frame *data.Frame) error {
				frames++
				if current = ""; frame.Rows() > 0 {
					current, _ = frame.Fields[3].At(0).(string)
					if holder, known := frame.Fields[4].ConcreteAt(0); known {
						current += " by " + holder.(string)
					}
					if doubt, _ := frame.FieldByName("doubt"); doubt != nil && doubt.At(0) != "" {
						current += ", " + doubt.At(0).(string)
					}
				}
				return nil
			})
		})
		for _, step := range []struct {
			name, locks, terms string
			current            string
			events             []string
			wait               time.Duration // 0 means three polls
		}{
			{"the exporter is down", "", "", "", []string{refused}, 0},
			{"it starts", free, "[" + before + "]", "unheld", []string{"connected the current state follows", "lock unheld"}, 0},
			{
				"a leads", held, "[" + first + "," + before + "]", "held by a",
				[]string{"lock held by a (backend 1)", "term a (backend 1) got the lock"},
				0,
			},
			{"ages and waiters change", aged, "[" + first + "," + before + "]", "held by a", nil, time.Minute},
			{
				"a term begins and ends between two polls", aged, "[" + short + "," + first + "]", "held by a",
				[]string{"term backend 3 got the lock", "term backend 3 no longer holds the lock"},
				heartbeat + exporter.PollInterval,
			},
			{"details change that no event names", detailed, "[" + short + "," + first + "]", "held by a", nil, 0},
			{
				"a gets the lock again", again, "[" + short + "," + first + "]", "held by a",
				[]string{"lock held by a (backend 1)"},
				0,
			},
			{
				"b leads", other, "[" + second + "," + short + "," + ended + "]", "held by b",
				[]string{
					"lock held by b (backend 2)", "term b (backend 2) got the lock", "term a (backend 1) no longer holds the lock",
				},
				0,
			},
			{"the target is silent", silent, "[" + second + "]", "unknown", []string{"lock unknown: 4 s ago"}, 0},
			{"it is silent for longer", longer, "[" + second + "]", "unknown", nil, 0},
			{"a poll fails", failed, "[" + second + "]", "unknown", []string{"lock unknown: timeout"}, 0},
			{"the target is back", other, "[" + second + "]", "held by b", []string{"lock held by b (backend 2)"}, 0},
			{
				"b stops leading", doubted, "[" + second + "]", "held by b, silent",
				[]string{"lock held by b (backend 2), which does not lead (silent)"},
				0,
			},
			{"the exporter stops", "", "", "unknown", []string{refused}, 0},
			{
				"it is back", other, "[" + second + "]", "held by b",
				[]string{"connected the current state follows", "lock held by b (backend 2)"},
				0,
			},
			{"the lock is no longer watched", "[]", "[" + second + "]", "", []string{"removed no longer watched"}, 0},
		} {
			exporterAnswers.set(step.locks, step.terms)
			wait := cmp.Or(step.wait, 3*exporter.PollInterval)
			synctest.Sleep(wait)
			if diff := gocmp.Diff(step.events, events); diff != "" {
				t.Errorf("%s: events (-want +got):\n%s", step.name, diff)
			}
			if current != step.current {
				t.Errorf("%s: the current state is %q; want %q", step.name, current, step.current)
			}
			if beats := int(wait / heartbeat); frames < beats-1 || frames > beats+2 {
				t.Errorf("%s: %d frames of the current state in %v; want one per change and per heartbeat", step.name, frames, wait)
			}
			events, frames = nil, 0 // only now, because the streams begin to send before the first step
		}
		cancel()
		streams.Wait()
	})
}
