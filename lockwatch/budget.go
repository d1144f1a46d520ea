package lockwatch

import "time"

// maxSaved is the number of readings for which a budget saves time.
const maxSaved = 2

// budget is a token bucket that keeps the readings of pg_locks within MaxDutyCycle. A token pays for one reading. A
// slow reading makes tokens arrive more slowly, but leaves the saved ones, because the next one can be fast again.
type budget struct {
	pollInterval time.Duration
	dutyCycle    float64
	cost         time.Duration // of the last reading
	readAt       time.Time     // when the last reading started
	paidAt       time.Time     // when the bucket was empty, or will be
}

func newBudget(cfg Config) budget {
	return budget{pollInterval: cfg.PollInterval, dutyCycle: cfg.MaxDutyCycle}
}

// interval returns the time between two tokens.
func (b *budget) interval() time.Duration {
	return max(b.pollInterval, time.Duration(float64(b.cost)/b.dutyCycle))
}

// saved returns the number of tokens. Half a poll interval more makes up for polls that start a little early.
func (b *budget) saved(now time.Time) int {
	return int(now.Add(b.pollInterval/2).Sub(b.paidAt) / b.interval())
}

// until returns how long it takes until the bucket has this many tokens.
func (b *budget) until(tokens int, now time.Time) time.Duration {
	return b.paidAt.Add(time.Duration(tokens) * b.interval()).Sub(now)
}

// spend pays for a reading.
func (b *budget) spend(start time.Time, cost time.Duration) {
	saved := min(maxSaved, float64(start.Sub(b.paidAt))/float64(b.interval()))
	b.readAt = start
	b.cost = cost
	b.paidAt = start.Add(time.Duration((1 - saved) * float64(b.interval())))
}

// costOf returns the time that the server spent on a reading. took is its duration as measured here.
//
// The server's measurement ends before it frees its memory, which takes another 5 % with 100,000 locks. took includes
// that, but also the time on the network. Therefore took counts, up to a quarter more than the server reports.
//
// A reading that takes far longer than its locks and rows explain has waited for a stalled server. That costs nothing.
func costOf(result pollResult, took time.Duration) time.Duration {
	const base, perLock, perRow = 10 * time.Millisecond, 10 * time.Microsecond, 100 * time.Microsecond // tenfold
	explained := base + time.Duration(result.locks)*perLock + time.Duration(result.rows)*perRow
	return min(took, result.queryTime+result.queryTime/4, explained)
}
