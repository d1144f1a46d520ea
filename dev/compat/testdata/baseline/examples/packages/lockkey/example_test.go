package lockkey_test

import (
	"fmt"

	"github.com/plexsphere/leader-exporter/lockkey"
)

// This example prints a query that finds the sessions with a lock.
func ExampleParse() {
	key, err := lockkey.Parse("plxs/1")
	if err != nil {
		fmt.Println(err)
		return
	}
	classid, objid, objsubid := key.Columns()
	fmt.Printf("SELECT pid FROM pg_locks WHERE classid = %d AND objid = %d AND objsubid = %d\n", classid, objid, objsubid)
	// Output: SELECT pid FROM pg_locks WHERE classid = 1886156915 AND objid = 1 AND objsubid = 2
}
