// Package catch turns a panic or a runtime.Goexit of the application into a value.
package catch

import (
	"errors"
	"runtime/debug"
)

var errGoexit = errors.New("runtime.Goexit was called")

// Panic is a panic or a runtime.Goexit.
type Panic struct {
	Value any // the argument of panic; after a runtime.Goexit, an error that says so
	Stack []byte
}

// Call calls fn in a separate goroutine, so that runtime.Goexit does not end the caller's. It returns fn's error, or
// the panic.
func Call(fn func() error) (panicked *Panic, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		returned := false
		defer func() {
			value := recover()
			switch {
			case value != nil:
				panicked = &Panic{Value: value, Stack: debug.Stack()}
			case !returned:
				panicked = &Panic{Value: errGoexit, Stack: debug.Stack()}
			}
		}()
		err = fn()
		returned = true
	}()
	<-done
	return panicked, err
}
