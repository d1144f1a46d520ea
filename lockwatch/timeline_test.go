package lockwatch_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgbouncer"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// loggingServer starts a server that logs its statements, and has the role plain.
func loggingServer(t *testing.T) *pgserver.Server {
	t.Helper()
	server := pgtest.Cluster(t, pgserver.Options{Settings: pgtest.LogStatements()})
	mustSucceed(t, server.Exec(t.Context(), "postgres", "CREATE ROLE plain LOGIN"))

	return server
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func asPlainRole(dsn string) string { return strings.Replace(dsn, "postgres@", "plain@", 1) }

func awaitTimeline(t *testing.T, w *lockwatch.Watcher, id uint32) lockwatch.Timeline {
	t.Helper()

	return await(t, w, fmt.Sprint("timeline ", id), func(s lockwatch.Snapshot) bool {
		return isUnheld(s) && s.Locks[0].Timeline.ID == id
	}).Locks[0].Timeline
}

// requireQuestions waits for further polls, and counts how often the server was asked since its start.
func requireQuestions(t *testing.T, w *lockwatch.Watcher, server *pgserver.Server, want int) {
	t.Helper()
	polls := w.Snapshot().PollDuration.Count
	await(t, w, "further polls", func(s lockwatch.Snapshot) bool { return s.PollDuration.Count > polls+5 })

	questions := slices.DeleteFunc(pgtest.Statements(server, ""), func(sql string) bool {
		return !strings.Contains(sql, "pg_current_wal_lsn())")
	})
	if len(questions) != want {
		t.Errorf("%d questions for the timeline, want %d: %q", len(questions), want, questions)
	}
}

// The server writes the timeline in hexadecimal digits.
func TestTimelineIsKnownAfterManyPromotions(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{})
	for range 9 {
		mustSucceed(t, server.Stop(pgserver.Fast))
		mustSucceed(t, server.Demote())
		mustSucceed(t, server.Start(t.Context()))
		mustSucceed(t, server.Promote(t.Context()))
	}

	w, _ := watch(t, server.DSN("postgres"))
	awaitTimeline(t, w, 10)
}

func TestPromotionRaisesTheTimeline(t *testing.T) {
	t.Parallel()
	first := loggingServer(t)
	second := pgtest.Standby(t, first, pgserver.Options{})
	onFirst, _ := watch(t, asPlainRole(first.DSN("postgres")))
	onSecond, _ := watch(t, asPlainRole(second.DSN("postgres")))

	await(t, onSecond, "a standby", func(s lockwatch.Snapshot) bool { return s.InRecovery })
	requireQuestions(t, onSecond, second, 0)

	mustSucceed(t, second.Promote(t.Context()))
	old, promoted := awaitTimeline(t, onFirst, 1), awaitTimeline(t, onSecond, 2)
	if old.SystemIdentifier == 0 || old.SystemIdentifier != promoted.SystemIdentifier {
		t.Errorf("the clusters of %+v and %+v differ", old, promoted)
	}
	if want := fmt.Sprint("127.0.0.1:", second.Port()); promoted.ServerAddr != want {
		t.Errorf("the address is %q, want %q", promoted.ServerAddr, want)
	}

	mustSucceed(t, second.Exec(t.Context(), "postgres",
		"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'plain'"))
	requireQuestions(t, onSecond, second, 1)
}

// The watcher's session can outlast the server, and need never see it as a standby.
func TestTimelineFollowsARestartBehindAPooler(t *testing.T) {
	t.Parallel()
	server := loggingServer(t)
	bouncer, err := pgbouncer.Start(t.Context(), pgbouncer.Options{
		Server: server, Mode: "transaction", Users: []string{"plain"},
		Settings: map[string]string{"server_login_retry": "0"},
	})
	mustSucceed(t, err)
	t.Cleanup(func() { mustSucceed(t, bouncer.Close()) })

	w, _ := watch(t, asPlainRole(bouncer.DSN("postgres")))
	awaitTimeline(t, w, 1)

	mustSucceed(t, bouncer.Admin(t.Context(), "PAUSE"))
	mustSucceed(t, server.Stop(pgserver.Fast))
	mustSucceed(t, server.Demote())
	mustSucceed(t, server.Start(t.Context()))
	mustSucceed(t, server.Promote(t.Context()))
	mustSucceed(t, bouncer.Admin(t.Context(), "RESUME"))

	awaitTimeline(t, w, 2)
}

func TestTimelineHasNoAddressOnAUnixSocket(t *testing.T) {
	t.Parallel()
	server := loggingServer(t)
	w, _ := watch(t, fmt.Sprintf("host=%s port=%d user=plain dbname=postgres", server.SocketFolder(), server.Port()))

	if got := awaitTimeline(t, w, 1); got.ServerAddr != "" {
		t.Errorf("the address is %q", got.ServerAddr)
	}
}

func TestRefusedTimelineIsOnlyUnknown(t *testing.T) {
	t.Parallel()
	for function, questions := range map[string]int{"pg_current_wal_lsn": 1, "pg_control_system": 0} {
		t.Run(function, func(t *testing.T) {
			t.Parallel()
			server := loggingServer(t)
			mustSucceed(t, server.Exec(t.Context(), "postgres", "REVOKE EXECUTE ON FUNCTION "+function+" FROM PUBLIC"))

			w, _ := watch(t, asPlainRole(server.DSN("postgres")))
			await(t, w, "a known lock", isUnheld)
			requireQuestions(t, w, server, questions)

			awaitTimeline(t, w, 0)
			if failures := w.Snapshot().Failures; failures["permission"]+failures["query"] > 0 {
				t.Errorf("polls have failed: %v", failures)
			}
		})
	}
}

func TestSinglePollDoesNotAskForTheTimeline(t *testing.T) {
	t.Parallel()
	server := loggingServer(t)

	s, err := newWatcher(t, leaderLock(server.DSN("postgres"))).Poll(t.Context())
	if err != nil || s.Locks[0].Timeline != (lockwatch.Timeline{}) {
		t.Errorf("Poll = %+v, %v", s, err)
	}
}
