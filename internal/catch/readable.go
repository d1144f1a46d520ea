package catch

import (
	"errors"
	"fmt"
)

// deepest is the most errors that one may wrap in a row. Only a cycle has more.
const deepest = 1000

// Readable returns err, unless printing or inspecting it would panic or never end. It then returns an error that says
// so. The usual cause is a nil pointer that was returned as an error.
func Readable(err error) error {
	if err == nil {
		return nil
	}
	panicked, problem := call(func() error { return inspect(err, 0) })
	if panicked == nil && problem == nil {
		return err
	}
	text := "no text"
	_, _ = call(func() error { text = fmt.Sprint(err); return nil })
	return fmt.Errorf("%s (this %T cannot be read: is it a nil pointer, does it wrap one, or does it wrap itself?)",
		text, err)
}

// unknownError is a target that no method Is or As expects.
type unknownError struct{}

func (unknownError) Error() string { return "unknown" }

// inspect calls each method of err and of what it wraps that the packages errors and fmt would call.
//
//nolint:errorlint // it walks the tree itself
func inspect(err error, depth int) error {
	if err == nil {
		return nil
	}
	if depth > deepest {
		return errors.New("cycle")
	}
	_ = err.Error()
	if e, ok := err.(interface{ Is(target error) bool }); ok {
		e.Is(unknownError{})
	}
	if e, ok := err.(interface{ As(target any) bool }); ok {
		e.As(new(unknownError))
	}
	switch e := err.(type) {
	case interface{ Unwrap() error }:
		return inspect(e.Unwrap(), depth+1)
	case interface{ Unwrap() []error }:
		for _, wrapped := range e.Unwrap() {
			if problem := inspect(wrapped, depth+1); problem != nil {
				return problem
			}
		}
	}
	return nil
}
