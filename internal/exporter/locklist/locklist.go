// Package locklist lists the advisory locks of the configured servers, so that an operator can find a key.
//
// Any role can see the locks of all databases. A list has at most 1,000 lines. It begins with the watched keys, the
// library's elections and the locks with waiters. The sessions with the fewest locks come next.
//
// At most four targets with the same address connect at a time. One that has waited for the poll timeout connects
// anyway. Reading pg_locks may take a minute, unless a poll timeout is set.
package locklist

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Server is the list of one server.
type Server struct {
	Targets    []string `json:"targets"`         // that lead to this server
	Locks      []Lock   `json:"locks,omitzero"`  // the likeliest elections first; nil after an error
	Omitted    int      `json:"omitted"`         // number of further locks
	InRecovery bool     `json:"in_recovery"`     // a hot standby, whose locks are not those of the primary
	Hidden     []string `json:"hidden,omitzero"` // what the role cannot see, and how to change that
	Error      string   `json:"error,omitempty"`
}

// Lock is an advisory lock with one holder. A lock that several sessions share is listed once for each.
type Lock struct {
	// Target is the one that watches the lock, or else one that connects to its database, or else the first.
	Target  string        `json:"target"`
	Datname string        `json:"datname"`
	Key     string        `json:"key"`
	Mode    string        `json:"mode"` // Exclusive or "shared"
	Kind    Kind          `json:"kind"`
	Watched bool          `json:"watched"`
	Holder  status.Holder `json:"holder"`
	Waiters int           `json:"waiters"`
	// Elsewhere is true if Target connects to another database.
	Elsewhere bool `json:"-"`
	// KeyIsWatched is true if the key is watched in some database: by Target, or with Elsewhere by any target.
	KeyIsWatched bool `json:"-"`
}

// Exclusive is the mode in which a leader holds its lock.
const Exclusive = "exclusive"

// Kind says what a lock has to do with package leader.
type Kind string

// The kinds of locks.
const (
	Library   Kind = "library"   // the lock of an election of package leader
	Auxiliary Kind = "auxiliary" // the lock of a term, or the barrier, of such an election
	Other     Kind = "other"
)

// Read returns a list for each server, in the order of the targets. It reads pg_locks once on each, however many
// targets lead to it. The timeout applies to the wait for a turn, again to connecting, and again to reading. If it is
// 0, each has a default.
func Read(ctx context.Context, targets []config.Target, timeout time.Duration) []Server {
	var working sync.WaitGroup
	queue := logins{turns: make(map[address]chan struct{})}
	chosen := readers{byServer: make(map[string]*session)}

	sessions := make([]*session, len(targets))
	for i, target := range targets {
		s := &session{Target: target, index: i, timeout: timeout}
		sessions[i] = s
		working.Go(func() { s.err = s.openInTurn(ctx, &queue, &chosen) })
	}
	working.Wait()

	groups := byServer(sessions)
	servers := make([]Server, len(groups))
	for i, g := range groups {
		working.Go(func() { servers[i] = g.list(ctx) })
	}
	working.Wait()

	return servers
}

// group has the sessions of the targets that lead to one server.
type group []*session

// byServer groups the sessions. One whose server is unknown stays alone.
func byServer(sessions []*session) (groups []group) {
	for _, s := range sessions {
		i := slices.IndexFunc(groups, func(g group) bool { return s.server != "" && g[0].server == s.server })
		if i < 0 {
			i = len(groups)
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], s)
	}
	return groups
}

// list reads the locks of the server, and closes its last connection.
func (g group) list(ctx context.Context) Server {
	reader := slices.MinFunc(g, betterReader)
	defer reader.close()

	server := Server{InRecovery: reader.InRecovery}
	var watched []lockkey.Key
	for _, s := range g {
		server.Targets = append(server.Targets, s.Name)
		for _, lock := range s.Locks {
			watched = append(watched, lock.Key)
		}
	}

	got, err := reader.read(ctx, watched)
	if err != nil {
		server.Error = strings.Join(strings.Fields(err.Error()), " ") // pgx writes one line for each address
		return server
	}

	server.Locks = []Lock{}
	server.Omitted = got.omitted
	server.Hidden = got.hidden

	kinds := kindsOf(got.entries, watched)
	for i, e := range got.entries {
		s, isWatched := g.targetOf(e)
		server.Locks = append(server.Locks, Lock{
			Target: s.Name, Datname: e.Datname, Key: e.key.String(), Mode: e.Mode, Kind: kinds[i], Watched: isWatched,
			Holder: got.holders[e.Owner], Waiters: e.Waiters, Elsewhere: s.Database != e.Datname,
			KeyIsWatched: g.watchesKey(s, e),
		})
	}

	return server
}

// targetOf returns the session of [Lock.Target].
func (g group) targetOf(e entry) (s *session, isWatched bool) {
	for _, s := range g {
		if in := s.watchesIn(e.key); slices.Contains(in, e.Datname) || slices.Contains(in, lockwatch.AllDatabases) {
			return s, true
		}
	}
	return g[max(0, slices.IndexFunc(g, func(s *session) bool { return s.Database == e.Datname }))], false
}

// watchesKey returns [Lock.KeyIsWatched].
func (g group) watchesKey(target *session, e entry) bool {
	return slices.ContainsFunc(g, func(s *session) bool {
		return (s == target || target.Database != e.Datname) && len(s.watchesIn(e.key)) > 0
	})
}

// kindsOf returns the kind of each entry. An election can have any key, and the keys of its auxiliary locks derive from
// that. A transaction can keep the barrier while nobody holds the election's lock, so the watched keys count too.
func kindsOf(entries []entry, watched []lockkey.Key) []Kind {
	barriers := map[lockkey.Key]bool{lockkey.BackgroundLeader().Barrier(): true}
	for _, key := range watched {
		barriers[key.Barrier()] = true
	}

	type holding struct {
		owner   string
		barrier lockkey.Key
	}
	hasTerm := make(map[holding]bool)
	for _, e := range entries {
		barriers[e.key.Barrier()] = true
		hasTerm[holding{e.Owner, e.asBarrier()}] = true
	}

	kinds := make([]Kind, len(entries))
	for i, e := range entries {
		switch {
		case barriers[e.asBarrier()]:
			kinds[i] = Auxiliary
		case e.key.IsElection() || hasTerm[holding{e.Owner, e.key.Barrier()}]:
			kinds[i] = Library
		default:
			kinds[i] = Other
		}
	}

	return kinds
}

// asBarrier returns the barrier of the election to which the entry belongs, if it is an auxiliary lock.
func (e entry) asBarrier() lockkey.Key {
	key, _ := lockkey.FromColumns(e.Classid, 0, e.Objsubid) // read has checked objsubid
	return key
}
