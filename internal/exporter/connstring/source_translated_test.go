package connstring_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
	"github.com/plexsphere/leader-exporter/internal/safesql"
	"github.com/plexsphere/leader-exporter/internal/testing/userinput"
)

// connectToScript connects to a server that sends the next answer after each message of the client, and then hangs up.
func connectToScript(t *testing.T, settings *pgx.ConnConfig, answers ...[]pgproto3.BackendMessage,
) (*pgconn.PgConn, error) {
	t.Helper()
	client, server := net.Pipe()
	done := make(chan struct{})
	t.Cleanup(func() {
		_ = client.Close()
		<-done
	})

	go func() {
		defer close(done)
		defer server.Close()

		backend := pgproto3.NewBackend(server, server)
		for _, answer := range answers {
			_, _ = server.Read(make([]byte, 4096))
			for _, message := range answer {
				backend.Send(message)
			}
			_ = backend.Flush()
		}
	}()

	settings.DialFunc = func(context.Context, string, string) (net.Conn, error) { return client, nil }

	return pgconn.ConnectConfig(t.Context(), &settings.Config)
}

func TestErrorOfTheServerIsKeptInAnyLanguage(t *testing.T) {
	ready := &pgproto3.ReadyForQuery{TxStatus: 'I'}
	login := []pgproto3.BackendMessage{&pgproto3.AuthenticationOk{}, ready}

	for severity, meaning := range map[string]string{"FATAL": "FATAL", "ВАЖНО": "FATAL", "ОШИБКА": "ERROR"} {
		answer := []pgproto3.BackendMessage{
			&pgproto3.ErrorResponse{Severity: severity, SeverityUnlocalized: meaning, Code: "53200"},
		}
		if meaning == "ERROR" {
			answer = append(answer, ready)
		}

		conn, err := connectToScript(t, connConfig(t, "host=/script"), login, answer)
		if err != nil {
			t.Fatal(err)
		}

		err = safesql.Ping(t.Context(), conn)
		got, ok := errors.AsType[*pgconn.PgError](err)
		if !ok || got.Code != "53200" || conn.IsClosed() != (meaning == "FATAL") {
			t.Errorf("%s: error %v, closed %v", severity, err, conn.IsClosed())
		}
	}
}

func TestTranslatedRefusalNamesTheEmptyPasswordFile(t *testing.T) {
	file := connstring.File{Origin: "password_file", Path: userinput.File(t, "")}

	for code, want := range map[string]bool{"28P01": true, "3D000": false} {
		settings, err := connstring.Source{DSN: "host=/script", PasswordFile: file}.ConnConfig()
		if err != nil {
			t.Fatal(err)
		}

		_, err = connectToScript(t, settings, []pgproto3.BackendMessage{
			&pgproto3.ErrorResponse{Severity: "ВАЖНО", SeverityUnlocalized: "FATAL", Code: code, Message: "нет"},
		})
		if err == nil || strings.Contains(err.Error(), file.Path+" is empty") != want {
			t.Errorf("SQLSTATE %s: error %v", code, err)
		}
	}
}
