package web

import (
	"context"
	"html/template"
	"io"
	"log/slog"
	"net/http"
	"net/http/pprof"
	"net/url"
	"runtime"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	versioncollector "github.com/prometheus/client_golang/prometheus/collectors/version"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/jobs"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

// Config configures the handler that [New] returns. Goroutines share its fields.
type Config struct {
	Targets func() []status.Target // the current targets, in the order in which the page shows them
	Jobs    func() []*jobs.Reader  // of the current targets; nil shows no jobs
	Metrics prometheus.Collector   // metrics of the targets
	History History
	Reload  func(context.Context) error // reloads the configuration; nil if clients may not do that
	Pprof   bool                        // serve profiles of this process
	Version string                      // for the status page
	Logger  *slog.Logger

	// ConfigFile is the absolute path of the exporter's file, for the commands that the status page shows. It is empty if
	// the environment configures the exporter.
	ConfigFile string
}

// History provides the recorded terms without waiting for the disk. [history.Store] implements it.
type History interface {
	Terms(q history.Query) (history.Page, error)
	Err() error // why new terms are not saved
}

// handler serves the status page and the API.
type handler struct {
	cfg      Config
	template func() *template.Template // of the status page
}

// New returns a handler for the paths in the package comment. Below /api/, the body of each error is a [Problem].
func New(cfg Config) http.Handler {
	h := &handler{cfg: cfg, template: sync.OnceValue(newPageTemplate)}
	pages := make(semaphore, 1) // one at a time, so that scrapes get the other processors

	mux := http.NewServeMux()
	mux.Handle("GET /{$}", h.withJobs(pagePatience, allTargets, pages.limit(http.HandlerFunc(h.statusPage))))
	mux.Handle("GET /static/{file}", pages.limit(http.StripPrefix("/static/", staticFiles())))

	for path, handler := range map[string]http.HandlerFunc{
		"/api/v1/locks":        h.locks,
		"/api/v1/terms":        h.terms,
		"/api/v1/openapi.yaml": serveOpenAPI,
	} {
		mux.Handle("GET "+path, pages.limit(handler))
		mux.HandleFunc(path, methodNotAllowed)
	}
	mux.Handle("GET /api/v1/jobs", h.withJobs(apiPatience, (*url.URL).Query, pages.limit(http.HandlerFunc(h.jobs))))
	mux.HandleFunc("/api/v1/jobs", methodNotAllowed)
	mux.HandleFunc("/api/", notFound)

	mux.Handle("GET /metrics", make(semaphore, runtime.GOMAXPROCS(0)).limit(newMetricsHandler(cfg)))

	// If the process can answer, it has loaded its configuration. Neither check depends on a database.
	mux.HandleFunc("GET /-/healthy", staticText("leader-exporter is healthy.\n"))
	mux.HandleFunc("GET /-/ready", staticText("leader-exporter is ready.\n"))
	mux.HandleFunc("POST /-/reload", h.reload)
	if cfg.Pprof {
		handlePprof(mux)
	}

	sameSite := http.NewCrossOriginProtection().Handler(mux)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		sameSite.ServeHTTP(w, r)
	})
}

// handlePprof registers the handlers of [pprof]. The package also registers them in [http.DefaultServeMux], which this
// program does not serve.
func handlePprof(mux *http.ServeMux) {
	one := make(semaphore, 1)
	for path, handler := range map[string]http.HandlerFunc{
		"/debug/pprof/":        pprof.Index,
		"/debug/pprof/cmdline": pprof.Cmdline,
		"/debug/pprof/profile": pprof.Profile,
		"/debug/pprof/symbol":  pprof.Symbol,
		"/debug/pprof/trace":   pprof.Trace,
	} {
		mux.Handle("GET "+path, one.limit(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			// Otherwise the server's ReadTimeout would end a long profile. The package extends the WriteTimeout itself.
			_ = http.NewResponseController(w).SetReadDeadline(time.Time{})
			handler(w, r)
		})))
	}
}

// semaphore limits the number of concurrent requests to its capacity. Other requests wait in order, until their client
// disconnects.
type semaphore chan struct{}

func (s semaphore) limit(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case s <- struct{}{}: // even if the client has closed its side of the connection
		default:
			select {
			case s <- struct{}{}:
			case <-r.Context().Done():
				panic(http.ErrAbortHandler)
			}
		}
		defer func() { <-s }()
		next.ServeHTTP(w, r)
	})
}

// newMetricsHandler serves the metrics of the targets and of this process.
func newMetricsHandler(cfg Config) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(
		cfg.Metrics,
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		versioncollector.NewCollector("leader_exporter"),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "leader_exporter_history_last_save_successful",
			Help: "0 if the history file cannot be used and new terms are only in memory, otherwise 1. " +
				"The log has the reason.",
		}, func() float64 {
			if cfg.History.Err() != nil {
				return 0
			}
			return 1
		}),
	)

	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{
		ErrorLog:          slog.NewLogLogger(cfg.Logger.Handler(), slog.LevelError),
		ErrorHandling:     promhttp.ContinueOnError,
		EnableOpenMetrics: true,
		Registry:          registry,
	})
}

// reload reloads the configuration.
func (h *handler) reload(w http.ResponseWriter, r *http.Request) {
	if h.cfg.Reload == nil {
		const off = "reloading over HTTP is disabled: start with --web.enable-lifecycle, or send SIGHUP"
		http.Error(w, off, http.StatusForbidden)
		return
	}

	if err := h.cfg.Reload(r.Context()); err != nil {
		// The error quotes the file and its variables, which the client has no right to read.
		http.Error(w, "configuration not reloaded: the exporter's log has the reason", http.StatusInternalServerError)
		return
	}

	staticText("configuration reloaded\n")(w, r)
}

// staticText returns a handler that always returns the same text.
func staticText(content string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = io.WriteString(w, content)
	}
}
