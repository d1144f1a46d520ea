// Package private lets an exported struct carry a value that only this module can read. The value is then no part of
// the released API.
package private

// Field holds the value. Embed it through an unexported alias, which adds no exported name to the struct.
type Field[T any] struct{ value T }

// New returns a Field with the value.
func New[T any](value T) Field[T] { return Field[T]{value} }

// Get returns the value from a struct that embeds a Field.
func Get[T any](owner interface{ get() T }) T { return owner.get() }

func (f Field[T]) get() T { return f.value }
