package worker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Default values of the fields of [Config]. With them, a worker that fails at every start is exhausted after about five
// minutes.
const (
	DefaultMinBackoff  = time.Second
	DefaultMaxBackoff  = time.Minute
	DefaultRestarts    = 10
	DefaultWindow      = 10 * time.Minute
	DefaultStopTimeout = 10 * time.Second
)

// Config configures a [Supervisor]. New copies it.
type Config struct {
	// MinBackoff is the wait before the first restart within Window. The wait doubles with each further restart, up to
	// MaxBackoff. Zero and negative values mean DefaultMinBackoff.
	MinBackoff time.Duration

	// MaxBackoff is the longest wait before a restart. Zero and negative values mean DefaultMaxBackoff, or MinBackoff if
	// that is longer.
	MaxBackoff time.Duration

	// Restarts is the restart budget: how often a worker may be restarted within Window. A worker that fails after that is
	// exhausted; see RetryExhausted. Zero means DefaultRestarts. A negative value means no restarts.
	Restarts int

	// Window is the period in which restarts count against the budget. Zero and negative values mean DefaultWindow, or a
	// longer period if the backoffs of all restarts do not fit into that.
	//
	// New returns an error if you set a Window that is too short for the backoffs: a worker that fails at every start
	// would never be exhausted.
	Window time.Duration

	// StopTimeout is how long Run waits for its workers after its context has ended. Zero means DefaultStopTimeout. With a
	// negative value, Run waits without a limit.
	//
	// A worker that is still running after StopTimeout keeps its resources. For example, pgxpool.Pool.Close blocks until
	// the worker returns its connection.
	StopTimeout time.Duration

	// RetryExhausted is how long an exhausted worker waits before it is tried again, without a limit on the attempts. It
	// has recovered when an attempt returns nil or runs for this long: Ready passes, and the budget is whole again. Set
	// it if a worker can fail for as long as a dependency is down. Zero and negative values mean no retries.
	RetryExhausted time.Duration

	// OnExhausted is called when a worker becomes exhausted, with the error of its last failure. Nil means no callback.
	//
	// Without RetryExhausted, only a new process runs the worker again, so end the process here. With it, you can let
	// another replica try: call Elector.StepDown with a cooldown of a few check intervals. After a long cooldown on each
	// replica in turn, none would lead.
	//
	// The context is that of Run. The callback may block: it delays only the exhausted worker's goroutine. Calls for
	// different workers may overlap. A panic in the callback is logged and counted as a panic of the worker.
	OnExhausted func(ctx context.Context, worker string, err error)

	// Logger logs each failure and each panic, and each worker that finishes, is exhausted or does not stop. Nil means
	// slog.Default().
	Logger *slog.Logger

	// Registerer registers the metrics plexsphere_worker_up, plexsphere_worker_exhausted, plexsphere_worker_restarts_total
	// and plexsphere_worker_panics_total. Each has the label worker and is 0 from Add on. Nil means no metrics.
	//
	// Supervisors on the same Registerer share these metrics, so the names of all their workers must differ.
	Registerer prometheus.Registerer
}

// withDefaults returns c with defaults for the fields that are not set.
func (c Config) withDefaults() Config {
	if c.MinBackoff <= 0 {
		c.MinBackoff = DefaultMinBackoff
	}
	if c.MaxBackoff <= 0 {
		c.MaxBackoff = max(DefaultMaxBackoff, c.MinBackoff)
	}

	if c.Restarts == 0 {
		c.Restarts = DefaultRestarts
	}
	c.Restarts = max(c.Restarts, 0)

	// This depends on the fields above.
	if c.Window <= 0 {
		c.Window = c.defaultWindow()
	}

	if c.StopTimeout == 0 {
		c.StopTimeout = DefaultStopTimeout
	}
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	return c
}

// defaultWindow returns a Window in which a worker that fails at every start becomes exhausted.
func (c Config) defaultWindow() time.Duration {
	shortest := c.shortestExhaustion()
	if shortest >= DefaultWindow {
		return 2 * shortest
	}
	return DefaultWindow
}

// validate returns all contradictions between the fields as one error.
func (c Config) validate() error {
	var problems []error
	if c.MaxBackoff < c.MinBackoff {
		problems = append(problems, fmt.Errorf("Config.MaxBackoff %v is below MinBackoff %v", c.MaxBackoff, c.MinBackoff))
	}

	if shortest := c.shortestExhaustion(); shortest >= c.Window {
		problems = append(problems, fmt.Errorf(
			"Config.Window %v is too short: the backoffs of %d restarts take %v or more", c.Window, c.Restarts, shortest,
		))
	}
	return errors.Join(problems...)
}

// retriesExhausted reports whether an exhausted worker is tried again.
func (c Config) retriesExhausted() bool { return c.RetryExhausted > 0 }

// backoff returns the wait before the next restart, given the number of restarts within Window.
func (c Config) backoff(restarts int) time.Duration {
	wait := c.MinBackoff
	for range restarts {
		if wait > c.MaxBackoff/2 { // Comparing after the doubling could overflow.
			return c.MaxBackoff
		}
		wait *= 2
	}
	return wait
}

// shortestExhaustion returns how long the backoffs take for a worker that fails at every start, from its first restart
// to its last. The result is capped so that it cannot overflow.
func (c Config) shortestExhaustion() time.Duration {
	const limit = math.MaxInt64 / 4

	var sum time.Duration
	for i := 1; i < c.Restarts && sum < limit; i++ {
		wait := c.backoff(i)
		if wait != c.MaxBackoff {
			sum += wait
			continue
		}

		// All further waits are the same. Multiplying them keeps a huge budget from taking long here.
		remaining := time.Duration(c.Restarts - i)
		if wait > (limit-sum)/remaining {
			return limit
		}
		return sum + remaining*wait
	}
	return min(sum, limit)
}
