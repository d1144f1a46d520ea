package leader_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

var errReplaced = errors.New("a later leader has moved the cursor")

// A store remembers the highest fence that it has seen, and rejects a write that arrives late from an earlier term.
func ExampleFenceFrom() {
	var highest uint64
	write := func(term context.Context, value string) {
		fence, _ := leader.FenceFrom(term)
		if fence < highest {
			fmt.Println("rejected", value)
			return
		}
		highest = fence
		fmt.Println("stored", value)
	}
	elector := &leadertest.Elector{} // a service uses leader.New instead
	elector.Lead()
	first, cancelFirst, _ := elector.Term(context.Background())
	defer cancelFirst()
	elector.Lose()
	elector.Lead()
	second, cancelSecond, _ := elector.Term(context.Background())
	defer cancelSecond()

	write(second, "the new value")
	write(first, "the old value")
	// Output:
	// stored the new value
	// rejected the old value
}

// The leader publishes events in order, and stores its position in another database than that of the lock, where
// [leader.BeginFunc] does not work. An old leader that does not know that it was replaced must not set the position
// back. So the row also stores the fence, and rejects a lower one.
func ExampleFenceFrom_otherDatabase() {
	var elector *leader.Elector // created with leader.New
	var pool *pgxpool.Pool

	_, _ = elector.Do(context.Background(), func(term context.Context) error {
		return moveCursor(term, pool, 4711)
	})
}

// moveCursor stores the position of the last published event. Pass it the context of a term.
func moveCursor(term context.Context, pool *pgxpool.Pool, position int64) error {
	fence, ok := leader.FenceFrom(term)
	if !ok {
		return errors.New("move the cursor: the context belongs to no term")
	}
	tag, err := pool.Exec(term, `UPDATE cursors SET position = $1, fence = $2 WHERE name = 'events' AND fence <= $2`,
		position, int64(fence))
	if err == nil && tag.RowsAffected() == 0 {
		err = errReplaced
	}
	return err
}
