package electioncheck

import "time"

// Event is a change of a replica, a lock, a fault or the counter.
type Event struct {
	At      time.Time // Record sets it if it is zero
	Kind    Kind
	Replica string
	Fence   uint64
	PID     uint32
	Value   int64
	Fault   Fault
}

// Kind is the kind of an event. The comment of each kind lists the fields that its events set besides At.
type Kind string

// The kinds of events.
const (
	ProcessStarted Kind = "process started" // Replica: it takes part in the election from now on
	ProcessEnded   Kind = "process ended"   // Replica: this also ends its term
	TermBegan      Kind = "term began"      // Replica: it leads; Fence is optional
	TermEnded      Kind = "term ended"      // Replica
	JobBegan       Kind = "job began"       // Replica, Fence: a job that only the leader may start

	LockGranted  Kind = "lock granted"  // Replica, PID: pg_locks shows the lock for this backend
	LockReleased Kind = "lock released" // Replica, PID

	FaultBegan Kind = "fault began" // Fault, Replica: record it just before you cause the fault
	FaultEnded Kind = "fault ended" // Fault, Replica

	IncrementTried Kind = "increment tried" // Value: a replica is about to set the counter to Value
	Incremented    Kind = "incremented"     // Value: the replica has set the counter to Value
	CounterRead    Kind = "counter read"    // Value: the final value of the counter
)
