//go:build long

package exporter_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

const (
	leaderMissing = "BackgroundLeaderMissing"
	onOldPrimary  = "BackgroundLeaderOnOldPrimary"

	inAllDatabases = `{election: "", databases: ["*"]}`
)

// The status page and the alert rules judge the same services, but share no code. A card must not be green while a
// critical alert fires for it. A healthy service must have a green card, and no critical alert.
//
// No fault ends while it is compared, because an alert resolves later than its card.
func TestLongStatusPageAgreesWithTheRules(t *testing.T) {
	var alone sync.WaitGroup
	defer alone.Wait()
	alone.Go(func() {
		t.Run("alone", func(t *testing.T) { tellStories(t, map[string]func(*story){"restart": restartBesideLostLeader}) })
	})

	tellStories(t, map[string]func(*story){
		"steady":      steadyLeader,
		"handover":    lateHandover,
		"hot-standby": primaryWithHotStandby,
		"failover":    completedFailover,
		"drill":       promotionDrill,

		"free-lock":    freeLock,
		"psql":         psqlHolder,
		"silent":       silentHolder,
		"frozen":       frozenReplica,
		"server-down":  serverDown,
		"only-standby": onlyAStandby,
		"crash-loop":   crashLoop,
		"old-primary":  func(s *story) { returnToOldPrimary(s, false) },
		"reload":       func(s *story) { returnToOldPrimary(s, true) },

		"one-database":             oneOfTwoDatabases,
		"one-database-old-down":    func(s *story) { oneDatabaseAfterFailover(s, false) },
		"one-database-old-standby": func(s *story) { oneDatabaseAfterFailover(s, true) },

		"unlabelled-standby":      unlabelled(primaryWithHotStandby),
		"unlabelled-one-database": unlabelled(func(s *story) { oneDatabaseAfterFailover(s, true) }),
	})
}

// unlabelled tells the story with targets that have no deployment in the exporter's file.
func unlabelled(plot func(*story)) func(*story) {
	return func(s *story) {
		s.isUnnamed = true
		plot(s)
	}
}

func steadyLeader(s *story) {
	s.watchLeader(pgtest.Database(s.t).DSN)
	s.beHealthy()
	s.awaitWindow()
	s.stayHealthy("first")
}

func lateHandover(s *story) {
	dsn := pgtest.Database(s.t).DSN
	stop := s.watchLeader(dsn)
	s.beHealthy()
	s.awaitWindow()

	s.startReplica(dsn, "second")
	stop()
	s.stayHealthy("second")
}

func primaryWithHotStandby(s *story) {
	p := newServerPair(s.t, "shop")
	s.startReplica(p.first.DSN("shop"), "first")
	s.watch("", p.first.DSN("shop"), p.second.DSN("shop"))
	s.awaitLeader("first")
	s.beHealthy()
	s.awaitWindow()
	s.stayHealthy("first")
}

// The new leader is young, and only the other target has seen one that lasted.
func completedFailover(s *story) {
	p := newServerPair(s.t, "shop")
	stop := s.startReplica(p.first.DSN("shop"), "first")
	s.watch("", p.first.DSN("shop"), p.second.DSN("shop"))
	s.awaitLeader("first")
	s.awaitWindow()

	p.failOver(s.t)
	s.startReplica(p.second.DSN("shop"), "second")
	stop()
	restartAsStandby(s.t, p.first)
	s.await(`leader_lock_database_in_recovery{OURS,target=~".*0"} == 1`)
	s.awaitLeader("second")

	// On a busy machine, the failover itself can take long enough to page.
	s.await(`absent(ALERTS{OURS,severity="critical"})`)
	s.beHealthy()
	s.stayHealthy("second")
}

// The standby is promoted, and becomes a standby again. The leader never stops.
func promotionDrill(s *story) {
	p := newServerPair(s.t, "shop")
	s.startReplica(p.first.DSN("shop"), "first")
	s.watch("", p.first.DSN("shop"), p.second.DSN("shop"))
	s.awaitGreen("first")

	must(s.t, p.second.Promote(s.t.Context()))
	s.await(`leader_lock_timeline{OURS} == 2`)
	must(s.t, p.second.Stop(pgserver.Fast))
	restartAsStandby(s.t, p.second)
	s.await(`leader_lock_database_in_recovery{OURS,target=~".*1"} == 1 and on (target) leader_lock_up == 1`)

	s.beHealthy()
	s.stayHealthy("first")
}

func freeLock(s *story) {
	stop := s.watchLeader(pgtest.Database(s.t).DSN)
	stop()
	s.stayFaulty(alert{name: leaderMissing})
}

func psqlHolder(s *story) {
	dsn := pgtest.Database(s.t).DSN
	stop := s.watchLeader(dsn)
	stop()
	hold(s.t, dsn+"&application_name=psql")
	s.stayFaulty(alert{name: leaderMissing})
}

// A leader without the library keeps its session, but stops sending statements.
func silentHolder(s *story) {
	db := pgtest.Database(s.t)
	holder := (&pgtest.DB{DSN: db.DSN + "&application_name=billing"}).Connect(s.t)
	send := func(sql string) {
		_, err := holder.Exec(s.t.Context(), sql)
		must(s.t, err)
	}
	send("SELECT pg_advisory_lock(42)")
	s.watch(fmt.Sprintf(`{key: "42", check_interval: %s}`, storyCheckInterval), db.DSN)

	s.until("the card is green", func(l look) bool {
		send("SELECT 1")
		return l.isGreen() && s.hasResult(`leader_lock_led{OURS} == 1`)
	})
	s.stayFaulty(alert{name: leaderMissing})
}

