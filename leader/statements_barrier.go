package leader

import (
	"github.com/plexsphere/leader-exporter/internal/guardtx"
	"github.com/plexsphere/leader-exporter/internal/sqlblock"
)

// The statements that find and end what earlier terms have left behind.

// readsLocks precedes each statement that reads pg_locks.
const readsLocks sqlblock.Block = `
	-- Allow a large lock table, whatever statement_timeout and temp_file_limit the role has. The timeout is
	-- barrierWaitTimeout. The memory is enough for a million locks, and is used only as needed.
	SET LOCAL statement_timeout = '10s';
	SET LOCAL work_mem = '256MB';`

// asLogin precedes each statement that looks at sessions or ends them.
const asLogin sqlblock.Block = `
	-- After SET ROLE, the replica could not do that for sessions of its own login. So undo SET ROLE, unless only
	-- that role may end the sessions of others.
	SELECT set_config('role', 'none', true)
	WHERE NOT pg_has_role('pg_signal_backend', 'USAGE') OR pg_has_role(session_user, 'pg_signal_backend', 'USAGE');`

// inThisDatabase is the condition for rows of pg_locks that show a granted advisory lock of the current database.
const inThisDatabase = `locktype = 'advisory' AND granted ` +
	`AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`

// begin answers whether the term of the session that has the lock can begin. On the way, it exchanges the leader lock
// for a shared one, and back. So close the session after any answer other than free, leftovers or blocked.
func (s statements) begin(fence uint64) string {
	const sql = readsLocks + `
		SELECT CASE
		  -- Take the barrier for the length of this statement. That succeeds when no guarded transaction is open.
		  WHEN NOT pg_try_advisory_xact_lock($barrier) THEN 'blocked'

		  -- Had the application left the leader lock on this connection? A session that has a lock is granted it
		  -- again, and pg_locks does not show how often. So unlock once, while a shared lock keeps other replicas out.
		  WHEN NOT pg_try_advisory_lock_shared($key) THEN 'unheld'
		  WHEN NOT pg_advisory_unlock($key) THEN 'unheld'
		  ELSE (
		    SELECT CASE
		      -- The exclusive lock is still there, so the session had it twice.
		      WHEN own_exclusive THEN 'held'

		      -- The server's lock functions return true, but lock nothing.
		      WHEN own_shared IS NOT TRUE THEN 'unheld'

		      -- Change back to the exclusive lock.
		      WHEN NOT pg_try_advisory_lock($key) THEN 'refused'
		      WHEN NOT pg_advisory_unlock_shared($key) THEN 'unheld'

		      -- An earlier term can still go on: a session that ends gives its locks back one after another.
		      WHEN other_term THEN 'blocked'
		      WHEN leftovers THEN 'leftovers'
		      ELSE 'free'
		    END
		    FROM (
		      -- Read pg_locks only once, because a million rows take a second.
		      SELECT
		        bool_or($isLeftover) AS leftovers,
		        bool_or(pid = pg_backend_pid() AND mode = 'ExclusiveLock' AND $isLeaderLock) AS own_exclusive,
		        bool_or(pid = pg_backend_pid() AND mode = 'ShareLock' AND $isLeaderLock) AS own_shared,
		        bool_or(pid <> pg_backend_pid() AND mode = 'ExclusiveLock' AND $isTermOrMarker) AS other_term
		      FROM pg_locks
		      WHERE $inThisDatabase
		    ) AS seen
		  )
		END`
	return sqlblock.Render(sql, sqlblock.Values{
		"barrier":        s.barrier,
		"key":            s.key,
		"isLeftover":     s.isLeftover(fence),
		"isLeaderLock":   s.isLeaderLock,
		"isTermOrMarker": s.isTermOrMarker,
		"inThisDatabase": inThisDatabase,
	})
}

// isLeftover is the condition for rows of pg_locks that show the marker of another term than this one.
func (s statements) isLeftover(fence uint64) string {
	const sql = `$isTermOrMarker AND mode = 'ShareLock' AND objid::int8 % 4 = 2 AND objid <> $marker`
	return sqlblock.Render(sql, sqlblock.Values{"isTermOrMarker": s.isTermOrMarker, "marker": guardtx.Marker(fence)})
}

// leaders lists what holds the leader lock.
func (s statements) leaders() string { return holders(s.isLeaderLock, "") }

// blockers lists what keeps a term from beginning: whatever holds the barrier or a term lock.
func (s statements) blockers() string {
	const sql = `($isBarrier OR mode = 'ExclusiveLock' AND $isTermOrMarker)`
	condition := sqlblock.Render(sql, sqlblock.Values{"isBarrier": s.isBarrier, "isTermOrMarker": s.isTermOrMarker})
	return holders(condition, "pg_signal_backend, pg_read_all_stats")
}

