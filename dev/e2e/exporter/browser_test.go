package exporter_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// browser is a headless Chromium with the messages of its console.
type browser struct {
	ctx context.Context //nolint:containedctx // chromedp keeps the browser in it

	mu      sync.Mutex
	console []string // guarded by mu
}

// startBrowser runs Chromium until the test ends.
func startBrowser(t *testing.T) *browser {
	t.Helper()
	path, err := exec.LookPath("chromium")
	if err != nil {
		t.Fatalf("%v: make setup installs it", err)
	}
	ctx, expire := context.WithTimeout(context.Background(), 2*patience)
	ctx, closeAllocator := chromedp.NewExecAllocator(ctx, chromedp.ExecPath(path), chromedp.Headless, chromedp.NoSandbox,
		chromedp.WindowSize(1000, 1200))
	ctx, closeBrowser := chromedp.NewContext(ctx)
	b := &browser{ctx: ctx}
	if err := chromedp.Do(ctx); err != nil {
		t.Fatal(err)
	}
	messages := chromedp.Console(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for message, err := range messages {
			if err == nil {
				b.mu.Lock()
				b.console = append(b.console, message.Text)
				b.mu.Unlock()
			}
		}
	}()
	t.Cleanup(func() {
		closeBrowser()
		closeAllocator()
		expire()
		<-done
	})
	return b
}

// open loads a page.
func (b *browser) open(t *testing.T, url string) {
	t.Helper()
	if err := chromedp.Do(b.ctx, chromedp.Navigate(url)); err != nil {
		t.Fatal(err)
	}
}

// eval evaluates a JavaScript expression in the page.
func eval[T any](t *testing.T, b *browser, expression string) T {
	t.Helper()
	value, err := chromedp.Run(b.ctx, chromedp.Evaluate[T](expression))
	if err != nil {
		t.Fatal(expression, err)
	}
	return value
}

// prefer sets the preferred colour scheme of the browser.
func (b *browser) prefer(t *testing.T, scheme string) {
	t.Helper()
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}},
	})
	if err != nil {
		t.Fatal(err)
	}
}

// allowScripts sets whether pages that are loaded from now on can run scripts.
func (b *browser) allowScripts(t *testing.T, allowed bool) {
	t.Helper()
	if _, err := chromedp.Call(b.ctx, emulation.SetScriptExecutionDisabled,
		emulation.SetScriptExecutionDisabledParams{Value: !allowed}); err != nil {
		t.Fatal(err)
	}
}

// resize sets the width of the window.
func (b *browser) resize(t *testing.T, width int64) {
	t.Helper()
	if _, err := chromedp.Call(b.ctx, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{
		Width: width, Height: 900, DeviceScaleFactor: 1,
	}); err != nil {
		t.Fatal(err)
	}
}

// shoot saves a screenshot of an element in the folder LEADER_EXPORTER_ARTEFACTS, or in a temporary one.
func (b *browser) shoot(t *testing.T, selector, name string) {
	t.Helper()
	folder := os.Getenv("LEADER_EXPORTER_ARTEFACTS")
	if folder == "" {
		folder = t.TempDir()
	}
	// The pictures of the manual show the file of the package, and not that of a test.
	eval[bool](t, b, `document.querySelectorAll(".advice code").forEach((code) => {
		code.textContent = code.textContent.replace(/(--config.file=)\S+/, "$1/etc/leader-exporter/leader-exporter.yml");
	}) ?? true`)

	const margin = 8
	frame := eval[[]float64](t, b, `(() => {
		const frame = document.querySelector("`+selector+`").getBoundingClientRect();
		return [frame.x + scrollX, frame.y + scrollY, frame.width, frame.height];
	})()`)
	shot, err := chromedp.Call(b.ctx, page.CaptureScreenshot, page.CaptureScreenshotParams{
		Clip: &page.Viewport{
			X: frame[0] - margin, Y: frame[1] - margin, Width: frame[2] + 2*margin, Height: frame[3] + 2*margin, Scale: 1,
		},
		CaptureBeyondViewport: new(true),
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(folder, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(folder, name), shot.Data, 0o644); err != nil {
		t.Fatal(err)
	}
	if len(shot.Data) < 5000 {
		t.Errorf("the picture %s has %d bytes", name, len(shot.Data))
	}
}

// awaitText waits until an element contains the text. It does not reload the page.
func (b *browser) awaitText(t *testing.T, selector, want string) {
	t.Helper()
	pgtest.Eventually(t, patience, want, func() (bool, string) {
		text := eval[string](t, b, `document.querySelector("`+selector+`")?.innerText ?? ""`)
		return strings.Contains(text, want), text
	})
}
