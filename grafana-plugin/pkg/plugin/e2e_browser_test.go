package plugin_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/grafana/grafana-plugin-sdk-go/backend"
	"github.com/grafana/grafana-plugin-sdk-go/backend/grpcplugin"
	"github.com/grafana/grafana-plugin-sdk-go/genproto/pluginv2"
)

// The checks are in the folder browser. They use what "make plugin" has built.
func TestBuiltPluginWorksInABrowser(t *testing.T) {
	binary := "../../dist/gpx_leader_" + runtime.GOOS + "_" + runtime.GOARCH
	if _, err := os.Stat(binary); err != nil {
		t.Fatalf("%v; make plugin-package builds it", err)
	}
	database := databaseWithJobs(t)
	_, release := lead(t, database, "shop/a")
	awaitLead(t, database) // no poll may come before this term, so that its mark is no region
	p := startExporter(t, "", "127.0.0.1:0", writeConfig(t, database, "none"))
	awaitBar(t, p, "a")
	release()
	lead(t, database, "shop/b")
	awaitBar(t, p, "b")

	g := grafana{t, startPlugin(t, binary), pluginContext(p)}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `<!doctype html><style>main {padding: 12px}</style><body><script src="host.js"></script>`)
	})
	mux.Handle("GET /plugin/", http.StripPrefix("/plugin/", http.FileServer(http.Dir("../../dist"))))
	mux.Handle("GET /api/datasources/uid/uid/health", g.handle(g.health))
	mux.Handle("GET /api/datasources/uid/uid/resources/{path}", g.handle(g.resource))
	mux.Handle("POST /api/ds/query", g.handle(g.query))
	mux.HandleFunc("GET /live/{path...}", g.stream)

	vitest := exec.CommandContext(t.Context(), "node_modules/.bin/vitest", "run", "--config=browser/vitest.config.mts")
	vitest.Dir, vitest.Env = "../..", append(os.Environ(), "NO_COLOR=1", "BACKEND_URL="+serve(t, mux))
	out, err := vitest.CombinedOutput()
	if t.Logf("%s", out); err != nil {
		t.Error(err)
	}
}

// grafana passes requests of Grafana's HTTP API to the plugin's backend. It follows Grafana's pkg/api/datasources.go
// for health and resources, pkg/api/ds_query.go and pkg/services/query/query.go for queries, and
// pkg/services/live/runstream/manager.go for streams.
type grafana struct {
	t        *testing.T
	services map[string]any
	context  *pluginv2.PluginContext
}

func (g grafana) handle(respond func(*http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, err := respond(r)
		if err != nil {
			g.t.Logf("%s: %v", r.URL, err)
			http.Error(w, "{}", http.StatusInternalServerError)
			return
		}
		w.WriteHeader(statusOf(body))
		_ = json.NewEncoder(w).Encode(body) // the browser may have gone
	}
}

// statusOf returns 400 if any query of a request has failed. The body still has the results of the others.
func statusOf(body any) int {
	if results, ok := body.(*backend.QueryDataResponse); ok {
		for _, result := range results.Responses {
			if result.Error != nil {
				return http.StatusBadRequest
			}
		}
	}
	return http.StatusOK
}

func (g grafana) health(r *http.Request) (any, error) {
	client, _ := g.services["diagnostics"].(grpcplugin.DiagnosticsClient)
	health, err := client.CheckHealth(r.Context(), &pluginv2.CheckHealthRequest{PluginContext: g.context})
	return map[string]string{"status": health.GetStatus().String(), "message": health.GetMessage()}, err
}

func (g grafana) resource(r *http.Request) (any, error) {
	client, _ := g.services["resource"].(grpcplugin.ResourceClient)
	_, url, _ := strings.Cut(r.URL.RequestURI(), "/resources/")
	stream, err := client.CallResource(r.Context(), &pluginv2.CallResourceRequest{
		PluginContext: g.context, Method: r.Method, Path: r.PathValue("path"), Url: url,
	})
	if err != nil {
		return nil, err
	}
	packet, err := stream.Recv()
	if err == nil && packet.GetCode() != http.StatusOK {
		return nil, fmt.Errorf("status %d: %s", packet.GetCode(), packet.GetBody())
	}
	return json.RawMessage(packet.GetBody()), err
}

func (g grafana) query(r *http.Request) (any, error) {
	var body struct {
		From, To string // milliseconds since 1970
		Queries  []json.RawMessage
	}
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		return nil, err
	}
	from, _ := strconv.ParseInt(body.From, 10, 64)
	to, _ := strconv.ParseInt(body.To, 10, 64)
	request := &pluginv2.QueryDataRequest{PluginContext: g.context}
	for _, text := range body.Queries {
		var q struct{ RefID, QueryType string }
		if err := json.Unmarshal(text, &q); err != nil {
			return nil, err
		}
		request.Queries = append(request.Queries, &pluginv2.DataQuery{
			RefId: q.RefID, QueryType: q.QueryType, Json: text,
			TimeRange: &pluginv2.TimeRange{FromEpochMS: from, ToEpochMS: to},
		})
	}
	client, _ := g.services["data"].(grpcplugin.DataClient)
	response, err := client.QueryData(r.Context(), request)
	if err != nil {
		return nil, err
	}
	return backend.FromProto().QueryDataResponse(response)
}

// stream sends the frames of a channel as server-sent events, in place of Grafana's WebSocket.
func (g grafana) stream(w http.ResponseWriter, r *http.Request) {
	client, _ := g.services["stream"].(grpcplugin.StreamClient)
	stream, err := client.RunStream(r.Context(), &pluginv2.RunStreamRequest{
		PluginContext: g.context, Path: r.PathValue("path"),
	})
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}

	w.Header().Set("Content-Type", "text/event-stream")
	for {
		packet, err := stream.Recv()
		if err != nil {
			return // the browser has left the channel
		}
		_, _ = fmt.Fprintf(w, "data: %s\n\n", packet.GetData())
		_ = http.NewResponseController(w).Flush()
	}
}

// pluginContext returns what Grafana sends with each request for a data source of the exporter.
func pluginContext(p *process) *pluginv2.PluginContext {
	return backend.ToProto().PluginContext(backend.PluginContext{
		Namespace: "default", PluginID: "plexsphere-leader-datasource",
		DataSourceInstanceSettings: &backend.DataSourceInstanceSettings{
			ID: 1, UID: "uid", Name: "Leader", URL: p.url, Type: "plexsphere-leader-datasource", JSONData: []byte(`{}`),
			Updated: time.Now(),
		},
	})
}
