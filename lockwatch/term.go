package lockwatch

import (
	"cmp"
	"fmt"
	"time"

	"github.com/plexsphere/leader-exporter/lockkey"
)

// Term is a period in which one session held a lock exclusively, as the polls saw it.
//
// All times come from the server's clock. Polls cannot tell exactly when a term started and ended, but they give
// limits: it started between StartedAfter and Start, and ended between LastSeen and End. The four times are always in
// this order, even if the clock was set back. If only one poll saw the term, it can have ended during that poll, just
// before LastSeen.
type Term struct {
	Datname, Lock string
	Key           lockkey.Key // of the lock when the term was last seen; zero if unknown
	Server        Server
	Holder        Holder // as last seen

	StartedAfter time.Time // start of the last poll before the term; zero if there was none, or the clock was set back
	Start        time.Time // end of the first poll that saw the term
	LastSeen     time.Time // start of the last poll that saw the term, or Start if that is later
	End          time.Time // end of the first successful poll after the term; zero if no poll has seen the term end
}

// TermID identifies a term among all terms of a target. You can compare IDs with ==.
type TermID struct {
	Start         time.Time // in UTC
	Datname, Lock string
	PID           uint32
}

// ID returns the identity of the term. It stays the same when later polls see the term again.
func (t Term) ID() TermID { return TermID{t.Start.UTC(), t.Datname, t.Lock, t.Holder.PID} }

// Compare orders terms by start, then by database, lock and pid.
func (id TermID) Compare(other TermID) int {
	return cmp.Or(id.Start.Compare(other.Start), cmp.Compare(id.Datname, other.Datname),
		cmp.Compare(id.Lock, other.Lock), cmp.Compare(id.PID, other.PID))
}

// Holder is a session that holds a lock exclusively. It can also be a prepared transaction, which has no session. Then
// PID is 0, ApplicationName is "prepared transaction" with the quoted identifier, and Usename is the owner.
type Holder struct {
	PID             uint32
	ApplicationName string
	Usename         string
	ClientAddr      string    // IP address; empty for a Unix socket, or if the role cannot see it
	BackendStart    time.Time // zero if the role cannot see it
	// Foreign is true if ApplicationName matches none of the lock's ExpectedApplicationNames. If the lock has none, it is
	// false.
	Foreign bool
	// Visible is true if the role can see the details of the session, not only its pid. Other roles' sessions require
	// pg_read_all_stats. If the session ends during a poll, the details from earlier polls stay. If there are none,
	// Visible is true and the details are empty.
	Visible bool
}

// name returns the application_name, or the process ID if there is none.
func (h *Holder) name() string {
	if h.ApplicationName == "" {
		return fmt.Sprintf("backend %d", h.PID)
	}
	return h.ApplicationName
}

// isNameless reports whether h is a prepared transaction of which the poll did not read the name. Such a transaction
// has ended during the poll, or the server does not name it.
func (h *Holder) isNameless() bool { return h.PID == 0 && h.ApplicationName == preparedTransaction("") }

// Server identifies one run of a PostgreSQL server.
type Server struct {
	// SystemIdentifier identifies the cluster. It comes from pg_control_system(). Standbys and copies of the data
	// directory have the same one. Zero if the role may not read it.
	SystemIdentifier int64
	// Started is when the server started, from pg_postmaster_start_time().
	Started time.Time
}

// isOtherCluster reports whether the two servers are known to belong to different clusters.
func (s Server) isOtherCluster(o Server) bool {
	return s.SystemIdentifier != 0 && o.SystemIdentifier != 0 && s.SystemIdentifier != o.SystemIdentifier
}

// isUnrelated reports whether polls of that key on that server cannot tell if the term continues.
func (t *Term) isUnrelated(key lockkey.Key, server Server) bool {
	return !t.Key.IsZero() && t.Key != key || t.Server.isOtherCluster(server)
}

// continues reports whether the holder on that server is still the holder of this term. Pids repeat after a restart of
// the server, so the server's start must match. If the term does not have it, the backend's start must match instead.
func (t *Term) continues(holder *Holder, server Server) bool {
	startsKnown := !t.Holder.BackendStart.IsZero() && !holder.BackendStart.IsZero()
	if holder.PID == 0 && t.Holder.ApplicationName != holder.ApplicationName && !holder.isNameless() {
		return false // another prepared transaction
	}
	if t.Holder.PID != holder.PID || startsKnown && !t.Holder.BackendStart.Equal(holder.BackendStart) {
		return false
	}

	if t.Server.Started.IsZero() && !server.Started.IsZero() {
		return startsKnown
	}
	return t.Server.Started.Equal(server.Started)
}
