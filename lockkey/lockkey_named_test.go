package lockkey_test

import (
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/lockkey"
)

// The key of a named election never changes, because replicas of several versions must compete for one lock.
func TestNamedReturnsTheSameKeyForEver(t *testing.T) {
	for name, want := range map[string]string{
		"billing":               "1886156915/-1936341012",
		"mail":                  "1886156915/-2133273615",
		"a":                     "1886156915/-896040686",
		"shop-eu_1":             "1886156915/-1318729159",
		"background-leader":     "1886156915/-411916679",
		strings.Repeat("z", 63): "1886156915/-2063458743",
	} {
		if key, err := lockkey.Named(name); err != nil || key.String() != want {
			t.Errorf("Named(%q) = %v, %v; want %s", name, key, err, want)
		}
	}
}

func TestNamedRejectsInvalidNames(t *testing.T) {
	for _, name := range []string{
		"", "Billing", "bill ing", "a.b", "a/b", "straße", "a\n", "\xff", strings.Repeat("z", 64),
	} {
		if key, err := lockkey.Named(name); err == nil || !key.IsZero() || !strings.Contains(err.Error(), "1 to 63 char") {
			t.Errorf("Named(%q) = %v, %v; want an error that says what is valid", name, key, err)
		}
	}
}
