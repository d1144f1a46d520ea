package plugin_test

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/grafana/grafana-plugin-sdk-go/backend"
	"github.com/grafana/grafana-plugin-sdk-go/data"

	"github.com/plexsphere/leader-exporter/grafana-plugin/pkg/plugin"
)

// cell returns the value of a field in a row.
func cell(tb testing.TB, frame *data.Frame, field string, row int) any {
	tb.Helper()
	f, index := frame.FieldByName(field)
	if index < 0 || row >= f.Len() {
		tb.Fatalf("no row %d of %s in %d rows of %q", row, field, frame.Rows(), frame.Name)
	}
	value, _ := f.ConcreteAt(row)
	return value
}

// call requests a resource.
func call(tb testing.TB, d *plugin.Datasource, path string) (status int, body string) {
	tb.Helper()
	path, _, _ = strings.Cut(path, "?")
	err := d.CallResource(context.Background(), &backend.CallResourceRequest{
		Method: http.MethodGet, Path: path, URL: path,
	},
		backend.CallResourceResponseSenderFunc(func(r *backend.CallResourceResponse) error {
			status, body = r.Status, body+string(r.Body)
			return nil
		}))
	if err != nil {
		tb.Fatal(err)
	}
	return status, strings.TrimSpace(body)
}

func recent() backend.TimeRange {
	return backend.TimeRange{From: time.Now().Add(-time.Hour), To: time.Now().Add(time.Minute)}
}

func TestQueriesShowHandover(t *testing.T) {
	database := newDatabase(t)
	e := startExporter(t, dsn(database), "127.0.0.1:0")
	d := instance(t, backend.DataSourceInstanceSettings{URL: e.url})
	e.await(t, "")
	release := acquireLock(t, database, "api-1")
	e.await(t, "api-1")
	release()
	e.await(t, "")
	acquireLock(t, database, "api-2")
	e.await(t, "api-2")

	var current *data.Frame
	eventually(t, func() (bool, any) {
		current = ask(t, d, "current", `{}`, recent()).Frames[0]
		return cell(t, current, "verdict", 0) != "unknown", current
	})
	for field, want := range map[string]any{
		"verdict": "held", "holder": "api-2", "holders": int64(1), "waiters": int64(0), "datname": database,
		"target": "default", "usename": "postgres",
	} {
		if got := cell(t, current, field, 0); got != want {
			t.Errorf("current: %s is %v; want %v", field, got, want)
		}
	}
	terms := ask(t, d, "terms", `{"locks": ["background-leader"]}`, recent()).Frames[0]
	if terms.Rows() != 2 || cell(t, terms, "holder", 0) != "api-2" || cell(t, terms, "holder", 1) != "api-1" {
		t.Errorf("terms has %d rows", terms.Rows())
	}
	eventually(t, func() (bool, any) {
		stats := ask(t, d, "stats", `{"stat": "holders"}`, recent()).Frames[0]
		value, _ := stats.Fields[0].ConcreteAt(0)
		return stats.Rows() == 1 && value == float64(1) && len(stats.Fields[0].Labels) == 3, stats
	})
	line := ask(t, d, "timeline", `{}`, recent()).Frames[0]
	if last := line.Rows() - 1; !line.Fields[1].NilAt(last) || line.Fields[0].At(last).(time.Time).After(time.Now()) {
		t.Error("the timeline does not end now")
	}
	for path, want := range map[string]string{
		"targets": `["default"]`, "databases": `["` + database + `"]`, "locks": `["background-leader"]`,
	} {
		if status, body := call(t, d, path); status != 200 || body != want {
			t.Errorf("%s: %d %s; want %s", path, status, body, want)
		}
	}
	if status, _ := call(t, d, "secrets"); status != 404 {
		t.Errorf("a resource that does not exist answers %d", status)
	}
}

func TestHugeTimeRange(t *testing.T) {
	e := startExporter(t, dsn(newDatabase(t)), "127.0.0.1:0")
	d := instance(t, backend.DataSourceInstanceSettings{URL: e.url})
	huge := backend.TimeRange{From: time.Unix(0, 0), To: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)}
	for _, kind := range []string{"terms", "timeline", "annotations"} {
		if answer := ask(t, d, kind, `{"limit": 10000}`, huge); answer.Error != nil {
			t.Errorf("%s: %v", kind, answer.Error)
		}
	}
}

func TestUnreachableExporterIsADownstreamError(t *testing.T) {
	e := startExporter(t, dsn(newDatabase(t)), "127.0.0.1:0")
	d := instance(t, backend.DataSourceInstanceSettings{URL: e.url})
	e.stop()
	for _, kind := range []string{"current", "terms", "timeline", "stats", "annotations", "jobs"} {
		if answer := ask(t, d, kind, `{}`, recent()); answer.Error == nil ||
			answer.ErrorSource != backend.ErrorSourceDownstream {
			t.Errorf("%s: %v, source %q", kind, answer.Error, answer.ErrorSource)
		}
	}
	refused := syscall.ECONNREFUSED.Error()
	if status, body := call(t, d, "targets"); status != http.StatusBadGateway || !strings.Contains(body, refused) {
		t.Errorf("targets: %d %s", status, body)
	}
	noAddress := instance(t, backend.DataSourceInstanceSettings{})
	if answer := ask(t, noAddress, "current", `{}`, recent()); answer.Error == nil ||
		answer.ErrorSource != backend.ErrorSourceDownstream {
		t.Errorf("no address: %v, source %q", answer.Error, answer.ErrorSource)
	}
}

