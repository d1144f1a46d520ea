package pass

import "reflect"

// IsNil reports whether leader is nil, or a nil pointer to an elector. Other nil pointers do not count, because an
// application's own type may well work with a nil receiver.
func IsNil(leader any) bool {
	if leader == nil {
		return true
	}

	value := reflect.ValueOf(leader)
	name := value.Type().String()
	isElector := name == "*leader.Elector" || name == "*leadertest.Elector"
	return isElector && value.IsNil()
}
