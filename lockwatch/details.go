package lockwatch

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/internal/safesql"
)

// Details is what only [Watcher.Poll] reads, for a caller that asks once.
type Details struct {
	// MayHideWait is true if a holder counts as a leader, but a second poll can show that it waits.
	MayHideWait bool
	// IsReadOnly is true if default_transaction_read_only is on for the poll's own session.
	IsReadOnly bool
	// ClientPorts has the port of each holder by process ID. A Unix socket and a hidden session have none.
	ClientPorts map[uint32]uint16
}

// readDetails completes the snapshot of Poll. It uses statements of its own, so that Run does not pay for them, and so
// that their failure changes no verdict. What it cannot read stays unknown.
func (w *Watcher) readDetails(ctx context.Context, s Snapshot) Details {
	if s.InRecovery || w.conn == nil {
		return Details{}
	}

	return Details{
		MayHideWait: w.locks.mayHideWait(),
		ClientPorts: w.readClientPorts(ctx, s.Locks),
		IsReadOnly:  w.readsOnlyByDefault(ctx),
	}
}

// readClientPorts returns the ports of the holders that have a client address.
func (w *Watcher) readClientPorts(ctx context.Context, locks []LockState) map[uint32]uint16 {
	var sessions []string
	for _, lock := range locks {
		if h := lock.Holder(); h != nil && h.ClientAddr != "" { // process IDs repeat, so the start must match too
			start := h.BackendStart.Format(time.RFC3339Nano)
			sessions = append(sessions, fmt.Sprintf("(%d, '%s'::timestamptz)", h.PID, start))
		}
	}
	if len(sessions) == 0 {
		return nil
	}

	var pid uint32
	var port uint16
	columns := []column{{"pid", &pid, false}, {"client_port", &port, false}}
	const from = " FROM pg_stat_get_activity(NULL) WHERE (pid, backend_start) IN (VALUES %s)"
	sql := selectColumns(columns) + fmt.Sprintf(from, strings.Join(sessions, ", "))

	result, err := safesql.Query(ctx, w.conn.PgConn, w.cfg.settings()+sql)
	if err != nil {
		return nil
	}

	ports := make(map[uint32]uint16)
	for _, values := range result.Rows {
		if scan(values, columns) == nil {
			ports[pid] = port
		}
	}
	return ports
}

// readsOnlyByDefault asks for default_transaction_read_only. The server also reports that setting at the login, but a
// pooler repeats what it was told at an earlier one.
func (w *Watcher) readsOnlyByDefault(ctx context.Context) bool {
	const sql = "SELECT WHERE current_setting('default_transaction_read_only')::bool"

	result, err := safesql.Query(ctx, w.conn.PgConn, w.cfg.settings()+sql)
	return err == nil && len(result.Rows) > 0
}
