package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/jackc/pgx/v5"
)

// The environment variables that select a database and a lock.
const (
	dsnVariable          = "LEADER_EXPORTER_DSN"
	dsnFileVariable      = "LEADER_EXPORTER_DSN_FILE"
	fallbackVariable     = "PLEXSPHERE_DSN"
	passwordFileVariable = "LEADER_EXPORTER_PASSWORD_FILE"
	commandVariable      = "LEADER_EXPORTER_PASSWORD_COMMAND"
	electionVariable     = "LEADER_EXPORTER_ELECTION"
	keyVariable          = "LEADER_EXPORTER_KEY"
	intervalVariable     = "LEADER_EXPORTER_CHECK_INTERVAL"
)

// Source says where a connection string comes from. Its files are read again for each connection.
type Source struct {
	Origin          string // name of the variable or key, for errors
	DSN             string // empty if it comes from DSNFile or from libpq's variables
	DSNFile         File
	PasswordFile    File
	PasswordCommand Command
}

// File is a file that a variable or key names. The zero File means that there is none.
type File struct {
	Origin string // name of the variable or key, for errors
	Path   string
}

// FromEnvironment returns the source that the environment selects. It also reads the source, to find mistakes early.
func FromEnvironment() (Source, error) {
	trimmed := func(variable string) string { return strings.TrimSpace(os.Getenv(variable)) }
	s := Source{PasswordFile: File{passwordFileVariable, trimmed(passwordFileVariable)}}
	if command := trimmed(commandVariable); command != "" {
		s.PasswordCommand = Command{commandVariable, []string{"sh", "-c", command}}
	}
	switch {
	case trimmed(dsnVariable) != "":
		s.Origin, s.DSN = dsnVariable, trimmed(dsnVariable)
	case trimmed(dsnFileVariable) != "":
		s.Origin, s.DSNFile = dsnFileVariable, File{dsnFileVariable, trimmed(dsnFileVariable)}
	case trimmed(fallbackVariable) != "":
		s.Origin, s.DSN = fallbackVariable, trimmed(fallbackVariable)
	case hasLibpqVariable():
		s.Origin = "the PG* variables"
	default:
		return Source{}, fmt.Errorf("no database given: "+
			"set %s, %s, %s, or libpq's PGHOST, PGDATABASE and PGUSER, or --config.file",
			dsnVariable, dsnFileVariable, fallbackVariable)
	}
	_, err := s.ConnConfig()
	return s, err
}

// ignoredVariables returns which of the variables that name a database, and of others, have no effect. used is what
// selects the database instead: the name of a variable, or the content of the file.
func ignoredVariables(used string, others ...string) (ignored []string) {
	for _, name := range append(others, dsnVariable, dsnFileVariable, fallbackVariable) {
		value := os.Getenv(name)
		if strings.TrimSpace(value) != "" && value != os.Getenv(used) && !strings.Contains(used, name) {
			ignored = append(ignored, name)
		}
	}
	return ignored
}

// hasLibpqVariable reports whether one of libpq's variables selects a database.
func hasLibpqVariable() bool {
	for _, name := range []string{"PGHOST", "PGPORT", "PGDATABASE", "PGUSER", "PGSERVICE"} {
		if os.Getenv(name) != "" {
			return true
		}
	}
	return false
}

// ConnConfig reads the connection string and the password. Its errors contain neither. It does not run the password
// command, see [Source.Connector].
func (s Source) ConnConfig() (*pgx.ConnConfig, error) {
	config, _, err := s.parse()
	return config, err
}

// IgnoredKeys returns the keys of the connection string that have no effect, but that the user may expect to have one.
func (s Source) IgnoredKeys() []string {
	_, ignored, _ := s.parse()
	return ignored
}

func (s Source) parse() (config *pgx.ConnConfig, ignored []string, err error) {
	dsn := s.DSN
	if s.DSNFile.Path != "" {
		if dsn, err = s.DSNFile.read(); err != nil {
			return nil, nil, err
		}
		if strings.TrimSpace(dsn) == "" {
			return nil, nil, fmt.Errorf("%s: the file is empty", s.Origin)
		}
	}
	config, ignored, err = parseDSN(strings.TrimSpace(dsn))
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", s.Origin, err)
	}
	if s.PasswordCommand.Args != nil {
		if s.PasswordFile.Path != "" {
			return nil, nil, fmt.Errorf("%s: set a password file or a command, not both", s.PasswordCommand.Origin)
		}
		if _, err := exec.LookPath(s.PasswordCommand.Args[0]); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", s.PasswordCommand.Origin, errors.Unwrap(err)) // its name may be a secret
		}
	}
	if s.PasswordFile.Path != "" {
		content, err := s.PasswordFile.read()
		if err != nil {
			return nil, nil, err
		}
		// Other white space can be a part of the password.
		config.Password = strings.TrimSuffix(strings.TrimSuffix(content, "\n"), "\r")
	}
	return config, ignored, nil
}

// withoutLineNumbers removes the line numbers from the origins. A target that only moved within the file is then equal
// to the old one, so a reload keeps its watcher.
func (s Source) withoutLineNumbers(path string) Source {
	s.Origin = path + ": dsn"
	if s.DSNFile.Path != "" {
		s.Origin = path + ": dsn_file"
		s.DSNFile.Origin = s.Origin
	}
	if s.PasswordFile.Path != "" {
		s.PasswordFile.Origin = path + ": password_file"
	}
	if s.PasswordCommand.Args != nil {
		s.PasswordCommand.Origin = path + ": password_command"
	}
	return s
}

// read returns the content of the file. Its error contains the name only if that is clearly a path. By mistake, it
// could be the secret itself.
func (f File) read() (string, error) {
	content, err := os.ReadFile(f.Path)
	if err == nil {
		return string(content), nil
	}
	var pathErr *fs.PathError
	if errors.As(err, &pathErr) && (!filepath.IsAbs(f.Path) || strings.ContainsAny(f.Path, "=@:")) {
		return "", fmt.Errorf("%s: cannot read the file (its name is hidden, because it may be a secret): %w", f.Origin,
			pathErr.Err)
	}
	return "", fmt.Errorf("%s: %w", f.Origin, err)
}
