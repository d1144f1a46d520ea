package web

import (
	"slices"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// view is a lock in one database, as one target sees it. If the target is down or a standby, one view without a Datname
// stands for all its databases.
type view struct {
	status.Lock
	snapshot     *lockwatch.Snapshot  // of the target
	state        *lockwatch.LockState // the last known one; empty if there is none
	isEverywhere bool                 // the lock is watched in all databases
}

// newViews returns the views of all targets, in their order.
func newViews(targets []status.Target) (views []*view) {
	for _, target := range targets {
		s := target.Snapshot()

		states := make(map[status.LockName]*lockwatch.LockState)
		for i := range s.Locks {
			state := &s.Locks[i]
			states[status.LockName{Target: target.Name, Datname: state.Datname, Lock: state.Lock}] = state
		}

		isEverywhere := make(map[string]bool)
		for _, lock := range target.Locks {
			isEverywhere[lock.Name] = slices.Contains(lock.Databases, lockwatch.AllDatabases)
		}

		for _, lock := range target.LockStates(s) {
			v := &view{Lock: lock, snapshot: &s, isEverywhere: isEverywhere[lock.Lock]}
			if v.state = states[v.name()]; v.state == nil {
				v.state = &lockwatch.LockState{}
			}
			views = append(views, v)
		}
	}

	return views
}

// name identifies the lock. It has no Datname if the view stands for several databases, or for an unknown one.
func (v *view) name() status.LockName {
	name := status.LockName{Target: v.Target, Datname: v.Datname, Lock: v.Lock.Lock}
	if len(v.LastDatnames) == 1 {
		name.Datname = v.LastDatnames[0]
	}
	return name
}

// Deployment returns the label by which alerts name the service. It is empty unless the exporter's file sets it.
func (v *view) Deployment() string { return v.Labels["deployment"] }

func (v *view) isDown() bool { return v.snapshot.Err != nil }

func (v *view) isStandby() bool { return !v.isDown() && v.snapshot.InRecovery }

// service is what an alert calls a deployment. A target without that label is a service of its own.
type service struct{ deployment, target string }

func (v *view) service() service {
	if v.Deployment() == "" {
		return service{target: v.Target}
	}
	return service{deployment: v.Deployment()}
}

// election is a lock of a service. Databases of one name count as one, as in the alerts, because each server of a
// cluster has a copy.
type election struct {
	service            service
	datname, lock, key string
}

func (v *view) election() election { return election{v.service(), v.Datname, v.Lock.Lock, v.Key} }

// inAnyDatabase returns the election without its database.
func (e election) inAnyDatabase() election {
	e.datname = ""
	return e
}

// server identifies a running server. Unlike [lockwatch.Server], it can be the key of a map.
type server struct{ systemIdentifier, started int64 }

func (v *view) server() server {
	return server{v.snapshot.Server.SystemIdentifier, v.snapshot.Server.Started.UnixMicro()}
}

// cluster is the same for a primary and its standbys. A server whose identifier is hidden is a cluster of its own.
func (v *view) cluster() server {
	if id := v.snapshot.Server.SystemIdentifier; id != 0 {
		return server{systemIdentifier: id}
	}
	return v.server()
}
