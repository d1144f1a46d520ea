package web_test

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/web"
	"github.com/plexsphere/leader-exporter/internal/runbooks"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// pageText returns the text of the status page, without its tags.
func pageText(response *httptest.ResponseRecorder) string {
	_, afterScript, _ := strings.Cut(response.Body.String(), "</script>")
	return plainText(afterScript)
}

func plainText(html string) string {
	plain := regexp.MustCompile(`<[^>]*>`).ReplaceAllString(html, " ")
	return regexp.MustCompile(`\s+`).ReplaceAllString(plain, " ")
}

func TestStatusPageShowsWhoLeadsOrWhyThatIsUnknown(t *testing.T) {
	r := newRig(t, "held", "free", "shared", "down", "new")
	start := time.Now().Add(-25 * time.Hour)
	r.poll(t, "held", heldBy(7, "plexsphere-1", start, true))
	ended := heldBy(8, "api", start.Add(24*time.Hour), true).Changes[0]
	ended.LastSeen = ended.Start.Add(10 * time.Minute)
	ended.End = ended.LastSeen.Add(time.Minute)
	r.poll(t, "free", free(ended))
	shared := free()
	shared.Locks[0].Holders = 3
	r.poll(t, "shared", shared)
	failed := free()
	failed.Err = errors.New("connection refused")
	r.poll(t, "down", failed)
	response := r.get("/")
	got := pageText(response)
	for _, want := range []string{
		"Database db , lock background-leader , key 1886156915/1 , target held plexsphere-1 leads , for 25 hours",
		"Client 10.0.0.7 Last statement 1 second ago Waiting sessions 2",
		"target free No leader for at least 49 minutes Last leader: api",
		"api 8 " + ended.Start.UTC().Format("2006-01-02 15:04:05 UTC") + " between ",
		"Reason: 3 sessions share the lock, which only one replica can hold.",
		"Unknown who leads Reason: connection refused.",
		"Lock background-leader , key 1886156915/1 , target new Unknown who leads Reason: the target was not polled yet.",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("the page lacks %q:\n%s", want, got)
		}
	}
	for header, want := range map[string]string{"Content-Type": "text/html; charset=utf-8", "Cache-Control": "no-store"} {
		if value := response.Header().Get(header); value != want {
			t.Errorf("%s: %q, want %q", header, value, want)
		}
	}
	if policy := response.Header().Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none'; ") ||
		!strings.Contains(policy, "; frame-ancestors 'none'") ||
		strings.Contains(policy, "unsafe") {
		t.Errorf("Content-Security-Policy %q", policy)
	}
}

// A client can choose its application_name.
func TestStatusPageEscapesNames(t *testing.T) {
	r := newRig(t, "one")
	r.poll(t, "one", heldBy(7, `<script>alert(1)</script>" onload="x`, time.Now(), true))
	if body := r.get("/").Body.String(); strings.Contains(body, "<script>alert") || strings.Contains(body, `" onload="x`) {
		t.Errorf("a name became markup:\n%s", body)
	}
}

func TestCardNamesTheDeploymentOfItsTarget(t *testing.T) {
	r := newRig(t, "<i>shop", "unlabelled")
	r.targets[1].Labels = nil
	body := r.get("/").Body.String()
	if strings.Count(body, "Deployment") != 1 || !strings.Contains(body, "Deployment <b><bdi>&lt;i&gt;shop<") {
		t.Errorf("want one card with its deployment as text:\n%s", body)
	}
}

// Pagers and chats add parameters to a link, and people type ranges.
func TestPageOpensFromAnyLink(t *testing.T) {
	r := newRig(t, "one")
	r.poll(t, "one", heldBy(7, "api", time.Now(), true))

	for query, want := range map[string]string{
		"utm_source=pager&target=other&a=%zz;b": "24 hours",
		"range=7d&utm_source=pager":             "7 days",
		"range=168h":                            "7 days",
		"range=60m&range=7d":                    "1 hour",
		"range=":                                "24 hours",
		"range=1s":                              "24 hours, with a note",
		"range=91d":                             "24 hours, with a note",
		"range=-1h":                             "24 hours, with a note",
		"range=" + strings.Repeat("<", 4000):    "24 hours, with a note",
	} {
		response := r.get("/?" + query)
		body := response.Body.String()

		got := regexp.MustCompile(`aria-current="true">([^<]*)`).FindStringSubmatch(body)[1]
		if strings.Contains(body, "is not a duration from 1m to 90d") {
			got += ", with a note"
		}
		if response.Code != http.StatusOK || got != want || !strings.Contains(body, "api leads") || len(body) > 5000 {
			t.Errorf("%.40s: %d with %d bytes for %s, want %s", query, response.Code, len(body), got, want)
		}
	}
}

