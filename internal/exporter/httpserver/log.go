package httpserver

import (
	"context"
	"log/slog"
	"strings"
	"time"

	toolkit "github.com/prometheus/exporter-toolkit/web"
)

// serverLog logs the errors of the HTTP server. Clients cause most of them, for example by failed TLS handshakes. Those
// are logged at level debug, so that clients cannot fill the log.
type serverLog struct {
	logger    *slog.Logger
	webConfig string    // the name of the file
	checkedAt time.Time // needs no mutex, because a log.Logger writes one message at a time
}

// Write implements [io.Writer]. The server calls it once per message.
func (l *serverLog) Write(message []byte) (int, error) {
	l.checkWebConfig()

	text := strings.TrimSpace(string(message))
	level := slog.LevelDebug
	for _, own := range []string{"http: Accept error", "http: panic serving", "http2: panic serving"} {
		if strings.HasPrefix(text, own) {
			level = slog.LevelError
		}
	}
	l.logger.Log(context.Background(), level, "HTTP server", slog.String("error", text))
	return len(message), nil
}

// checkWebConfig logs an error if the server's own files are invalid, at most once a minute. Each handshake reads them
// again, so they can be why one fails. The message cannot tell that, because a client controls a part of it.
func (l *serverLog) checkWebConfig() {
	if time.Since(l.checkedAt) < time.Minute {
		return
	}
	l.checkedAt = time.Now()

	if err := toolkit.Validate(l.webConfig); err != nil {
		l.logger.ErrorContext(context.Background(), "the web configuration is invalid",
			slog.String("file", l.webConfig), slog.Any("error", err))
	}
}
