package history_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
)

func TestOpenTermCountsUntilAnotherClusterOrKeyReplacesIt(t *testing.T) {
	const (
		first       = `"target":"eu","key":"1","system_identifier":"1"`
		newCluster  = `"target":"eu","key":"1","system_identifier":"2"`
		newKey      = `"target":"eu","key":"2","system_identifier":"1"`
		unspecified = `"target":"eu"`
		otherTarget = `"target":"us","key":"1","system_identifier":"2"`
	)
	at := func(second int) time.Time { return day().Add(time.Duration(second) * time.Second) }
	text := func(second int) string { return at(second).Format(time.RFC3339) }
	term := func(name, fields string, start, lastSeen int) string {
		return fmt.Sprintf(`{%s,"datname":"db","lock":"l","pid":1,"application_name":%q,"start":%q,"last_seen":%q}`+"\n",
			fields, name, text(start), text(lastSeen))
	}

	a := term("a", first, 0, 10)
	b := term("b", newCluster, 20, 30)
	away := fmt.Sprintf(`,"gaps":[{"start":%q,"end":%q,"cause":"unknown"}]`, text(10), text(40))
	resumed := term("a", first+away, 0, 50)
	rolledBack := term("a", first+`,"end":"`+text(40)+`"`, 0, 10) + term("c", first, 40, 50)

	for name, tc := range map[string]struct {
		file string
		want map[int]string // the holders at each second
	}{
		"a new cluster":          {a + b, map[int]string{5: "a", 19: "a", 21: "b", 99: "b"}},
		"a new key":              {a + term("b", newKey, 20, 30), map[int]string{19: "a", 21: "b"}},
		"two changes":            {a + b + term("c", newKey, 40, 50), map[int]string{35: "b", 99: "c"}},
		"a change is undone":     {resumed + b, map[int]string{35: "b a", 41: "a", 99: "a"}},
		"two changes are undone": {resumed + b + term("c", newKey, 32, 35), map[int]string{99: "a"}},
		"undone and repeated":    {resumed + b + term("c", newCluster, 60, 70), map[int]string{55: "a", 99: "c"}},
		"a new clock is behind":  {a + term("b", newCluster, 5, 30), map[int]string{11: "b"}},
		"the clock was set back": {a + term("b", first+`,"end":"`+text(31)+`"`, 20, 30), map[int]string{99: "a"}},
		"no cluster is recorded": {a + term("b", unspecified, 20, 30), map[int]string{99: "b a"}},
		"lines without gaps":     {term("a", unspecified, 0, 10) + b, map[int]string{99: "b a"}},
		"a rollback":             {rolledBack + b, map[int]string{19: "a", 25: "b", 45: "c"}},
		"a rollback of the key":  {rolledBack + term("b", newKey, 20, 30), map[int]string{19: "a", 25: "b", 45: "c"}},
		"a split brain":          {a + term("b", otherTarget, 20, 30), map[int]string{25: "b a", 99: "b a"}},
	} {
		path := filepath.Join(t.TempDir(), "history")
		write(t, path, []byte(tc.file))
		s, err := history.Read(path)
		must(t, err)

		for second, want := range tc.want {
			for _, q := range []history.Query{{}, {Limit: 1}, {Gaps: true}} {
				q.From = at(second)
				q.To = q.From

				var holders []string
				for _, e := range all(t, s, q) {
					holders = append(holders, e.Holder.ApplicationName)
				}
				if got := strings.Join(holders, " "); got != want {
					t.Errorf("%s: %+v selects %q, want %q", name, q, got, want)
				}
			}
		}
	}
}
