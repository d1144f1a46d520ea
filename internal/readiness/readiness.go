// Package readiness says what a handler may serve about a readiness probe. The error of a user's work can contain
// secrets, such as the token in a URL, so only the log gets it.
package readiness

import (
	"errors"
	"fmt"
	"strings"
)

// The probes that each background.Runner has.
const (
	RunnerProbe  = "background" // its errors are about the Runner, and never come from the work
	WorkersProbe = "workers"    // it joins an [ExhaustedError] for each worker that fails
)

// ExhaustedError reports a worker that has used up its restarts.
type ExhaustedError struct {
	Summary string // names the worker, and has no text of Cause
	Cause   error
}

// Error implements error.
func (e *ExhaustedError) Error() string { return fmt.Sprintf("%s: %v", e.Summary, e.Cause) }

// Unwrap returns the worker's own error.
func (e *ExhaustedError) Unwrap() error { return e.Cause }

// Redact returns the results of a Runner's probes without the errors of the work. A probe that fails still fails.
func Redact(results map[string]error) map[string]error {
	redacted := make(map[string]error, len(results))
	for name, err := range results {
		switch {
		case err == nil, name == RunnerProbe:
			redacted[name] = err
		case name == WorkersProbe:
			redacted[name] = errors.New(strings.Join(append(summaries(err), "see the log"), ", "))
		default:
			redacted[name] = errors.New("failing, see the log")
		}
	}
	return redacted
}

// summaries returns the Summary of each joined [ExhaustedError].
func summaries(err error) (found []string) {
	var joined interface{ Unwrap() []error }
	if !errors.As(err, &joined) {
		return nil
	}

	for _, part := range joined.Unwrap() {
		if exhausted, ok := errors.AsType[*ExhaustedError](part); ok {
			found = append(found, exhausted.Summary)
		}
	}
	return found
}
