package connstring

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5"
)

// commandError is the failure of a command that has written to its standard error. That text can contain a secret, as
// the trace of a shell script does.
type commandError struct {
	cause  error
	stderr string
}

func (e *commandError) Error() string { return e.cause.Error() + ": " + e.stderr }

func (e *commandError) Unwrap() error { return e.cause }

// PublicConnector is like [Source.Connector], but anybody may see its errors. It logs the standard error of a failed
// command instead: at the first failure, and then at most once a minute if the text has changed.
func (s Source) PublicConnector(ctx context.Context, logger *slog.Logger) func() (*pgx.ConnConfig, error) {
	connector := s.Connector(ctx)
	var logged string
	var loggedAt time.Time

	return func() (*pgx.ConnConfig, error) {
		config, err := connector()
		failure, hasStderr := errors.AsType[*commandError](err)
		if !hasStderr {
			logged = ""
			return config, err
		}

		if logged == "" || logged != failure.stderr && time.Since(loggedAt) >= time.Minute {
			logger.WarnContext(ctx, "the password command has failed", slog.Any("error", failure))
			logged = failure.stderr
			loggedAt = time.Now()
		}
		return nil, fmt.Errorf("%w (the exporter's log has the command's own message)", failure.cause)
	}
}
