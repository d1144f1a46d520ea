package replica

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/plexsphere/leader-exporter/internal/readiness"
)

// stopTimeout limits the step-down when the replica stops, and then the open requests.
const stopTimeout = 5 * time.Second

// Readiness is the response of /readyz. The status is 200 if Ready is true, else 503.
type Readiness struct {
	Ready  bool             `json:"ready"`
	Probes map[string]Probe `json:"probes"`
}

// Probe is the result of one probe. Error says what fails, but only the log has the error of the work.
type Probe struct {
	OK    bool   `json:"ok"`
	Error string `json:"error,omitempty"`
}

// Booting is the name of the probe that fails until the replica is ready for the first time.
const Booting = "booting"

// serve runs the HTTP server and the background work, until ctx or the server ends.
func (rt *Runtime) serve(ctx context.Context, listener net.Listener) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	server := &http.Server{Handler: rt.routes(ctx), ReadHeaderTimeout: time.Second}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener); stop() }()
	rt.logger.InfoContext(ctx, "replica started",
		slog.String("name", rt.options.Name), slog.String("address", listener.Addr().String()))

	err := rt.work(ctx)

	bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	err = errors.Join(err, server.Shutdown(bounded))
	if serveErr := <-served; !errors.Is(serveErr, http.ErrServerClosed) {
		err = errors.Join(err, fmt.Errorf("replica: serve: %w", serveErr))
	}
	return err
}

// work runs the background work until ctx ends. It steps down first, which cancels the running passes. To let them
// finish instead, a service just calls Run(ctx).
func (rt *Runtime) work(ctx context.Context) error {
	if rt.bg == nil {
		<-ctx.Done()
		return nil
	}
	working, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	defer context.AfterFunc(ctx, func() {
		bounded, cancel := context.WithTimeout(working, stopTimeout)
		defer cancel()
		rt.stepDown(bounded, "the replica stops", rt.options.Cooldown)
		stop()
	})()
	return rt.bg.Run(working)
}

// routes returns the HTTP handler. After running has ended, /readyz reports that the replica is stopping.
func (rt *Runtime) routes(running context.Context) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(rt.registry, promhttp.HandlerOpts{EnableOpenMetrics: true}))
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		results := rt.probes(r.Context())
		if running.Err() != nil {
			delete(results, Booting)
			results["stopping"] = errors.New("the replica is stopping")
		}
		answer := Readiness{Ready: true, Probes: make(map[string]Probe)}
		for name, err := range results {
			if answer.Probes[name] = (Probe{OK: true}); err != nil {
				answer.Ready, answer.Probes[name] = false, Probe{Error: err.Error()}
			}
		}
		w.Header().Set("Content-Type", "application/json")
		if !answer.Ready {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_ = json.NewEncoder(w).Encode(answer)
	})
	return mux
}

// probes returns the result of each probe, without the errors of the work. The Runner's probe "background" is called
// Booting here, and is listed only while it fails.
func (rt *Runtime) probes(ctx context.Context) map[string]error {
	if rt.bg == nil {
		return map[string]error{"workers": nil}
	}
	results := rt.exited.Probes(ctx)
	maps.Copy(results, rt.bg.Probes(ctx))
	results = readiness.Redact(results)

	if err := results["background"]; err != nil {
		results[Booting] = err
	} else if !rt.ready.Load() {
		results[Booting] = errors.New("peers-relay-assigner has not set the readiness flag")
	}
	delete(results, "background")
	return results
}
