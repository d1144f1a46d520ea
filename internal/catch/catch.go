// Package catch turns a panic or a runtime.Goexit of the application into a value.
package catch

import (
	"errors"
	"fmt"
	"runtime/debug"
)

var errGoexit = errors.New("runtime.Goexit was called")

// Panic is a panic or a runtime.Goexit.
type Panic struct {
	Value any // the argument of panic; after a runtime.Goexit, an error that says so
	Stack []byte
}

// Call calls fn in a separate goroutine, so that runtime.Goexit does not end the caller's. It returns fn's error, or
// the panic. Both are safe to print and to inspect; see [Readable].
func Call(fn func() error) (panicked *Panic, err error) {
	if panicked, err = call(fn); panicked == nil {
		return nil, Readable(err)
	}
	if value, isError := panicked.Value.(error); isError {
		panicked.Value = Readable(value)
	} else if again, _ := call(func() error { _ = fmt.Sprint(panicked.Value); return nil }); again != nil {
		panicked.Value = fmt.Sprintf("a %T that cannot be printed", panicked.Value)
	}
	return panicked, nil
}

func call(fn func() error) (panicked *Panic, err error) {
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