// holders lists what holds locks that meet the condition, except this session. Each row is a [holder]. The replica
// needs the given roles to end the session of another role.
func holders(condition, roles string) string {
	const sql = asLogin + readsLocks + `
		SELECT
		  -- A prepared transaction has no process.
		  coalesce(pid, 0),

		  -- The start of another role's transaction may be hidden.
		  coalesce((extract(epoch FROM xact_start) * 1000000)::int8, 0),

		  -- A name for the log.
		  CASE
		    WHEN pid IS NULL THEN 'prepared transaction ' || coalesce(
		      (
		        SELECT quote_literal(gid)
		        FROM pg_prepared_xacts JOIN pg_locks AS own ON own.transactionid = transaction
		        WHERE own.virtualtransaction = holders.virtualtransaction
		      ),
		      virtualtransaction
		    ) || ' (end it with ROLLBACK PREPARED or COMMIT PREPARED)'
		    WHEN wait_event = 'SyncRep' THEN concat('session ', pid, ' (waits for a synchronous standby)')
		    ELSE concat('session ', pid, ' (' || nullif(application_name, '') || ')', $privilegeHint)
		  END
		FROM (
		  SELECT pid, virtualtransaction
		  FROM pg_locks
		  WHERE $inThisDatabase AND pid IS DISTINCT FROM pg_backend_pid() AND $condition
		) AS holders
		LEFT JOIN pg_stat_activity USING (pid)`
	return sqlblock.Render(sql, sqlblock.Values{
		"privilegeHint":  privilegeHint(roles),
		"inThisDatabase": inThisDatabase,
		"condition":      condition,
	})
}

// privilegeHint is an expression that says what the replica lacks to end a session. Without roles, it is NULL.
func privilegeHint(roles string) string {
	if roles == "" {
		return `NULL`
	}

	const sql = `
		CASE
		  WHEN pg_has_role(usesysid, 'USAGE') THEN NULL
		  WHEN (SELECT rolsuper FROM pg_roles WHERE oid = usesysid) THEN ' (only a superuser can end it)'
		  WHEN (SELECT bool_and(pg_has_role(needed, 'USAGE')) FROM unnest('{$roles}'::name[]) AS needed) THEN NULL
		  ELSE format(' (to end it, the replica needs: GRANT $roles TO %I)', current_user)
		END`
	return sqlblock.Render(sql, sqlblock.Values{"roles": roles})
}

// endTransaction ends the session if it is still in the transaction that began at start, and answers whether it could.
// If that transaction has ended, there is no answer.
func endTransaction(pid uint32, start int64) string {
	const sql = asLogin + `
		-- Spare a transaction that waits for its synchronous standby. Its commit would become visible without
		-- being replicated.
		SELECT CASE WHEN wait_event = 'SyncRep' THEN false ELSE pg_terminate_backend(pid) END
		FROM pg_stat_activity
		WHERE pid = $pid AND (extract(epoch FROM xact_start) * 1000000)::int8 = $start`
	return sqlblock.Render(sql, sqlblock.Values{"pid": pid, "start": start})
}

// endMarked returns [termctx.Term.End], whose statement ends a transaction of this term that has lost its connection.
func (s statements) endMarked(fence uint64) func(pid uint32, start int64) string {
	const sql = `
		$isTermOrMarker AND objid = $marker

		-- Read pg_locks only if the transaction may still be there. There is no xact_start if track_activities is off.
		AND EXISTS (
		  SELECT FROM pg_stat_activity
		  WHERE pid = $pid AND ((extract(epoch FROM xact_start) * 1000000)::int8 <> nullif($start, 0)) IS NOT TRUE
		)`
	return func(pid uint32, start int64) string {
		condition := sqlblock.Render(sql, sqlblock.Values{
			"isTermOrMarker": s.isTermOrMarker,
			"marker":         guardtx.Marker(fence),
			"pid":            pid,
			"start":          start,
		})
		return terminate(pid, condition)
	}
}

// terminate ends the backend if it still holds a lock that meets the condition.
func terminate(pid uint32, condition string) string {
	const sql = asLogin + readsLocks + `
		SELECT pg_terminate_backend(pid)
		FROM pg_locks
		WHERE pid = $pid AND $condition

		-- The pid may meanwhile belong to another backend, which holds the same key in another database.
		AND $inThisDatabase`
	return sqlblock.Render(sql, sqlblock.Values{"pid": pid, "condition": condition, "inThisDatabase": inThisDatabase})
}
