package jobs

import (
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

var errNoPassword = errors.New("the password command has failed")

// Each reading is a login, so a busy lock must not cause one while the page is open.
func TestOnlyANewLeaderOfTheJobsHastensAReading(t *testing.T) {
	election := lockkey.BackgroundLeader()

	for name, c := range map[string]struct {
		change lockwatch.Term
		logins int
	}{
		"their election":   {lockwatch.Term{Datname: "shop", Key: election}, 1},
		"another lock":     {lockwatch.Term{Datname: "shop", Key: lockkey.Bigint(43)}, 0},
		"another database": {lockwatch.Term{Datname: "mail", Key: election}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var logins int
			r := NewReader(t.Context(), Config{
				PollInterval: time.Second, Slots: NewSlots(), Logger: slog.New(slog.DiscardHandler),
				Snapshot: func() lockwatch.Snapshot { return lockwatch.Snapshot{} },
				ConnConfig: func() (*pgx.ConnConfig, error) {
					logins++
					return nil, errNoPassword
				},
			})
			r.keep("", reading{
				Jobs: []Job{{Key: election.String()}}, at: time.Now(), datname: "shop", hasTable: true,
			})

			time.Sleep(2 * time.Second)
			r.Note(lockwatch.Snapshot{Changes: []lockwatch.Term{c.change}})
			Refresh(t.Context(), []*Reader{r}, time.Second)
			r.Wait()

			if logins != c.logins {
				t.Errorf("%s: %d logins, want %d", name, logins, c.logins)
			}
		})
	}
}

// A database in which the exporter has found no jobs does not turn amber when a later look fails.
func TestFailedReadingRemembersAnEarlierLook(t *testing.T) {
	cfg := Config{ConnConfig: func() (*pgx.ConnConfig, error) { return nil, errNoPassword }}

	for _, hasLooked := range []bool{false, true} {
		got := read(t.Context(), cfg, "shop", reading{hasLooked: hasLooked})
		if len(got.Problems) != 1 || got.Problems[0].IsBlind == hasLooked {
			t.Errorf("hasLooked is %v, and the problems are %+v", hasLooked, got.Problems)
		}
	}
}
