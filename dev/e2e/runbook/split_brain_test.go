package runbook_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/dev/e2e/runbook"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

func TestPlainRoleFindsTheOldPrimaryOfASplitBrain(t *testing.T) {
	commands, err := runbook.ReadAll(folder)
	at := slices.IndexFunc(commands, func(c runbook.Command) bool { return strings.Contains(c.Text, "AS timeline") })
	if at < 0 {
		t.Fatalf("no runbook asks for the timeline: %v", err)
	}

	type answer struct {
		Server    any
		Port      int
		IsStandby bool
		Cluster   int64
		Timeline  *string
	}
	ask := func(server *pgserver.Server) answer {
		db := pgtest.DB{DSN: strings.Replace(server.DSN("postgres"), "postgres@", "plain@", 1)}
		rows, _ := db.Connect(t).Query(t.Context(), commands[at].Text)
		got, err := pgx.CollectOneRow(rows, pgx.RowToStructByPos[answer])
		if err != nil {
			t.Fatal(err)
		}
		return got
	}

	first := pgtest.Cluster(t, pgserver.Options{})
	if err := first.Exec(t.Context(), "postgres", "CREATE ROLE plain LOGIN"); err != nil {
		t.Fatal(err)
	}
	second := pgtest.Standby(t, first, pgserver.Options{})
	if got := ask(second); !got.IsStandby {
		t.Errorf("the standby says %+v", got)
	}

	if err := second.Promote(t.Context()); err != nil {
		t.Fatal(err)
	}
	old, promoted := ask(first), ask(second)
	if old.IsStandby || promoted.IsStandby || old.Cluster != promoted.Cluster || *old.Timeline >= *promoted.Timeline {
		t.Errorf("the old primary says %+v, and the new one %+v", old, promoted)
	}
}
