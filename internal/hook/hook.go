// Package hook calls code of the application that may ignore its context, such as the hooks of a connection pool.
package hook

import (
	"context"
	"fmt"
	"runtime"
)

// Limit bounds the number of calls that have not returned, by its capacity.
type Limit chan struct{}

// Call returns what fn returns, or an error when ctx ends first. In that case fn goes on, and discard receives its
// result if it succeeds. A panic or runtime.Goexit of fn continues in the caller, if that still waits.
func Call[T any](ctx context.Context, limit Limit, fn func() (T, error), discard func(T)) (none T, _ error) {
	select {
	case limit <- struct{}{}:
	default:
		select {
		case limit <- struct{}{}:
		case <-ctx.Done():
			return none, fmt.Errorf("earlier calls of the pool's hooks have not returned: %w", ctx.Err())
		}
	}
	var result T
	var err error
	var panicked any
	returned, done := false, make(chan struct{})
	go func() {
		defer func() {
			panicked = recover()
			select {
			case done <- struct{}{}:
			case <-ctx.Done():
				if returned && err == nil {
					discard(result)
				}
				<-limit
			}
		}()
		result, err = fn()
		returned = true
	}()
	select {
	case <-ctx.Done():
		return none, ctx.Err()
	case <-done:
		<-limit
	}
	if panicked != nil {
		panic(panicked)
	}
	if !returned {
		runtime.Goexit()
	}
	return result, err
}

// Run is Call for a function without a result.
func Run(ctx context.Context, limit Limit, fn func() error) error {
	_, err := Call(ctx, limit, func() (any, error) { return nil, fn() }, func(any) {})
	return err
}
