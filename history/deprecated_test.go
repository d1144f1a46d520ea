package history_test

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/history"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// term returns an open term as a program of the first release builds it.
func term(pid uint32, start time.Time) lockwatch.Term {
	holder := lockwatch.Holder{PID: pid, TermStart: start}
	return lockwatch.Term{Datname: "db", Lock: "l", Holder: holder, After: start.Add(-time.Second), LastSeen: start}
}

// openInFile returns the open terms of the file, which must have these pids.
func openInFile(t *testing.T, path string, want ...uint32) []history.Entry {
	t.Helper()
	reader, err := history.OpenReadOnly(path)
	must(t, err)
	open, err := reader.OpenTerms()
	must(t, err)
	if !slices.EqualFunc(open, want, func(e history.Entry, pid uint32) bool { return e.Holder.PID == pid }) {
		t.Fatalf("open terms %+v, want the pids %v", open, want)
	}
	if reader.Put("a", term(9, time.Now())) == nil {
		t.Error("a reader can write")
	}
	return open
}

func TestStoreContinuesAFileOfTheFirstRelease(t *testing.T) {
	content, err := os.ReadFile("../internal/exporter/history/testdata/880da74/history")
	must(t, err)
	synctest.Test(t, func(t *testing.T) {
		cfg, now := history.Config{Path: filepath.Join(t.TempDir(), "history")}, time.Now()
		must(t, os.WriteFile(cfg.Path, content, 0o600))
		s, err := history.Open(cfg)
		must(t, err)
		if _, err := history.Open(cfg); err == nil || !strings.Contains(err.Error(), cfg.Path) {
			t.Errorf("a second writer gets %v", err)
		}
		must(t, s.Put("z", term(1, now)))
		if s.Put("z", term(2, now), term(3, time.Time{})) == nil {
			t.Error("Put takes a term without a start")
		}
		got := openInFile(t, cfg.Path, 18062, 1)[1]
		if !got.Holder.TermStart.Equal(now) || now.Sub(got.After) != time.Second {
			t.Errorf("the term is now %+v", got)
		}
		if n, err := s.Expire(now.Add(history.DefaultRetention + 1)); n != 1 || err != nil {
			t.Errorf("Expire: %d, %v", n, err)
		}
		openInFile(t, cfg.Path, 18062)
		must(t, s.Close())
		if s.Put("z", term(1, now)) == nil {
			t.Error("Put works after Close")
		}
		cfg.MaxTerms = 5
		s, err = history.Open(cfg)
		must(t, err)
		if page, err := s.Terms(history.Query{Limit: -1}); len(page.Terms) != 5 {
			t.Errorf("%d terms, want MaxTerms: %v", len(page.Terms), err)
		}
		must(t, s.Close())
	})
}

func TestRecorderSavesAndExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "history")
		s, err := history.Open(history.Config{Path: path, Retention: time.Minute})
		must(t, err)
		defer func() { must(t, s.Close()) }()
		r := history.NewRecorder(s, slog.New(slog.DiscardHandler))
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go r.Run(ctx)
		r.Note("a", lockwatch.Snapshot{Changes: []lockwatch.Term{term(1, time.Now())}})
		synctest.Wait()
		openInFile(t, path, 1)
		time.Sleep(time.Hour + time.Second)
		on := term(2, time.Now())
		for _, save := range []func(){func() { r.Forget("a") }, stop} {
			on.LastSeen = on.LastSeen.Add(time.Second)
			r.Note("a", lockwatch.Snapshot{Locks: []lockwatch.LockState{{Term: &on}}})
			save()
			synctest.Wait()
			if got := openInFile(t, path, 2)[0]; !got.LastSeen.Equal(on.LastSeen) || len(r.OpenTerms("a")) != 1 {
				t.Errorf("last seen at %v, want %v", got.LastSeen, on.LastSeen)
			}
		}
	})
}