// runStream runs a stream and returns its frames as the panel receives them.
func runStream(tb testing.TB, ctx context.Context, d *plugin.Datasource, path string) (frames <-chan *data.Frame,
	ended <-chan error,
) {
	tb.Helper()
	came, end := make(chan *data.Frame, 100), make(chan error, 1)
	go func() {
		end <- d.RunStream(ctx, &backend.RunStreamRequest{Path: path},
			backend.NewStreamSender(packets(func(text []byte) error {
				var frame data.Frame
				if err := json.Unmarshal(text, &frame); err != nil {
					return err
				}
				came <- &frame
				return nil
			})))
	}()
	return came, end
}

type packets func([]byte) error

func (send packets) Send(p *backend.StreamPacket) error { return send(p.Data) }

// awaitRow waits for a frame that has the value in any row of the field.
func awaitRow(tb testing.TB, frames <-chan *data.Frame, field string, want any) {
	tb.Helper()
	timeout := time.After(deadline)
	var last *data.Frame
	for {
		select {
		case last = <-frames:
			for row := range last.Rows() {
				if cell(tb, last, field, row) == want {
					return
				}
			}
		case <-timeout:
			tb.Fatalf("no frame has %v in %s; the last was %+v", want, field, last)
		}
	}
}

func TestStreamsReportChangesAndReconnect(t *testing.T) {
	database := newDatabase(t)
	e := startExporter(t, dsn(database), "127.0.0.1:0")
	d := instance(t, backend.DataSourceInstanceSettings{URL: e.url})
	e.await(t, "")
	channel := ask(t, d, "current", `{"live": true, "locks": ["background-leader"]}`, recent()).Frames[0].Meta.Channel
	path, ok := strings.CutPrefix(channel, "ds/uid/")
	if !ok {
		t.Fatalf("the channel is %q", channel)
	}
	ctx, cancel := context.WithCancel(t.Context())
	current, currentEnd := runStream(t, ctx, d, path)
	events, eventsEnd := runStream(t, ctx, d, strings.Replace(path, "current", "events", 1))
	awaitRow(t, current, "verdict", "unheld")
	awaitRow(t, events, "event", "connected")
	release := acquireLock(t, database, "api-1")
	awaitRow(t, current, "holder", "api-1")
	awaitRow(t, events, "event", "term")

	address := strings.TrimPrefix(e.url, "http://")
	e.stop()
	awaitRow(t, current, "verdict", "unknown") // not the last holder
	awaitRow(t, events, "event", "disconnected")
	startExporter(t, dsn(database), address)
	awaitRow(t, current, "holder", "api-1")
	awaitRow(t, events, "event", "connected")
	release()
	awaitRow(t, current, "verdict", "unheld")

	cancel()
	for _, end := range []<-chan error{currentEnd, eventsEnd} {
		if err := <-end; err != nil {
			t.Errorf("a cancelled stream ends with %v", err)
		}
	}
}

func TestDisposeStopsStreamsWithError(t *testing.T) {
	e := startExporter(t, dsn(newDatabase(t)), "127.0.0.1:0")
	d := instance(t, backend.DataSourceInstanceSettings{URL: e.url})
	frames, end := runStream(t, t.Context(), d, "events")
	awaitRow(t, frames, "event", "connected")
	d.Dispose()
	if err := <-end; err == nil || !strings.Contains(err.Error(), "settings") {
		t.Errorf("ended with %v", err)
	}
}

func TestUnknownStreamsAreRejected(t *testing.T) {
	d := recorded(t)
	for _, path := range []string{"", "history", "current/!", "events/bm9uZQ"} {
		answer, err := d.SubscribeStream(t.Context(), &backend.SubscribeStreamRequest{Path: path})
		if err != nil || answer.Status != backend.SubscribeStreamStatusNotFound {
			t.Errorf("%q: %v, %v", path, answer, err)
		}
		if err := d.RunStream(t.Context(), &backend.RunStreamRequest{Path: path}, nil); err == nil {
			t.Errorf("%q runs", path)
		}
	}
	if answer, err := d.PublishStream(t.Context(), nil); err != nil ||
		answer.Status != backend.PublishStreamStatusPermissionDenied {
		t.Errorf("publish: %v, %v", answer, err)
	}
	long := ask(t, d, "events", `{"targets": ["`+strings.Repeat("x", 200)+`"]}`, at()).Frames[0]
	if long.Meta.Channel != "" || len(long.Meta.Notices) != 1 {
		t.Errorf("a channel of %d characters, notices %v", len(long.Meta.Channel), long.Meta.Notices)
	}
}
