package loop_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/loop"
)

// T7: A constructor reports all missing fields at once.
func TestConstructorsRejectIncompleteConfig(t *testing.T) {
	_, err := loop.NewTicker(loop.Config{}, nil)
	for _, want := range []string{
		`loop: new ticker "": Config.Name "" is empty`, "Config.Every is 0s, want more than 0", "Config.Leader is nil",
		"the function is nil",
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("NewTicker = %v, want %q in it", err, want)
		}
	}
	_, err = loop.NewWhileLeader(loop.Config{Name: "\xff"}, nil)
	for _, want := range []string{
		`loop: new while-leader "\xff": Config.Name "\xff" is empty or not UTF-8`, "Config.Leader is nil",
		"the function is nil",
	} {
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "Every") {
			t.Errorf("NewWhileLeader = %v, want %q in it", err, want)
		}
	}
}

// T17: A period that restarts can postpone for long logs one warning.
func TestRarePeriodIsLogged(t *testing.T) {
	for _, test := range []struct {
		every       time.Duration
		atTermStart bool
		warnings    int
	}{{59 * time.Minute, false, 0}, {time.Hour, false, 1}, {time.Hour, true, 0}, {24 * time.Hour, true, 1}} {
		r := newRig()
		cfg := r.config()
		cfg.Every, cfg.AtTermStart = test.every, test.atTermStart
		if _, err := loop.NewTicker(cfg, untilStop); err != nil ||
			len(r.logs.With("WARN background loop has a long period loop=sweep")) != test.warnings {
			t.Errorf("%+v: %v, log %q", test, err, r.logs.With(""))
		}
	}
}

// T17: The second loop of a name logs one warning, whatever its kind. Another registry has other names.
func TestSharedNameIsLogged(t *testing.T) {
	r, other := newRig(), newRig()
	_, errOther := loop.NewTicker(other.config(), untilStop)
	_, errFirst := loop.NewWhileLeader(r.config(), untilStop)
	_, errSecond := loop.NewTicker(r.config(), untilStop)
	if err := errors.Join(errOther, errFirst, errSecond); err != nil || len(r.logs.With("")) != 1 ||
		len(r.logs.With("WARN background loops share a name loop=sweep")) != 1 {
		t.Errorf("%v, log %q", err, r.logs.With(""))
	}
}

// always is a Leader of the application whose methods work on a nil pointer.
type always struct{ loop.Leader }

// T17: A nil elector is an error, but a nil pointer of the application's own type is none.
func TestNilElectorIsRefused(t *testing.T) {
	for l, isRefused := range map[loop.Leader]bool{
		(*leader.Elector)(nil): true, (*leadertest.Elector)(nil): true, (*always)(nil): false,
	} {
		cfg := loop.Config{Name: "sweep", Every: every, Leader: l}
		_, errTicker := loop.NewTicker(cfg, untilStop)
		_, errWhile := loop.NewWhileLeader(cfg, untilStop)
		if (errTicker != nil) != isRefused || (errWhile != nil) != isRefused {
			t.Errorf("%T: %v, %v", l, errTicker, errWhile)
		}
	}
}
