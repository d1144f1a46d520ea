package httpserver

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestWebConfigIsCheckedAgainEachMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged strings.Builder
		file := filepath.Join(t.TempDir(), "web.yml")
		log := &serverLog{logger: slog.New(slog.NewTextHandler(&logged, nil)), webConfig: file}

		const valid, invalid = "{}", "tls_server_config: {cert_file: missing, key_file: missing}"
		for minute, step := range []struct {
			config string
			errors int
		}{{valid, 0}, {invalid, 1}, {invalid, 1}, {valid, 0}, {invalid, 1}} {
			if err := os.WriteFile(file, []byte(step.config), 0o600); err != nil {
				t.Fatal(err)
			}

			logged.Reset()
			for range 60 {
				fmt.Fprintln(log, "http: TLS handshake error")
				time.Sleep(time.Second)
			}

			if got := strings.Count(logged.String(), "the web configuration is invalid"); got != step.errors {
				t.Errorf("minute %d: %d errors, want %d", minute, got, step.errors)
			}
		}
	})
}
