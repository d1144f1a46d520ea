package catch_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/catch"
)

// countedError counts how often it is printed.
type countedError struct{ prints int }

func (e *countedError) Error() string { e.prints++; return "counted" }

// lazyError prints its cause only when it is printed itself.
type lazyError struct{ cause error }

func (e *lazyError) Error() string { return e.cause.Error() }
func (e *lazyError) Unwrap() error { return e.cause }

type listError struct{ parts []error }

func (e *listError) Error() string   { return e.parts[0].Error() }
func (e *listError) Unwrap() []error { return e.parts }

// T18: An error that a loop has built comes back unchanged, and its first part is printed at most once.
func TestValidErrorIsUnchangedAndPrintedOnce(t *testing.T) {
	other := errors.New("other")
	for name, wrap := range map[string]func(error) error{
		"joined":               func(err error) error { return errors.Join(err, other) },
		"joined with nil":      func(err error) error { return errors.Join(err, nil) },
		"wrapped":              func(err error) error { return &lazyError{err} },
		"wrapped and joined":   func(err error) error { return errors.Join(&lazyError{err}, other) },
		"joined by a new type": func(err error) error { return &listError{[]error{err, nil, other}} },
	} {
		first := &countedError{}
		var err error = first
		for range 1100 {
			err = wrap(err)
		}
		if got := catch.Readable(err); got != err || first.prints > 1 { //nolint:errorlint // the same value
			t.Errorf("%s: got a %T; printed %d times", name, got, first.prints)
		}
	}
}

// T18: These errors would crash the process when they are printed, or when errors.As has found their part.
func TestUnreadableErrorIsReplaced(t *testing.T) {
	cycle, list := &lazyError{}, &listError{}
	cycle.cause, list.parts = cycle, []error{errors.Join(list)}
	for name, err := range map[string]error{
		"cycle":                   cycle,
		"cycle through a join":    list,
		"wrapped nil pointer":     fmt.Errorf("save: %w", (*countedError)(nil)),
		"joined part that panics": errors.Join(errors.Join(&lazyError{}), errors.New("other")),
	} {
		if got := catch.Readable(err); !strings.Contains(got.Error(), "cannot be read") {
			t.Errorf("%s: %v", name, got)
		}
	}
}
