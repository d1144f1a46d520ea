package web_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// fields returns those fields of the object that have one of the names.
func fields(object map[string]any, names ...string) map[string]any {
	found := make(map[string]any)
	for _, name := range names {
		if value, ok := object[name]; ok {
			found[name] = value
		}
	}
	return found
}

// objects requests a path, and returns a list of the response.
func (r *rig) objects(t *testing.T, path, list string) []map[string]any {
	t.Helper()
	var response map[string]json.RawMessage
	var objects []map[string]any
	err := json.Unmarshal(r.get(path).Body.Bytes(), &response)
	if err := errors.Join(err, json.Unmarshal(response[list], &objects)); err != nil {
		t.Fatal(err)
	}
	return objects
}

func TestLocksOmitUnknownValues(t *testing.T) {
	r := newRig(t, "new", "free", "down")
	polled := free()
	polled.LastSuccess = time.Now()
	r.poll(t, "free", polled)
	polled.Err, polled.InRecovery, polled.ServerLocks = errors.New("refused"), true, 12
	r.poll(t, "down", polled)
	for i, want := range []map[string]any{
		{"verdict": "unknown"}, {"verdict": "unheld", "leads": false, "holders": 0.0, "waiters": 0.0}, {"verdict": "unknown"},
	} {
		if diff := cmp.Diff(want, fields(r.objects(t, "/api/v1/locks", "locks")[i], "verdict", "holders",
			"waiters", "leads")); diff != "" {
			t.Errorf("lock %d (-want +got):\n%s", i, diff)
		}
	}
	for i, want := range []map[string]any{
		{"up": false}, {"up": true, "in_recovery": false, "server_locks": 0.0}, {
			"up": false, "in_recovery": true,
			"server_locks": 12.0,
		},
	} {
		if diff := cmp.Diff(want, fields(r.objects(t, "/api/v1/locks", "targets")[i], "up", "in_recovery",
			"server_locks")); diff != "" {
			t.Errorf("target %d (-want +got):\n%s", i, diff)
		}
	}
}

// Details that the role can see are present, even if they are empty. Without pg_read_all_stats, these are the name
// and the user.
func TestHoldersOmitInvisibleDetails(t *testing.T) {
	r := newRig(t, "one")
	names := []string{"visible", "application_name", "usename", "client_addr"}
	for _, tc := range []struct {
		holder lockwatch.Holder
		want   map[string]any
		words  string
		page   string
	}{
		{
			lockwatch.Holder{PID: 7},
			map[string]any{"visible": false},
			"backend 7 (other details not visible)", "User not visible Client not visible",
		},
		{
			lockwatch.Holder{PID: 7, ApplicationName: "shop/api-1", Usename: "api"},
			map[string]any{"visible": false, "application_name": "shop/api-1", "usename": "api"},
			"backend 7, shop/api-1, api (other details not visible)",
			"User api Client not visible Last statement 1 second ago Waiting sessions 2 Without pg_read_all_stats",
		},
		{
			lockwatch.Holder{PID: 7, Visible: true, Usename: "api"},
			map[string]any{"visible": true, "application_name": "", "usename": "api", "client_addr": ""},
			"backend 7, api", "User api Client Unix socket",
		},
	} {
		s := heldBy(7, "", time.Now(), true)
		s.Locks[0].Term.Holder, s.Changes[0].Holder = tc.holder, tc.holder
		r.poll(t, "one", s)
		lock := r.objects(t, "/api/v1/locks", "locks")[0]
		if diff := cmp.Diff(tc.want, fields(lock["holder"].(map[string]any), names...)); diff != "" {
			t.Errorf("holder (-want +got):\n%s", diff)
		}
		if diff := cmp.Diff(tc.want, fields(r.objects(t, "/api/v1/terms", "terms")[0], names...)); diff != "" {
			t.Errorf("term (-want +got):\n%s", diff)
		}
		if got := r.targets[0].LockStates(r.targets[0].Snapshot())[0].Holder.String(); got != tc.words {
			t.Errorf("in words %q, want %q", got, tc.words)
		}
		if got := pageText(r.get("/")); !strings.Contains(got, tc.page) {
			t.Errorf("the page lacks %q:\n%s", tc.page, got)
		}
	}
}

