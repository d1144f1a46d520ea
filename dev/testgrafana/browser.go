package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

// renderTimeout is how long a page may take to render.
const renderTimeout = 30 * time.Second

// watch is a script that counts the queries of a page and records errors.
//
//go:embed watch.js
var watch string

// variants are the themes and widths in which each dashboard is checked.
func variants() (all []variant) {
	for _, theme := range []string{"dark", "light"} {
		for _, width := range []int64{1600, 1366, 800} {
			all = append(all, variant{theme, width})
		}
	}
	return all
}

type variant struct {
	theme string
	width int64
}

// browser is a Chromium that is logged in to a Grafana server. It is not safe for concurrent use.
type browser struct {
	ctx context.Context //nolint:containedctx // chromedp keeps the browser in its context
	// close ends the process.
	close func()
}

// openBrowser starts Chromium.
func openBrowser(ctx context.Context, server *grafana) (*browser, error) {
	path, err := exec.LookPath("chromium")
	if err != nil {
		return nil, fmt.Errorf("%w; to install it: make setup", err)
	}
	cookies, err := server.session(ctx)
	if err != nil {
		return nil, err
	}
	ctx, closeAllocator := chromedp.NewExecAllocator(ctx, chromedp.ExecPath(path), chromedp.Headless, chromedp.NoSandbox)
	ctx, closeBrowser := chromedp.NewContext(ctx)
	b := &browser{ctx, func() { closeBrowser(); closeAllocator() }}
	if err := b.prepare(cookies, server.Base.String()); err != nil {
		b.close()
		return nil, err
	}
	return b, nil
}

func (b *browser) prepare(cookies []*http.Cookie, address string) error {
	if err := chromedp.Do(b.ctx); err != nil {
		return fmt.Errorf("start chromium: %w", err)
	}
	for _, cookie := range cookies {
		if _, err := chromedp.Call(b.ctx, network.SetCookie,
			network.SetCookieParams{Name: cookie.Name, Value: cookie.Value, URL: address}); err != nil {
			return fmt.Errorf("set a cookie: %w", err)
		}
	}
	if _, err := chromedp.Call(b.ctx, page.AddScriptToEvaluateOnNewDocument,
		page.AddScriptToEvaluateOnNewDocumentParams{Source: watch}); err != nil {
		return fmt.Errorf("install the watch script: %w", err)
	}
	return nil
}

// errNotRendered means that some panels of a dashboard did not receive their data in time.
var errNotRendered = errors.New("not rendered")

// result is the result that watch.js reports for a dashboard.
type result struct {
	Errors []string `json:"errors"`
}

// checkDashboard opens a dashboard, waits until each panel has its data, and saves a picture. It returns the errors
// that the dashboard shows or receives, and the mistakes that watch.js finds.
func (b *browser) checkDashboard(d dashboard, v variant, folder string) error {
	ctx, cancel := context.WithTimeoutCause(b.ctx, 2*renderTimeout, errors.New("the browser does not respond"))
	defer cancel()
	panels, err := json.Marshal(d.panels)
	if err != nil {
		return err
	}
	if err := chromedp.Do(ctx, chromedp.EmulateViewport(v.width, int64(d.height)),
		chromedp.Navigate(d.url+"&theme="+v.theme)); err != nil {
		return fmt.Errorf("open the page: %w", err)
	}
	seen, err := chromedp.Run(ctx, chromedp.Poll[result](fmt.Sprintf("window.dashboardWatch.outcome(%s)", panels),
		chromedp.WithPollingTimeout(renderTimeout)))
	name := fmt.Sprintf("grafana-%s-%s-%d.png", regexp.MustCompile(`\W+`).ReplaceAllString(d.title, "-"), v.theme, v.width)
	err = errors.Join(err, takeScreenshot(ctx, filepath.Join(folder, name)))
	if errors.Is(err, chromedp.ErrPollingTimeout) {
		state, _ := chromedp.Run(ctx, chromedp.Evaluate[string](fmt.Sprintf("window.dashboardWatch.state(%s)", panels)))
		return fmt.Errorf("%w after %v: %s", errNotRendered, renderTimeout, state)
	}
	for _, text := range seen.Errors {
		err = errors.Join(err, errors.New(text))
	}
	return err
}

// checkSettings returns an error unless the settings of the plugin's data source have the sections of current plugins.
func (b *browser) checkSettings(address string) error {
	ctx, cancel := context.WithTimeoutCause(b.ctx, 2*renderTimeout, errors.New("the browser does not respond"))
	defer cancel()
	if err := chromedp.Do(ctx, chromedp.Navigate(address)); err != nil {
		return fmt.Errorf("open the page: %w", err)
	}
	sections, err := chromedp.Run(ctx, chromedp.Poll[[]string]("window.dashboardWatch.settings()",
		chromedp.WithPollingTimeout(renderTimeout)))
	if err == nil && (!slices.Contains(sections, "Connection") || !slices.Contains(sections, "Authentication")) {
		err = fmt.Errorf("the sections are %q", sections)
	}
	return err
}

func takeScreenshot(ctx context.Context, file string) error {
	shot, err := chromedp.Call(ctx, page.CaptureScreenshot, page.CaptureScreenshotParams{})
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, shot.Data, 0o644)
}
