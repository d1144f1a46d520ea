package guardtx

import (
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// R35: A commit has ended although its pid is still in use, as behind a pooler.
func TestEndedCommitDoesNotWaitInALaterUseOfItsPID(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	asking := db.Connect(t)

	for name, conn := range map[string]*pgx.Conn{"an idle session": db.Connect(t), "another transaction": asking} {
		var commit abandoned
		if err := conn.QueryRow(t.Context(), "SELECT "+identity).Scan(&commit.identity); err != nil {
			t.Fatal(err)
		}

		if waiting, err := stillWaiting(t.Context(), asking, []abandoned{commit}); err != nil || len(waiting) > 0 {
			t.Errorf("%s: the commits %q still wait; %v", name, waiting, err)
		}
	}
}
