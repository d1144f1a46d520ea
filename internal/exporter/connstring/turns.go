package connstring

import (
	"runtime"
	"sync"
	"time"
)

// longestTurn is how long a slow file can keep other targets waiting for its turn. It is enough to parse a bundle of
// certificates. The wait counts toward the poll timeout, and a poll that has timed out queues again. So the turns of
// all targets must fit into that timeout: 250 for each processor do by default.
const longestTurn = 20 * time.Millisecond

// parseTurns limits how many connection strings are parsed at once. Each needs its own copy of the root certificates
// until it is done, and all targets connect at about the same time. More turns than processors would be no faster.
var parseTurns = make(turns, runtime.GOMAXPROCS(0)) //nolint:gochecknoglobals // the limit is for the whole process

// turns has one element for each goroutine whose turn it is. It is safe for concurrent use.
type turns chan struct{}

// take waits for a turn, which lasts until the call of end, or for longestTurn.
func (t turns) take() (end func()) {
	t <- struct{}{}

	release := sync.OnceFunc(func() { <-t })
	timer := time.AfterFunc(longestTurn, release)

	return func() {
		timer.Stop()
		release()
	}
}
