package pgtest

import (
	"fmt"
	"testing"
)

// extensionViewSQL replaces pg_locks in one database. 29749 is the objsubid of TimescaleDB's locks for its jobs.
const extensionViewSQL = `
	SET LOCAL allow_system_table_mods = on;
	CREATE OR REPLACE VIEW pg_catalog.pg_locks AS
	SELECT locktype, database, relation, page, tuple, virtualxid, transactionid, classid, objid,
		CASE WHEN locktype = 'advisory' AND pid = %d THEN 29749::int2 ELSE objsubid END AS objsubid,
		virtualtransaction, pid, mode, granted, fastpath, waitstart
	FROM pg_lock_status()`

// ShowAsExtension makes the advisory locks of a session look like those of an extension, whose objsubid is neither 1
// nor 2. Only C code can take such a lock. Readers of pg_locks in this database see the change, and others do not.
func (db *DB) ShowAsExtension(tb testing.TB, pid uint32) {
	tb.Helper()

	if _, err := db.Connect(tb).Exec(tb.Context(), fmt.Sprintf(extensionViewSQL, pid)); err != nil {
		tb.Fatal(err)
	}
}
