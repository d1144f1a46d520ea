package status

import (
	"fmt"
	"strings"

	"github.com/plexsphere/leader-exporter/lockwatch"
)

// This file turns the verdict into the JSON fields and the words that scripts rely on.

// State is what the JSON of a lock calls its verdict. It says only how the lock is held.
type State string

// The states of a lock.
const (
	Held     State = "held"     // one session holds it exclusively
	Unheld   State = "unheld"   // no session holds it exclusively
	Multiple State = "multiple" // several sessions share it
	Unknown  State = "unknown"  // Lock.Error has the reason
)

// withOutput returns the lock with State, Leads and Doubt, which follow from its verdict and its holders.
func (l Lock) withOutput() Lock {
	if !l.IsKnown() {
		l.State = Unknown
		return l
	}

	l.Leads = new(l.Verdict.Leads())

	switch {
	case l.HasSeveralHolders():
		l.State = Multiple
	case l.Holder == nil:
		l.State = Unheld
	case l.Verdict == lockwatch.VerdictLeads:
		l.State = Held
	default:
		l.State = Held
		l.Doubt = l.Verdict
	}

	return l
}

// Word returns the verdict as the command line prints it: the doubt, if there is one, or else the state.
func (l Lock) Word() string {
	if l.Doubt == "" {
		return string(l.State)
	}
	return strings.ReplaceAll(string(l.Doubt), "_", " ")
}

// String describes who holds the lock. The text changes only if the holder does, not when its ages grow.
func (l Lock) String() string {
	name := strings.TrimSuffix(strings.Join([]string{l.Target, l.Lock, l.Datname}, " "), " ")
	switch {
	case l.State == Unknown:
		return name + ": unknown: " + l.Error
	case l.State == Multiple:
		return fmt.Sprintf("%s: held by %d sessions", name, deref(l.Holders))
	case l.SharedBy != nil:
		return name + ": held in shared mode by " + l.SharedBy.String()
	case l.Holder == nil:
		return name + ": held by nobody"
	}

	text := name + ": held by " + l.Holder.String()
	if l.Doubt != "" && l.Doubt != lockwatch.VerdictPrepared { // a prepared transaction already says what it is
		text += " (" + l.Word() + ")"
	}
	if l.Unverified != "" {
		text += " (unverified without " + string(l.Unverified) + ")"
	}

	return text
}