// A prepared transaction has no backend. The page and the command line name it, and say how to end it.
func TestPreparedTransactionHasAWayOut(t *testing.T) {
	r := newRig(t, "one")
	s := heldBy(0, "prepared transaction 'it''s'", time.Now(), true)
	s.Locks[0].Term.Holder.Visible, s.Locks[0].Term.Holder.Usename = true, "app"
	s.Locks[0].Verdict = lockwatch.VerdictPrepared
	r.poll(t, "one", s)
	lock := r.targets[0].LockStates(r.targets[0].Snapshot())[0]
	if got, want := lock.Holder.String(), "prepared transaction 'it''s' of app"; got != want {
		t.Errorf("in words %q, want %q", got, want)
	}
	page := strings.ReplaceAll(pageText(r.get("/")), "&#39;", "'")
	if !strings.Contains(lock.Why(), "run ROLLBACK PREPARED 'it''s' or COMMIT PREPARED 'it''s' in database db,") {
		t.Errorf("no way out in %q", lock.Why())
	}
	if !strings.Contains(page, "ROLLBACK PREPARED 'it''s'; Run it in database db on the server of target one, "+
		"as the role app") {
		t.Errorf("no way out in\n%s", page)
	}
	if strings.Contains(strings.ToLower(r.get("/").Body.String()), "backend 0") || strings.Contains(page, "not visible") {
		t.Errorf("the page shows a backend:\n%s", page)
	}
}

func TestUnknownLocksHaveAReason(t *testing.T) {
	now := time.Now()
	target := status.Target{Name: "one", Locks: []lockwatch.Lock{{Name: lockName, Databases: []string{"db", "gone"}}}}
	for want, change := range map[string]func(*lockwatch.Snapshot){
		"held  | unknown database not found: gone": func(*lockwatch.Snapshot) {},
		"unknown the holder is gone, and the next one is not known yet | unknown database not found: gone": func(
			s *lockwatch.Snapshot,
		) {
			s.Locks[0].Known, s.Locks[0].HolderGone = false, true
		},
		"unknown refused": func(s *lockwatch.Snapshot) { s.Err = errors.New("refused") },
		"unknown the server is a hot standby, which does not know who leads": func(s *lockwatch.Snapshot) {
			s.InRecovery = true
		},
	} {
		s := heldBy(7, "a", now, false)
		change(&s)
		var got []string
		for _, lock := range target.LockStates(s) {
			got = append(got, string(lock.State)+" "+lock.Error)
			if lock.State == status.Unknown && (lock.Holder != nil || lock.Holders != nil) {
				t.Errorf("%s: holder %v", lock.Error, lock.Holder)
			}
		}
		if text := strings.Join(got, " | "); text != want {
			t.Errorf("%q, want %q", text, want)
		}
	}
}

func TestTermOfAHolderThatIsGoneIsNotOngoing(t *testing.T) {
	r := newRig(t, "one")
	s := heldBy(7, "a", time.Now(), true)
	for _, want := range []bool{true, false} {
		r.poll(t, "one", s)
		if term := r.objects(t, "/api/v1/terms", "terms")[0]; term["ongoing"] != want {
			t.Errorf("%v, want ongoing %v", term, want)
		}
		s.Changes, s.Locks[0].Known, s.Locks[0].HolderGone = nil, false, true
	}
}

func TestLockOfAnUnknownDatabaseMatchesEachName(t *testing.T) {
	r := newRig(t, "up", "down")
	r.poll(t, "up", free())
	failed := free()
	failed.Err = errors.New("refused")
	r.poll(t, "down", failed)
	body := r.get("/api/v1/locks?datname=another").Body.String()
	if !strings.Contains(body, `"unknown"`) || strings.Contains(body, `"unheld"`) {
		t.Errorf("want only the locks of the target that is down: %s", body)
	}
}
