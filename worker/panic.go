package worker

import (
	"fmt"
)

// PanicError reports that a worker panicked or called runtime.Goexit.
type PanicError struct {
	Value any    // the argument of panic; after a runtime.Goexit, an error that says so
	Stack []byte // the stack trace of the goroutine that panicked
}

// Error returns the panic value as text, without the stack trace.
func (e *PanicError) Error() string { return fmt.Sprintf("panic: %v", e.Value) }

// Unwrap returns Value if it is an error, else nil.
func (e *PanicError) Unwrap() error {
	err, _ := e.Value.(error)
	return err
}
