package pgtest

import "testing"

// BlockLogins makes each login to the database wait, as a copy of it does. The database must have no session.
func (db *DB) BlockLogins(tb testing.TB) (unblock func()) {
	tb.Helper()
	admin := (&DB{DSN: db.Server.DSN("postgres")}).Connect(tb)
	run := func(sql string) {
		if _, err := admin.Exec(tb.Context(), sql); err != nil {
			tb.Fatal(err)
		}
	}

	run("BEGIN; ALTER DATABASE " + db.Name + " RENAME TO " + db.Name + "_locked")
	return func() { run("ROLLBACK") }
}
