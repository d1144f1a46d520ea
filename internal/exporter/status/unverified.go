package status

import "github.com/plexsphere/leader-exporter/lockwatch"

// GrantStats is the advice for a role that cannot see other roles' sessions. From PostgreSQL 16 on, the administrator
// of some managed servers may grant only pg_monitor, and a grant keeps the NOINHERIT that its role had at that time.
const GrantStats = "grant pg_read_all_stats to the exporter's role, or pg_monitor if a managed server refuses that " +
	"(if the role has it already, run ALTER ROLE … INHERIT, and revoke and grant it again)"

// WhyUnverified says that the holder is unverified, and how to change that. It is empty for any other holder.
func (l Lock) WhyUnverified() string {
	if l.Unverified == "" {
		return ""
	}

	return l.Holder.Name() + " is unverified, because the exporter cannot see whether it is active: " + l.HowToVerify()
}

// HowToVerify says what lets the exporter see whether an unverified holder is active.
func (l Lock) HowToVerify() string {
	switch l.Unverified {
	case lockwatch.MissingFunction:
		return "grant EXECUTE on " + string(l.Unverified) + " to the exporter's role"
	case lockwatch.MissingTracking:
		return "turn on " + string(l.Unverified) + " for the holder's session"
	default:
		return GrantStats
	}
}

// LacksOnlyDetails reports whether pg_read_all_stats would show more of a holder that is not unverified.
func (l Lock) LacksOnlyDetails() bool {
	return l.Unverified == "" && l.Holder != nil && !l.Holder.Visible && l.Holder.Usename != nil
}
