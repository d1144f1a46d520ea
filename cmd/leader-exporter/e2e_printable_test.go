package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"unicode"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/exporter/web"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// hostileName contains characters that clear the screen, fake a line or a column, and hide or reverse text.
const hostileName = "Zoë中\x1b[2J\u009b2J\x7f\r\nforged\tx\u202e\u200b\u3164\U000e0041"

// harmless is the escaped form of hostileName.
const harmless = `Zoë中\u001b[2J\u009b2J\u007f\r\nforged\tx\u202e\u200b\u3164\udb40\udc41`

// requireHarmless requires that each line contains the text, and that no character can control a terminal.
func requireHarmless(t *testing.T, output string, lines int, text string) {
	t.Helper()
	obeyed := strings.ContainsFunc(output, func(r rune) bool { return r != '\n' && !unicode.IsGraphic(r) })
	if strings.Count(output, "\n") != lines || strings.Count(output, text) < lines || obeyed {
		t.Errorf("want %d lines, each with %s, and nothing that is not printable:\n%q", lines, text, output)
	}
}

// command runs leader-exporter with these arguments.
func command(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	code = run(t.Context(), args, &out, &errs)
	return code, out.String(), errs.String()
}

// hostileDatabase creates a role and a database with the name hostileName. It returns their connection strings.
func hostileDatabase(t *testing.T) (exporter, leader string) {
	t.Helper()
	server := pgtest.Database(t).Server
	name := pgx.Identifier{hostileName}.Sanitize()
	for _, sql := range []string{
		"CREATE ROLE unnamed LOGIN", renameSQL("pg_authid", "rolname", hostileName),
		"CREATE DATABASE unnamed", renameSQL("pg_database", "datname", hostileName),
	} {
		if err := server.Exec(t.Context(), "postgres", sql); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		for _, sql := range []string{"DROP DATABASE " + name + " WITH (FORCE)", "DROP ROLE " + name} {
			if err := server.Exec(context.Background(), "postgres", sql); err != nil {
				t.Error(err)
			}
		}
	})
	exporter = server.DSN(url.PathEscape(hostileName))
	leader = strings.Replace(exporter, "postgres@", url.User(hostileName).String()+"@", 1)
	return exporter, leader + "&application_name=" + url.QueryEscape(hostileName)
}

// renameSQL renames the object "unnamed" in its catalog, because CREATE refuses a line break since PostgreSQL 19.
func renameSQL(catalog, column, name string) string {
	return fmt.Sprintf("UPDATE %s SET %s = $name$%s$name$ WHERE %[2]s = 'unnamed'", catalog, column, name)
}

// JSON contains the original names, because it can escape all characters.
func TestNamesCannotControlTheTerminal(t *testing.T) {
	dsn, leaderDSN := hostileDatabase(t)
	t.Setenv("LEADER_EXPORTER_DSN", dsn)
	path := filepath.Join(t.TempDir(), "history")
	serving, stop := context.WithCancel(t.Context())
	e := startExporterUntil(t, serving, "--history.path="+path)
	hold(t, leaderDSN)

	_, table, _ := command(t, "check")
	_, row, _ := strings.Cut(table, "\n")
	requireHarmless(t, row, 1, harmless)
	_, text, _ := command(t, "check", "--output=json")
	var lock status.Lock
	err := json.Unmarshal([]byte(text), &lock)
	if err != nil || lock.Datname != hostileName || *lock.Holder.Usename != hostileName {
		t.Errorf("%v, or not the names:\n%s", err, text)
	}
	requireHarmless(t, text, strings.Count(text, "\n"), "")

	for _, format := range []string{"text", "json"} {
		watching, interrupt := context.WithCancel(t.Context())
		lines, done := &syncbuf.Buffer{}, make(chan int)
		go func() {
			done <- run(watching, []string{"watch", "--poll.interval=20ms", "--output=" + format}, lines, io.Discard)
		}()
		pgtest.Eventually(t, patience, "watch shows the leader", func() (bool, string) {
			return strings.Contains(lines.String(), "Zoë"), lines.String()
		})
		interrupt()
		<-done
		requireHarmless(t, lines.String(), 1, harmless)
	}

	requireTerm := func(flag string) {
		t.Helper()
		pgtest.Eventually(t, patience, "terms shows the leader with "+flag, func() (bool, string) {
			_, table, problem := command(t, "terms", flag)
			_, rows, _ := strings.Cut(table, "\n")
			if !strings.Contains(problem, "no leader for") {
				return false, problem
			}
			requireHarmless(t, rows+strings.TrimPrefix(problem, "\n"), 2, harmless)
			return true, ""
		})
	}
	requireTerm("--url=" + e.url)
	stop()
	requireTerm("--history.path=" + path) // the file is complete when the exporter has stopped
}

