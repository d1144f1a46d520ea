package catch

import (
	"errors"
	"fmt"
	"reflect"
)

// mostParts is the most errors that one may wrap, directly or not. Only a cycle has more.
const mostParts = 2_000_000

// Readable returns err, unless printing or inspecting it would panic or never end. It then returns an error that says
// so. The usual cause is a nil pointer that was returned as an error.
func Readable(err error) error {
	if err == nil {
		return nil
	}
	panicked, cycle := call(func() error { return inspect(err) })
	switch {
	case cycle != nil: // printing it may never end either
		return fmt.Errorf("this %T cannot be read, because %w", err, cycle)
	case panicked != nil:
		text := "no text"
		_, _ = call(func() error { text = fmt.Sprint(err); return nil })
		return fmt.Errorf("%s (this %T cannot be read: is it a nil pointer, or does it wrap one?)", text, err)
	default:
		return err
	}
}

// unknownError is a target that no method Is or As expects.
type unknownError struct{}

func (unknownError) Error() string { return "unknown" }

// inspect calls each method of err and of what it wraps that the packages errors and fmt would call. It returns an
// error if it finds no end.
//
//nolint:errorlint // it walks the tree itself
func inspect(err error) error {
	for todo, parts := []error{err}, 0; len(todo) > 0; {
		part := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if value := reflect.ValueOf(part); value.Kind() == reflect.Pointer && value.IsNil() {
			_ = part.Error() // errors.As could return it, whatever err prints
		}
		if e, ok := part.(interface{ Is(target error) bool }); ok {
			e.Is(unknownError{})
		}
		if e, ok := part.(interface{ As(target any) bool }); ok {
			e.As(new(unknownError))
		}
		before := len(todo)
		switch e := part.(type) {
		case interface{ Unwrap() error }:
			todo = append(todo, e.Unwrap())
		case interface{ Unwrap() []error }:
			todo = append(todo, e.Unwrap()...)
		}
		if parts += len(todo) - before; parts > mostParts {
			return errors.New("it wraps itself")
		}
	}
	printOnce(err, reflect.TypeOf(errors.Join(unknownError{})))
	return nil
}

// printOnce calls err.Error. Of an error of errors.Join, it prints only the parts: each join in a chain would copy the
// text of all earlier ones, and cannot panic by itself.
func printOnce(err error, join reflect.Type) {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok || reflect.TypeOf(err) != join {
		_ = err.Error()
		return
	}
	for _, part := range joined.Unwrap() {
		printOnce(part, join)
	}
}
