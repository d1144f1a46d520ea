package status

import "github.com/plexsphere/leader-exporter/lockwatch"

// Doubt is the verdict about a holder. It is empty if the holder leads and is expected.
type Doubt lockwatch.Verdict

// The doubts about a holder.
const (
	Prepared   = Doubt(lockwatch.VerdictPrepared)
	NoReplica  = Doubt(lockwatch.VerdictNoReplica)
	Unexpected = Doubt(lockwatch.VerdictUnexpected)
	Silent     = Doubt(lockwatch.VerdictSilent)
	Waiting    = Doubt(lockwatch.VerdictWaiting)
)
