package locklist

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// maxLocks is the length of the longest list.
const maxLocks = 1000

// readTimeout is longer than that of a poll, because a busy server needs several seconds to rank a million locks.
const readTimeout = time.Minute

// locksSQL reads pg_locks once, and returns the held advisory locks that most likely belong to an election: those that
// are watched, those of package leader, those with waiters, and then those of the sessions with the fewest locks. A
// leader has one or two, whereas a million locks belong to sessions that each have many.
//
// The planner expects a few rows in pg_locks, and would join them in nested loops. So no join involves all locks.
//
// Extensions such as TimescaleDB and Citus take advisory locks with an objsubid other than 1 and 2. Those have no key.
//
// Only prepared transactions have locks without a pid. One of these locks has the transaction's id, which leads to its
// name.
const locksSQL = `
WITH everything AS MATERIALIZED (
	SELECT database, classid, objid, objsubid, mode = 'ExclusiveLock' AS exclusive, granted, pid, transactionid,
		coalesce(pid::text, virtualtransaction) AS owner
	FROM pg_locks WHERE locktype = 'advisory' AND objsubid IN (1, 2) OR pid IS NULL AND locktype = 'transactionid'
), held AS NOT MATERIALIZED (SELECT * FROM everything WHERE granted AND transactionid IS NULL),
waiting AS MATERIALIZED (SELECT database, classid, objid, objsubid FROM everything WHERE NOT granted),
prepared AS MATERIALIZED (
	SELECT owner, min(transactionid::text::int8) AS xid FROM everything WHERE transactionid IS NOT NULL GROUP BY owner
),
owners AS MATERIALIZED (SELECT owner, count(*) AS locks FROM held GROUP BY owner),
listed AS (
	SELECT *,
		CASE WHEN (classid, objid, objsubid) IN (VALUES %s) THEN 1
			WHEN classid = %d AND objsubid = %d THEN 2
			WHEN (database, classid, objid, objsubid) IN (TABLE waiting) THEN 3
			ELSE 4 END AS rank,
		((SELECT jsonb_object_agg(owner, locks) FROM owners) -> owner)::int8 AS siblings
	FROM held ORDER BY rank, siblings, database, classid, objid, objsubid, pid LIMIT %d
)
SELECT (SELECT datname FROM pg_database WHERE oid = l.database), classid::int8, objid::int8, objsubid,
	CASE WHEN exclusive THEN 'exclusive' ELSE 'shared' END AS mode, owner, pid,
	(SELECT xid FROM prepared WHERE owner = l.owner),
	(SELECT count(*) FROM waiting AS w
		WHERE (w.database, w.classid, w.objid, w.objsubid) = (l.database, l.classid, l.objid, l.objsubid)) AS waiters,
	(SELECT sum(locks) FROM owners) AS total
FROM listed AS l`

// entry is a row of locksSQL.
type entry struct {
	Datname  string `json:"datname"`
	Classid  uint32 `json:"classid"`
	Objid    uint32 `json:"objid"`
	Objsubid uint16 `json:"objsubid"`
	Mode     string `json:"mode"`
	Owner    string `json:"owner"` // identifies the session or the prepared transaction
	PID      uint32 `json:"pid"`   // 0 for a prepared transaction
	XID      uint32 `json:"xid"`   // of a prepared transaction
	Waiters  int    `json:"waiters"`
	Total    int    `json:"total"` // number of rows without the limit

	key lockkey.Key
}

// reading is what a session has read.
type reading struct {
	entries []entry
	omitted int
	holders map[string]status.Holder // by entry.Owner
	hidden  []string
}

