package targets

import (
	"slices"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// HadLeader reports whether the history has a term of the lock that led in the database. The term must be of the
// cluster with that system identifier, unless that is 0. Several goroutines call it at once.
type HadLeader func(target, datname, lock string, cluster int64) bool

// service is what the alerts call a deployment. A target without that label is a service of its own.
type service struct{ deployment, target string }

func serviceOf(t config.Target) service {
	if deployment := t.Labels["deployment"]; deployment != "" {
		return service{deployment: deployment}
	}
	return service{target: t.Name}
}

// services has the names of each one's targets. A failover can move a lock to any of them.
type services map[service][]string

func newServices(file config.Config) services {
	all := make(services)
	for _, t := range file.Targets {
		all[serviceOf(t)] = append(all[serviceOf(t)], t.Name)
	}
	return all
}

// hadLeader returns [status.Target.HadLeader].
func (s services) hadLeader(t target, past HadLeader) func(datname, lock string, cluster int64) bool {
	peers := s[serviceOf(t.Target)]

	return func(datname, lock string, cluster int64) bool {
		hasLed := func(peer string) bool { return past(peer, datname, lock, cluster) }
		return past(t.Name, datname, lock, 0) || cluster != 0 && slices.ContainsFunc(peers, hasLed)
	}
}

// pastLeaders returns a function that provides [lockwatch.Config.PastLeaders]. It reads those of each service once.
func (s services) pastLeaders(past *history.Store) func(target) []lockwatch.Term {
	read := make(map[service][]lockwatch.Term)

	return func(t target) []lockwatch.Term {
		id := serviceOf(t.Target)
		if _, isRead := read[id]; !isRead {
			var terms []lockwatch.Term
			for _, name := range s[id] {
				terms = append(terms, past.LastLeaders(name)...)
			}
			read[id] = terms
		}
		return read[id]
	}
}
