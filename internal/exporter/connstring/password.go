package connstring

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/input"
)

// applyPassword reads the password file and checks the command. It warns if the password may not be the intended one.
func (s Source) applyPassword(p *parsed) error {
	const overrides = "%s overrides another password, from the connection string or from libpq's variables and files"
	other := p.config.Password

	switch {
	case s.PasswordCommand.Args != nil && s.PasswordFile.Path != "":
		return fmt.Errorf("%s: set a password file or a command, not both", s.PasswordCommand.Origin)
	case s.PasswordCommand.Args != nil:
		if _, err := exec.LookPath(s.PasswordCommand.Args[0]); err != nil && s.PasswordCommand.Origin == commandVariable {
			return fmt.Errorf("%s needs sh, which is missing, as in the container image: "+
				"set password_command in a configuration file instead", commandVariable)
		} else if err != nil {
			return fmt.Errorf("%s: %w", s.PasswordCommand.Origin, withoutName(err))
		}
		if other != "" {
			p.warn(overrides, s.PasswordCommand.Origin)
		}
		return nil
	case s.PasswordFile.Path != "":
		content, err := s.PasswordFile.read()
		if err != nil {
			return err
		}

		// Other white space can be a part of the password.
		p.config.Password = strings.TrimSuffix(strings.TrimSuffix(content, "\n"), "\r")
		if p.config.Password == "" {
			p.lackPassword(fmt.Sprintf("%s: %s is empty", s.PasswordFile.Origin, s.PasswordFile.Path))
		}
		if other != "" && other != p.config.Password {
			p.warn(overrides, s.PasswordFile.Origin)
		}
	case other == "":
		p.explainPassfile()
	}

	if input.Clean(p.config.Password) != p.config.Password {
		p.warn("the quotes or the white space around the password count as a part of it")
	}

	return nil
}

// withoutName removes the program's name from an error of [exec.LookPath], because that name may be a secret.
func withoutName(err error) error {
	if missing, ok := errors.AsType[*fs.PathError](err); ok {
		return missing.Err
	}
	return errors.Unwrap(err)
}

// explainPassfile says why pgx has found no password in a file such as .pgpass, if the user expects one there.
func (p *parsed) explainPassfile() {
	file := driverFile(p.written, "passfile")

	// Most sockets need no password, so they get no warning.
	switch isLocal := isSocket(attempts(p.config)[0]); {
	case isLocal && hasLineFor(p.config.Host, file.Path):
		p.explainRefusal(cmp.Or(file.Path, "~/.pgpass") + " names the socket's folder as a host: " +
			"the exporter needs a second line with localhost")
	case file.Path == "":
	case isLocal:
		p.explainRefusal(whyNoPassword(file))
	default:
		p.lackPassword(whyNoPassword(file))
	}
}

// hasLineFor reports whether a file such as .pgpass has a line for the host. An empty path means the default file.
func hasLineFor(host, path string) bool {
	if home, err := os.UserHomeDir(); err == nil && path == "" {
		path = filepath.Join(home, ".pgpass")
	}
	if !input.CanReread(path) { // a pipe would block
		return false
	}

	text, err := input.ReadFile(path, input.MaxFile)
	return err == nil && strings.Contains("\n"+text, "\n"+host+":")
}

// whyNoPassword says why pgx has found no password in a file such as .pgpass.
func whyNoPassword(file File) string {
	_, err := os.Stat(file.Path)
	if input.CanReread(file.Path) { // a pipe would block
		_, err = input.ReadFile(file.Path, input.MaxFile)
	}
	if err != nil {
		return file.describe(err).Error()
	}
	return fmt.Sprintf("%s: %s has no password for this host, port, database and user", file.Origin, file.Path)
}

// lackPassword warns, and adds the reason to a refused login: the file can change long after the last warning.
func (p *parsed) lackPassword(reason string) {
	p.warn("%s", reason)
	p.explainRefusal(reason)
}

// explainRefusal adds a reason to the error of a login that lacks its password.
func (p *parsed) explainRefusal(reason string) {
	onError := p.config.OnPgError
	p.config.OnPgError = func(conn *pgconn.PgConn, err *pgconn.PgError) bool {
		if refusesPassword(err) {
			err.Message += " (" + reason + ")"
		}
		return onError(conn, err)
	}
}

// refusesPassword reports whether a login has failed for a wrong or an empty password.
func refusesPassword(err *pgconn.PgError) bool {
	if err.Code == "08P01" { // PgBouncer has no code of its own for that, but it never translates its messages
		return strings.Contains(err.Message, "authentication failed") || strings.Contains(err.Message, "empty password")
	}
	return err.Code == "28P01"
}
