package main

import (
	"bytes"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// strictRegistry refuses an SBOM whose image it does not have, as some registries have done.
type strictRegistry struct {
	http.Handler
	refusesSBOMs bool // all of them

	mu     sync.Mutex
	pushed []string // the tag or digest of each manifest, oldest first
}

// startRegistry returns a registry, and the name that the image gets there.
func startRegistry(t *testing.T, hasReferrersAPI, refusesSBOMs bool) (*strictRegistry, name.Tag) {
	t.Helper()
	r := &strictRegistry{refusesSBOMs: refusesSBOMs, Handler: registry.New(
		registry.WithReferrersSupport(hasReferrersAPI), registry.Logger(slog.NewLogLogger(slog.DiscardHandler, 0)))}
	server := httptest.NewServer(r)
	t.Cleanup(server.Close)
	tag, err := name.NewTag(strings.TrimPrefix(server.URL, "http://") + "/leader-exporter:" + version)
	if err != nil {
		t.Fatal(err)
	}
	return r, tag
}

func (r *strictRegistry) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if request.Method == http.MethodPut && strings.Contains(request.URL.Path, "/manifests/") {
		var body bytes.Buffer
		var manifest v1.Manifest
		err := json.NewDecoder(io.TeeReader(request.Body, &body)).Decode(&manifest)
		image := manifest.Subject
		if err != nil || image != nil && (r.refusesSBOMs || !slices.Contains(r.pushed, image.Digest.String())) {
			http.Error(w, "manifest refused", http.StatusBadRequest)
			return
		}
		request.Body = io.NopCloser(io.MultiReader(&body, request.Body))
		r.pushed = append(r.pushed, path.Base(request.URL.Path))
	}
	r.Handler.ServeHTTP(w, request)
}

func (r *strictRegistry) manifests() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.pushed)
}

func TestPushEndsWithTheTagOfTheVersion(t *testing.T) {
	folder := filepath.Join(built(t), "image")

	for kind, hasAPI := range map[string]bool{"with the referrers API": true, "without it": false} {
		t.Run(kind, func(t *testing.T) {
			r, tag := startRegistry(t, hasAPI, false)
			if err := push(t.Context(), folder, tag.Repository.Name()); err != nil {
				t.Fatal(err)
			}
			pull(t, tag) // finds the SBOMs

			pushed := r.manifests()
			hasTagOfSBOM := slices.ContainsFunc(pushed, func(tag string) bool { return strings.HasPrefix(tag, "sha256-") })
			if pushed[len(pushed)-1] != version || hasTagOfSBOM == hasAPI {
				t.Errorf("the registry got %q", pushed)
			}
		})
	}

	t.Run("on a registry that refuses SBOMs", func(t *testing.T) {
		_, tag := startRegistry(t, false, true)
		if err := push(t.Context(), folder, tag.Repository.Name()); err == nil || !strings.Contains(err.Error(), "SBOM") {
			t.Errorf("got %v, want an error about the SBOM", err)
		}
		if _, err := remote.Index(tag); err != nil {
			t.Error(err)
		}
	})
}

// A build first writes an empty layout, and then adds the image.
func TestPushRefusesTheLayoutOfAnInterruptedBuild(t *testing.T) {
	folder := t.TempDir()
	if _, err := layout.Write(folder, empty.Index); err != nil {
		t.Fatal(err)
	}
	r, tag := startRegistry(t, true, false)

	err := push(t.Context(), folder, tag.Repository.Name())
	if err == nil || !strings.Contains(err.Error(), folder+" has no image: run make image") {
		t.Errorf("got %v, want an error with the folder and the repair", err)
	}
	if pushed := r.manifests(); len(pushed) > 0 {
		t.Errorf("the registry got %q", pushed)
	}
}
