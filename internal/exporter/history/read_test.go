package history_test

import (
	"bytes"
	"encoding/base64"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

func randomName(r *rand.Rand) string {
	letters := []rune("aZ0 \"\\/<\n\r\x00ø\u2028\uFEFF😀{}")
	name := make([]rune, r.IntN(20))
	for i := range name {
		name[i] = letters[r.IntN(len(letters))]
	}
	return string(name)
}

// Any terms come back from the file, also after sort, jq or an editor has worked on it. Each cursor is valid.
func TestRandomTermsSurviveOrdinaryEdits(t *testing.T) {
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 0))
		var terms []lockwatch.Term
		for _, start := range r.Perm(20) {
			term := ended(start, start+1+r.IntN(5), r.Uint32N(2)) // they overlap, as after the clock was set back
			term.Holder.ApplicationName, term.Server.SystemIdentifier = randomName(r), r.Int64()
			term.Key = []lockkey.Key{{}, lockkey.Bigint(-r.Int64()), lockkey.Pair(r.Int32(), -r.Int32())}[r.IntN(3)]
			terms = append(terms, of([]string{"shared", randomName(r)}[r.IntN(2)], term))
		}
		path, content := saved(t, terms...)
		slices.SortFunc(terms, func(a, b lockwatch.Term) int { return b.Start.Compare(a.Start) })
		lines := strings.Split(string(content)+string(content), "\n")
		r.Shuffle(len(lines), func(i, j int) { lines[i], lines[j] = lines[j], lines[i] })
		write(t, path, []byte([]string{"", "\uFEFF"}[seed%2]+strings.Join(lines, []string{"\n", "\r\n", " \n\n"}[seed%3])))
		s, err := history.Read(path)
		must(t, err)
		if same(t, "terms", all(t, s, history.Query{Limit: 1}), eu(terms...)); t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

// Damage gives an error, or leaves as many terms as before. It never ends the process.
func TestRandomDamageLosesNoTermSilently(t *testing.T) {
	path := copyOfBolt(t)
	grow(t, path)
	for terms, whole := range map[int][]byte{108: read(t, path), 8: read(t, linesFile)} {
		noticed := 0
		for seed := range uint64(100) {
			r, content := rand.New(rand.NewPCG(seed, 0)), bytes.Clone(whole)
			for range 1 + r.IntN(4) {
				at := r.IntN(len(content))
				if r.IntN(2) == 0 {
					at = at/4096*4096 + r.IntN(48) // where a page has its offsets
				}
				content[at] ^= 1 << r.IntN(8)
			}
			write(t, path, content)
			s, err := history.Read(path)
			if err != nil {
				noticed++
			} else if got := len(all(t, s, history.Query{})); got < terms {
				t.Errorf("seed %d: %d of %d terms, and no error", seed, got, terms)
			}
			cursor := base64.RawURLEncoding.EncodeToString(content[r.IntN(len(content)-99):][:16+r.IntN(30)])
			if _, err := s.Terms(history.Query{Cursor: cursor}); err != nil && !errors.Is(err, history.ErrBadCursor) {
				t.Errorf("seed %d: cursor %s: %v", seed, cursor, err)
			}
		}
		if noticed < 10 {
			t.Errorf("only %d damaged files were refused", noticed)
		}
	}
}

func TestReadHasLimits(t *testing.T) {
	path, line := saved(t, ended(1, 2, 1))
	write(t, path, slices.Concat(line, bytes.Repeat([]byte("["), 200_000), []byte("\n"), read(t, linesFile)))
	s, err := history.Read(path)
	wantError(t, err, "line 2 is not a term")
	same(t, "terms around a long line", len(all(t, s, history.Query{})), 9)

	must(t, os.Truncate(path, 3<<30))
	_, err = history.Read(path)
	wantError(t, err, "larger than 1 GiB")

	must(t, syscall.Mkfifo(path+".pipe", 0o600))
	_, err = history.Read(path + ".pipe")
	wantError(t, err, "not a regular file")
}