// An attacker can send such an error before the login. It must be harmless on the terminal and in the log.
func TestServerErrorsCannotControlTheTerminal(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			server := pgproto3.NewBackend(conn, conn)
			if _, err := server.ReceiveStartupMessage(); err == nil {
				server.Send(&pgproto3.ErrorResponse{Severity: "FATAL", Code: "28000", Message: hostileName + "\x9b2J"})
				_ = server.Flush()
			}
			_ = conn.Close()
		}
	}()
	t.Setenv("LEADER_EXPORTER_DSN", fmt.Sprintf("postgres://monitor@%s/postgres?sslmode=disable", listener.Addr()))
	_, _, problem := command(t, "check")
	// a poll's error has a space instead of each line break or tab
	requireHarmless(t, problem, 1, strings.NewReplacer(`\r\n`, " ", `\t`, " ").Replace(harmless)+`\x9b2J`)

	for _, format := range []string{"logfmt", "json"} {
		serving, stop := context.WithCancel(t.Context())
		log, done := &syncbuf.Buffer{}, make(chan int)
		go func() {
			args := []string{"serve", "--web.listen-address=127.0.0.1:0", "--log.format=" + format}
			done <- run(serving, args, io.Discard, log)
		}()
		pgtest.Eventually(t, patience, "the log has the error", func() (bool, string) {
			return strings.Contains(log.String(), "Zoë"), log.String()
		})
		stop()
		<-done
		requireHarmless(t, log.String(), strings.Count(log.String(), "\n"), "")
	}
}

// terms can connect to a malicious exporter.
func TestExporterErrorsCannotControlTheTerminal(t *testing.T) {
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, _, err := w.(http.Hijacker).Hijack() // the exporter also chooses the status line
		if err != nil {
			t.Error(err)
			return
		}
		defer conn.Close()
		body, _ := json.Marshal(web.Problem{Error: hostileName})
		fmt.Fprintf(conn, "HTTP/1.1 500 \x1b[2J\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
	}))
	defer exporter.Close()
	code, _, problem := command(t, "terms", "--url="+exporter.URL)
	if code != exitFailed {
		t.Errorf("exit code %d", code)
	}
	requireHarmless(t, problem, 1, `500 \u001b[2J: `+harmless)
}

// A malicious exporter cannot make terms read forever, or print more terms than requested.
func TestTermsReadsNoMoreThanItAskedFor(t *testing.T) {
	answers := map[string]string{
		"long": `{"terms":[],"more":"` + strings.Repeat("x", 1<<20) + `"}`,
		"many": `{"terms":[` + strings.Repeat(`{},`, 1000) + `{}]}`,
	}
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, answers[r.FormValue("target")])
	}))
	defer exporter.Close()
	if code, _, problem := command(t, "terms", "--limit=1", "--target=long", "--url="+exporter.URL); code != exitFailed {
		t.Errorf("the long answer: exit code %d, %s", code, problem)
	}
	_, table, _ := command(t, "terms", "--limit=1", "--target=many", "--url="+exporter.URL)
	if strings.Count(table, "\n") != 2 {
		t.Errorf("1001 terms, where one was asked for:\n%.300s", table)
	}
}
