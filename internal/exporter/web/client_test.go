package web_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/web"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

func TestReadTermsTellsALargeAnswerFromABrokenOne(t *testing.T) {
	const limit = 2 * 4096 // for two terms
	pageOf := func(size int) string {
		const begin, end = `{"terms":[{"target":"`, `"}]}`
		return begin + strings.Repeat("x", size-len(begin+end)) + end
	}

	for name, c := range map[string]struct{ body, want string }{
		"at the limit":   {pageOf(limit), "1 term, <nil>"},
		"over the limit": {pageOf(limit + 1), "the answer is too large: the limit is 8 KiB, or 4 KiB per requested term"},
		"cut off":        {pageOf(limit + 1)[:limit], "not a response of leader-exporter"},
		"a large page":   {"<html>" + strings.Repeat("x", 2*limit), "not a response of leader-exporter"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				_, _ = io.WriteString(w, c.body)
			}))
			defer server.Close()

			address := &url.URL{Scheme: "http", Host: server.Listener.Addr().String()}
			page, err := web.ReadTerms(t.Context(), server.Client(), address, history.Query{Limit: 2})
			if got := fmt.Sprintf("%d term, %v", len(page.Terms), err); !strings.Contains(got, c.want) {
				t.Errorf("got %s; want %q in it", got, c.want)
			}
		})
	}
}

func TestReadSeenLocksLeavesOutThoseThatAreUnknown(t *testing.T) {
	r := newRig(t, "held", "free", "slow", "new")
	r.poll(t, "held", heldBy(7, "api", time.Now(), true))
	r.poll(t, "free", free())
	r.poll(t, "slow", lockwatch.Snapshot{Locks: []lockwatch.LockState{{Datname: "db", Lock: lockName, Expired: true}}})
	server := httptest.NewServer(r.handler)
	defer server.Close()

	address := &url.URL{Scheme: "http", Host: server.Listener.Addr().String()}
	seen, err := web.ReadSeenLocks(t.Context(), server.Client(), address)

	const want = "map[{free db background-leader}:true {held db background-leader}:true] <nil>"
	if got := fmt.Sprint(seen, err); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
