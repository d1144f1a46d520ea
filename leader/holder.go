package leader

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"strings"

	"github.com/plexsphere/leader-exporter/internal/safesql"
)

// holder holds a lock in another session or in a prepared transaction.
type holder struct {
	pid   uint32 // 0 for a prepared transaction
	start int64  // of its transaction, in microseconds; 0 if the role cannot see it
	name  string
}

// reportHolder logs who has the lock, once until this replica gets it. It helps if that is no replica of this service.
func (r *runner) reportHolder(ctx, checkCtx context.Context, open opener) {
	if r.reportedHolder || ctx.Err() != nil {
		return
	}
	r.reportedHolder = true

	holders, err := r.lookForLeader(ctx, checkCtx, open)
	if err != nil || len(holders) == 0 {
		return
	}

	level := slog.LevelInfo
	if holders[0].pid == 0 { // a prepared transaction, which no server ends by itself
		level = slog.LevelWarn
	}
	r.logger.Log(ctx, level, "background leader lock is taken", slog.String("holder", names(holders)))
}

// lookForLeader asks the server who has the lock. It releases its connection before it returns, because the Logger may
// panic.
func (r *runner) lookForLeader(ctx, checkCtx context.Context, open opener) ([]holder, error) {
	if !r.route.isDirect { // the statement can tie the connection to its backend
		open = r.connect
	}

	s, err := open(ctx, checkCtx)
	if err != nil {
		return nil, err
	}
	defer s.release()
	return s.lookForHolders(checkCtx, r.statements.leaders())
}

// lookForHolders asks the server for holders of a lock.
func (s *session) lookForHolders(checkCtx context.Context, statement string) ([]holder, error) {
	result, err := safesql.Query(checkCtx, s.conn, statement)
	if err != nil {
		return nil, err
	}

	var holders []holder
	for _, row := range result.Rows {
		if len(row) != 3 {
			return nil, errors.New("the server did not answer with three columns")
		}
		pid, _ := strconv.ParseUint(string(row[0]), 10, 32)
		start, _ := strconv.ParseInt(string(row[1]), 10, 64)
		holders = append(holders, holder{pid: uint32(pid), start: start, name: string(row[2])})
	}
	return holders, nil
}

func names(holders []holder) string {
	var all []string
	for _, b := range holders {
		all = append(all, b.name)
	}
	return strings.Join(all, ", ")
}
