package sqlblock_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/sqlblock"
	"github.com/plexsphere/leader-exporter/internal/testing/cleanenv"
)

func TestMain(m *testing.M) { cleanenv.Main(m) }

func TestRenderFoldsABlockIntoOneLine(t *testing.T) {
	const block = `
		-- A comment may name a $placeholder that has no value.
		SELECT concat(
		  $key, '  --  ',

		  $keys
		) AS x`

	got := sqlblock.Render(block, sqlblock.Values{"key": -1, "keys": "2, 3"})
	if want := `SELECT concat(-1, '  --  ', 2, 3) AS x`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestRenderLeavesValuesAsTheyAre(t *testing.T) {
	const name = "$key ${key} $$ %d ( a  b )\n-- c"

	got := sqlblock.Render(`SELECT '$name', $key`, sqlblock.Values{"name": name, "key": 1})
	if want := `SELECT '` + name + `', 1`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestRenderPanicsWithTheNameOfAMissingValue(t *testing.T) {
	defer func() {
		if got := fmt.Sprint(recover()); !strings.Contains(got, "$key") {
			t.Errorf("panic %s, want one that names $key", got)
		}
	}()
	sqlblock.Render(`SELECT $key`, nil)
}
