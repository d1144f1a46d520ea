package lockwatch

import (
	"bytes"
	"errors"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

// The server ends the session instead of answering the poll.
func TestFatalErrorIsReportedInAnyLanguage(t *testing.T) {
	ready, err := (&pgproto3.ReadyForQuery{TxStatus: 'I'}).Encode(nil)
	if err != nil {
		t.Fatal(err)
	}

	login := bytes.SplitAfter(record(t, heldRow()), ready)[0]
	for _, severity := range []string{"FATAL", "ВАЖНО"} {
		fatal := &pgproto3.ErrorResponse{Severity: severity, SeverityUnlocalized: "FATAL", Code: "53200"}
		sent, err := fatal.Encode(bytes.Clone(login))
		if err != nil {
			t.Fatal(err)
		}

		s, err := pollRecording(t, sent)
		got, ok := errors.AsType[*pgconn.PgError](err)
		if !ok || got.Code != fatal.Code || s.Failures[reasonQuery] != 1 {
			t.Errorf("%s: error %v and failures %v, want the server's error", severity, err, s.Failures)
		}
	}
}

// An ordinary error leaves the session open, so that the watcher can try the optional functions on it.
func TestTranslatedErrorKeepsTheConnection(t *testing.T) {
	w := failing(t)
	w.cfg.ConnConfig = func() (*pgx.ConnConfig, error) { return pgx.ParseConfig("host=/recording") }
	config, err := w.connConfig(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	if !config.OnPgError(nil, &pgconn.PgError{Severity: "ОШИБКА", SeverityUnlocalized: "ERROR"}) {
		t.Error("the connection is closed")
	}
}