// The server hears no more of the only replica, and ends its session.
func frozenReplica(s *story) {
	db := pgtest.Database(s.t)
	proxy, err := faultproxy.Start(addressOf(db.Server))
	must(s.t, err)
	defer proxy.Close()

	s.startReplica(strings.Replace(db.DSN, addressOf(db.Server), proxy.Addr(), 1), "first")
	s.watch("", db.DSN)
	s.awaitGreen("first")

	proxy.Cut()
	s.stayFaulty(alert{name: leaderMissing})
}

func serverDown(s *story) {
	server := newServerWith(s.t, "shop")
	s.watchLeader(server.DSN("shop"))
	must(s.t, server.Stop(pgserver.Immediate))
	s.stayFaulty(alert{name: leaderMissing})
}

func onlyAStandby(s *story) {
	server := newServerWith(s.t, "shop")
	s.watchLeader(server.DSN("shop"))
	must(s.t, server.Stop(pgserver.Fast))
	restartAsStandby(s.t, server)
	s.await(`leader_lock_database_in_recovery{OURS} == 1`)
	s.stayFaulty(alert{name: leaderMissing})
}

// Each replica ends soon after Prometheus has seen it lead. The alert must fire throughout two of these terms.
func crashLoop(s *story) {
	const looksPerTerm = 4
	dsn := pgtest.Database(s.t).DSN
	s.watch("", dsn)
	s.await(`leader_lock_up{OURS} == 1`)

	// On a busy machine, the wait for the first leader can take long enough to page.
	stop := s.startReplica(dsn, "first")
	s.awaitLeader("first")
	s.await(`absent(ALERTS{OURS,severity="critical"})`)
	stop()
	s.check = s.requireNoGreenBesideAlerts

	var terms, pagedTerms int
	s.until(leaderMissing+" fires while replicas lead", func(look) bool {
		terms++
		name := fmt.Sprint("replica-", terms)
		stop := s.startReplica(dsn, name)
		defer stop()
		s.awaitLeader(name)

		for range looksPerTerm {
			if l := s.look(); !l.isLed || !l.fires(alert{name: leaderMissing}) {
				return false
			}
		}

		pagedTerms++
		return pagedTerms == 2
	})
}

// The target and the replica list both servers. After a failover, the first one returns as a primary.
func returnToOldPrimary(s *story, reloads bool) {
	p := newServerPair(s.t, "shop")
	both := addressOf(p.first) + "," + addressOf(p.second)
	s.watchLeader(strings.Replace(p.first.DSN("shop"), addressOf(p.first), both, 1) +
		"&target_session_attrs=read-write&connect_timeout=2")

	p.failOver(s.t)
	s.await(`leader_lock_timeline{OURS} == 2 and on (target) leader_lock_led == 1`)

	must(s.t, p.second.Stop(pgserver.Fast))
	must(s.t, p.first.Start(s.t.Context()))
	s.await(`leader_lock_timeline{OURS} == 1 and on (target) leader_lock_led == 1`)
	if reloads {
		s.stage.reload(s.t, s.deployment+".0")
		s.until("the new watcher sees the leader", func(l look) bool { return l.isLed })
	}
	s.stayFaulty(alert{name: onOldPrimary, datname: "shop"})
}

func oneOfTwoDatabases(s *story) {
	loseOneOfTwoLeaders(s)
	s.stayFaulty(alert{name: leaderMissing, datname: "lost"})
}

// Only the history file knows that the database had a leader.
func restartBesideLostLeader(s *story) {
	loseOneOfTwoLeaders(s)
	s.await(`leader_lock_led{OURS,datname="lost"} == 0`)

	s.stage.restart(s.t)
	s.until("the new exporter sees the other leader", func(l look) bool { return l.isLed })
	s.stayFaulty(alert{name: leaderMissing, datname: "lost"})
}

func loseOneOfTwoLeaders(s *story) {
	server := newServerWith(s.t, "kept", "lost")
	s.startReplica(server.DSN("kept"), "first")
	stop := s.startReplica(server.DSN("lost"), "other")
	s.watch(inAllDatabases, server.DSN("postgres"))
	s.awaitGreen("first", "other")

	stop()
}

// The second target never sees a leader in one of the databases.
func oneDatabaseAfterFailover(s *story, oldReturns bool) {
	p := newServerPair(s.t, "kept", "lost")
	s.startReplica(p.first.DSN("kept"), "first")
	s.startReplica(p.first.DSN("lost"), "other")
	s.watch(inAllDatabases, p.first.DSN("postgres"), p.second.DSN("postgres"))
	s.awaitGreen("first", "other")

	p.failOver(s.t)
	s.startReplica(p.second.DSN("kept"), "second")
	if oldReturns {
		restartAsStandby(s.t, p.first)
		s.await(`leader_lock_database_in_recovery{OURS,target=~".*0"} == 1`)
	}
	s.awaitLeader("second")

	// On a busy machine, the failover itself can take long enough to page.
	s.await(`absent(ALERTS{OURS,severity="critical",datname!="lost"})`)
	s.stayFaulty(alert{name: leaderMissing, datname: "lost"})
}