// read reads the locks, and then their holders. It needs at least one watched key.
func (s *session) read(ctx context.Context, watched []lockkey.Key) (r reading, err error) {
	if s.err != nil {
		return r, s.err
	}

	ctx, cancel := s.withTimeout(ctx, readTimeout)
	defer cancel()

	var keys []string
	for _, key := range watched {
		classid, objid, objsubid := key.Columns()
		keys = append(keys, fmt.Sprintf("('%d'::oid, '%d'::oid, '%d'::int2)", classid, objid, objsubid))
	}

	class, _, subid := lockkey.BackgroundLeader().Columns()
	r.entries, err = query[entry](ctx, s, fmt.Sprintf(locksSQL, strings.Join(keys, ", "), class, subid, maxLocks))
	if err != nil {
		return r, err
	}

	r.holders = make(map[string]status.Holder)
	for i, e := range r.entries {
		r.entries[i].key, err = lockkey.FromColumns(e.Classid, e.Objid, e.Objsubid)
		if err != nil {
			return r, errInvalidResponse
		}
		r.holders[e.Owner] = status.Holder{PID: e.PID}
		r.omitted = e.Total - len(r.entries)
	}

	if err := r.addSessions(ctx, s); err != nil {
		return r, err
	}
	err = r.addPrepared(ctx, s)
	return r, err
}

// sessionsSQL returns the fields of [status.Holder]. Every role sees the name and the user of a session.
const sessionsSQL = `SELECT pid, backend_start IS NOT NULL AS visible, application_name,
	to_char(backend_start, 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"') AS backend_start,
	pg_get_userbyid(usesysid) AS usename,
	CASE WHEN backend_start IS NOT NULL THEN coalesce(host(client_addr), '') END AS client_addr,
	extract(epoch FROM clock_timestamp() - state_change) AS heartbeat_age_seconds
FROM pg_stat_get_activity(NULL) WHERE pid = ANY ('{%s}')`

// addSessions describes the holders that are sessions. One that has ended meanwhile keeps only its pid.
func (r *reading) addSessions(ctx context.Context, s *session) error {
	var pids []string
	for _, holder := range r.holders {
		pids = append(pids, fmt.Sprint(holder.PID))
	}
	if len(pids) == 0 {
		return nil
	}

	sessions, err := queryRoles[status.Holder](ctx, s, fmt.Sprintf(sessionsSQL, strings.Join(pids, ",")))
	if s.isRefusal(err) {
		r.hidden = append(r.hidden, "the role sees only the PID of holders: grant it EXECUTE on pg_stat_get_activity")
		return nil
	}

	for _, holder := range sessions {
		r.holders[fmt.Sprint(holder.PID)] = holder
	}
	if slices.ContainsFunc(sessions, func(h status.Holder) bool { return !h.Visible }) {
		r.hidden = append(r.hidden, "the role sees all locks, but not the CLIENT, BACKEND START and HEARTBEAT AGE of "+
			"other roles: "+status.GrantStats)
	}

	return err
}

const preparedSQL = `SELECT transaction::text::int8 AS xid, gid, pg_get_userbyid(ownerid) AS rolname
FROM pg_prepared_xact() WHERE transaction = ANY ('{%s}')`

// addPrepared describes the holders that are prepared transactions.
func (r *reading) addPrepared(ctx context.Context, s *session) error {
	owners := make(map[uint32]string)
	var xids []string
	for _, e := range r.entries {
		if e.PID == 0 {
			r.holders[e.Owner] = status.Holder{Visible: true, ApplicationName: new("prepared transaction")}
			owners[e.XID] = e.Owner
			xids = append(xids, fmt.Sprint(e.XID))
		}
	}
	if len(xids) == 0 {
		return nil
	}

	transactions, err := queryRoles[struct {
		XID          uint32
		GID, Rolname string
	}](ctx, s, fmt.Sprintf(preparedSQL, strings.Join(xids, ",")))
	if s.isRefusal(err) {
		r.hidden = append(r.hidden, "the role cannot name prepared transactions: grant it EXECUTE on pg_prepared_xact")
		return nil
	}

	for _, t := range transactions {
		name := "prepared transaction '" + strings.ReplaceAll(t.GID, "'", "''") + "'"
		r.holders[owners[t.XID]] = status.Holder{Visible: true, ApplicationName: &name, Usename: &t.Rolname}
	}

	return err
}
