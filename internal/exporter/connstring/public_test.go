package connstring_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
)

// The public error points to the log, so each outage needs its line there, even with the same text.
func TestEachOutageOfThePasswordCommandIsLoggedOnce(t *testing.T) {
	password := filepath.Join(t.TempDir(), "password")
	synctest.Test(t, func(t *testing.T) {
		logs := &logtest.Lines{}
		connect := source("cat "+password).PublicConnector(t.Context(), slog.New(logs))

		for i, step := range []struct {
			works bool
			lines int
		}{{false, 1}, {false, 1}, {true, 1}, {false, 2}, {false, 2}} {
			err := os.RemoveAll(password)
			if step.works {
				err = os.WriteFile(password, []byte("secret"), 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}

			_, err = connect()
			if lines := logs.With("the password command has failed"); (err == nil) != step.works || len(lines) != step.lines {
				t.Errorf("step %d: error %v and log %q, want %+v", i, err, lines, step)
			}
			time.Sleep(10 * time.Minute) // no result of the command is used for that long
		}
	})
}