func TestUnknownPathsAndMethodsAreRejected(t *testing.T) {
	r := newRig(t)
	for path, want := range map[string]string{
		"/static/status.css": "text/css; charset=utf-8",
		"/static/status.js":  "text/javascript; charset=utf-8",
	} {
		if response := r.get(path); response.Code != http.StatusOK || response.Header().Get("Content-Type") != want {
			t.Errorf("%s: %d, %q", path, response.Code, response.Header().Get("Content-Type"))
		}
	}
	if !strings.Contains(pageText(r.get("/")), "No locks are watched") {
		t.Error("a page without targets does not say so")
	}
	for _, path := range []string{"/nothing", "/static/nothing.js"} {
		if response := r.get(path); response.Code != http.StatusNotFound {
			t.Errorf("%s: %d, want 404", path, response.Code)
		}
	}
	for path, status := range map[string]int{
		"/api/v2/locks": http.StatusNotFound, "/api/": http.StatusNotFound, "/api/v1/locks": http.StatusMethodNotAllowed,
	} {
		recorder := httptest.NewRecorder()
		r.handler.ServeHTTP(recorder, httptest.NewRequest(http.MethodPost, path, nil))
		var problem web.Problem
		if err := json.Unmarshal(recorder.Body.Bytes(), &problem); err != nil || problem.Error == "" ||
			recorder.Code != status {
			t.Errorf("POST %s: %d %s, want %d and a problem", path, recorder.Code, recorder.Body, status)
		}
		if allow := recorder.Header().Get("Allow"); (status == http.StatusMethodNotAllowed) != (allow == "GET, HEAD") {
			t.Errorf("POST %s: Allow %q", path, allow)
		}
	}
	if got := r.get("/api/v1/terms?from=2026-12-01T00:00:00Z&to=%zz&lock=a").Body.String(); !strings.Contains(got,
		`query: \"to=%zz\": `+escapeError("%zz")) {
		t.Errorf("a malformed query: %s", got)
	}
}

func TestTableOfHoldersSaysThatItIsCut(t *testing.T) {
	r := newRig(t, "one")
	terms := []lockwatch.Term{termOf("early", 8000, 7000)}
	for i := 10; i > 0; i-- {
		terms = append(terms, termOf("late", 100*i, 100*i-50))
	}
	r.poll(t, "one", free(terms...))

	for path, want := range map[string]bool{"/": true, "/?range=1h": false} {
		if page := pageText(r.get(path)); strings.Contains(page, "These are only the newest 10.") != want {
			t.Errorf("%s: want the note that the table is cut: %v\n%s", path, want, page)
		}
	}
}

func TestPageKeepsWhoMayFrameIt(t *testing.T) {
	const policy = "Content-Security-Policy"

	for configured, want := range map[[2]string]string{
		{policy, "default-src 'none'; frame-ancestors https://grafana.example"}: "frame-ancestors https://grafana.example",
		{policy, "default-src 'self'"}:                                          "frame-ancestors 'none'",
		{"X-Frame-Options", "sameorigin"}:                                       "form-action 'none'",
	} {
		recorder := httptest.NewRecorder()
		recorder.Header().Set(configured[0], configured[1]) // as the exporter toolkit does
		newRig(t).handler.ServeHTTP(recorder, httptest.NewRequest(http.MethodGet, "/", nil))

		if got := recorder.Header().Get(policy); !strings.HasSuffix(got, "; "+want) || !strings.Contains(got, "sha256-") {
			t.Errorf("%v: the policy is %q", configured, got)
		}
	}
}

func TestAddressesOfThePagesFilesChangeWithTheirContent(t *testing.T) {
	r := newRig(t)
	hash := sha256.Sum256([]byte(r.get("/static/status.css").Body.String() + r.get("/static/status.js").Body.String()))

	if body := r.get("/").Body.String(); strings.Count(body, fmt.Sprintf("?v=%x", hash[:6])) != 2 {
		t.Errorf("want the hash %x in both addresses:\n%s", hash, body)
	}
}

func TestStepLinksItsRunbookAndANamelessHolderHasItsPID(t *testing.T) {
	r := newRig(t, "one")
	r.poll(t, "one", free(termOf("", 100, 50)))

	for _, want := range []string{`href="` + runbooks.BaseURL + `/BackgroundLeaderMissing.md"`, "<bdi>backend 7</bdi>"} {
		if body := r.get("/").Body.String(); !strings.Contains(body, want) {
			t.Errorf("the page lacks %s:\n%s", want, body)
		}
	}
}
