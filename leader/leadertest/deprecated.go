package leadertest

import (
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
)

// SetHollow calls SetLocksNoop.
//
// Deprecated: Use [Server.SetLocksNoop].
func (s *Server) SetHollow(hollow bool) { s.SetLocksNoop(hollow) }

// Event is an entry of a History.
//
// Deprecated: See [History].
type Event struct {
	At      time.Time `json:"at"`
	Kind    Kind      `json:"kind"`
	Replica string    `json:"replica,omitempty"`
	Fence   uint64    `json:"fence,omitempty"` // 0 if unknown
	Unit    uint64    `json:"unit,omitempty"`  // pairs UnitBegan with UnitEnded
	PID     uint32    `json:"pid,omitempty"`
	Value   int64     `json:"value,omitempty"`
	Fault   Fault     `json:"fault,omitempty"`
}

// Kind is the kind of an Event.
//
// Deprecated: See [History].
type Kind string

// The kinds of events. History has a method to record each.
//
// Deprecated: See [History].
const (
	ProcessStarted   = Kind(electioncheck.ProcessStarted)
	ProcessEnded     = Kind(electioncheck.ProcessEnded)
	TermBegan        = Kind(electioncheck.TermBegan)
	TermEnded        = Kind(electioncheck.TermEnded)
	LockGranted      = Kind(electioncheck.LockGranted)
	LockReleased     = Kind(electioncheck.LockReleased)
	FaultBegan       = Kind(electioncheck.FaultBegan)
	FaultEnded       = Kind(electioncheck.FaultEnded)
	IncrementTried   = Kind(electioncheck.IncrementTried)
	Incremented      = Kind(electioncheck.Incremented)
	CounterRead      = Kind(electioncheck.CounterRead)
	IncrementRefused = Kind("increment refused")
	UnitBegan        = Kind("unit began")
	UnitEnded        = Kind("unit ended")
)

// Fault is a fault of a replica or of the server.
//
// Deprecated: See [History].
type Fault string

// The faults that have Bounds.
//
// Deprecated: See [History].
const (
	CleanStop     = Fault(electioncheck.CleanStop)
	StepDown      = Fault(electioncheck.StepDown)
	Partition     = Fault(electioncheck.Partition)
	Terminated    = Fault(electioncheck.Terminated)
	ServerRestart = Fault(electioncheck.ServerRestart)
	Isolated      = Fault(electioncheck.Isolated)
	Pause         = Fault(electioncheck.Pause)
	Kill          = Fault(electioncheck.Kill)
)

// Faults returns all faults.
//
// Deprecated: See [History].
func Faults() (all []Fault) {
	for _, f := range electioncheck.Faults() {
		all = append(all, Fault(f))
	}
	return all
}

// Bounds are the limits after a fault, in check intervals.
//
// Deprecated: See [History].
type Bounds struct{ Demote, LockFree, NextLeader, Overlap int }

// Bounds returns the limits for the fault. They are zero for an unknown one.
func (f Fault) Bounds() Bounds {
	if !slices.Contains(Faults(), f) {
		return Bounds{}
	}
	b := electioncheck.Fault(f).Bounds()
	return Bounds{Demote: b.Demote, LockFree: b.LockFree, NextLeader: b.LockFree + 1, Overlap: b.Overlap}
}
