package pgtest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// LateSocket returns a connection string for the database whose Unix socket exists only after a call of appear. That
// is what a client sees of a proxy that starts late.
func (db *DB) LateSocket(tb testing.TB) (dsn string, appear func()) {
	tb.Helper()
	const query = `SELECT current_setting('unix_socket_directories'), current_setting('port'), current_user`
	var folder, port, user string
	if err := db.Connect(tb).QueryRow(tb.Context(), query).Scan(&folder, &port, &user); err != nil {
		tb.Fatal(err)
	}

	// A path in tb.TempDir can be too long for a socket.
	link := filepath.Join(folder, db.Name)
	return fmt.Sprintf("host='%s' port=%s user=%s dbname=%s", link, port, user, db.Name), func() {
		if err := os.Symlink(folder, link); err != nil {
			tb.Fatal(err)
		}
	}
}
