package connstring

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/input"
)

// The environment variables that select a database.
const (
	dsnVariable          = "LEADER_EXPORTER_DSN"
	dsnFileVariable      = "LEADER_EXPORTER_DSN_FILE"
	fallbackVariable     = "PLEXSPHERE_DSN"
	passwordFileVariable = "LEADER_EXPORTER_PASSWORD_FILE"
	commandVariable      = "LEADER_EXPORTER_PASSWORD_COMMAND"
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
	s := Source{PasswordFile: File{passwordFileVariable, input.Variable(passwordFileVariable)}}
	if command := commandFromEnvironment(); command != "" {
		s.PasswordCommand = Command{commandVariable, []string{"sh", "-c", command}}
	}

	switch {
	case input.Variable(dsnVariable) != "":
		s.Origin = dsnVariable
		s.DSN = input.Variable(dsnVariable)
	case input.Variable(dsnFileVariable) != "":
		s.Origin = dsnFileVariable
		s.DSNFile = File{dsnFileVariable, input.Variable(dsnFileVariable)}
	case input.Variable(fallbackVariable) != "":
		s.Origin = fallbackVariable
		s.DSN = input.Variable(fallbackVariable)
	case hasLibpqVariable():
		s.Origin = "the PG* variables"
		s.DSN = libpqDSN()
	default:
		return Source{}, fmt.Errorf("no database given: "+
			"set %s, %s, %s, or libpq's PGHOST, PGDATABASE and PGUSER, or --config.file",
			dsnVariable, dsnFileVariable, fallbackVariable)
	}

	_, err := s.ConnConfig()
	return s, err
}

// PasswordVariables returns the names of the variables that select a password.
func PasswordVariables() []string { return []string{passwordFileVariable, commandVariable} }

// IgnoredVariables returns which of the variables that name a database, and of others, have no effect. A copy of a
// connection string that is used counts as used.
func IgnoredVariables(used []string, others ...string) (ignored []string) {
	for _, name := range append(others, dsnVariable, dsnFileVariable, fallbackVariable) {
		value := input.Variable(name)
		isSame := func(u string) bool { return u == name || !slices.Contains(others, name) && input.Variable(u) == value }
		if value != "" && !slices.ContainsFunc(used, isSame) {
			ignored = append(ignored, name)
		}
	}
	return ignored
}

// hasLibpqVariable reports whether one of libpq's variables selects a database.
func hasLibpqVariable() bool {
	for _, name := range []string{"PGHOST", "PGHOSTADDR", "PGPORT", "PGDATABASE", "PGUSER", "PGSERVICE"} {
		if input.Variable(name) != "" {
			return true
		}
	}
	return false
}

// ConnConfig reads the connection string and the password. Its errors contain neither. It does not run the password
// command, see [Source.Connector].
func (s Source) ConnConfig() (*pgx.ConnConfig, error) {
	p, err := s.parse()
	return p.config, err
}

// IgnoredKeys returns the keys of the connection string that have no effect, except for PostgreSQL's settings.
func (s Source) IgnoredKeys() []string {
	p, _ := s.parse()
	return p.ignored
}

// Warnings describes what else may not work as the user expects. It contains no secret.
func (s Source) Warnings() []string {
	p, _ := s.parse()
	if len(p.settings) > 0 {
		p.warn("ignoring settings of PostgreSQL: %s (if the exporter needs one, set it on its role with ALTER ROLE)",
			strings.Join(p.settings, ", "))
	}
	return p.warnings
}

// Directory returns the working directory if the source names a file that it finds only from there. Otherwise, it
// returns "".
func (s Source) Directory() string {
	paths := strings.Fields(strings.Join(s.PasswordCommand.Args, " ")) // one of them can be a line for sh
	paths = append(paths, s.DSNFile.Path, s.PasswordFile.Path)

	p, _ := s.parse()
	for _, key := range driverFileKeys() {
		paths = append(paths, driverFile(p.written, key).Path)
	}

	for _, path := range paths {
		if file, err := os.Stat(path); err == nil && !file.IsDir() && !filepath.IsAbs(path) {
			directory, _ := os.Getwd()
			return directory
		}
	}
	return ""
}

func (s Source) parse() (p parsed, err error) {
	dsn := s.DSN
	if s.DSNFile.Path != "" {
		dsn, err = s.DSNFile.read()
		if err != nil {
			return parsed{}, err
		}
		if cleanDSN(dsn) == "" {
			return parsed{}, fmt.Errorf("%s: the file is empty", s.Origin)
		}
	}

	if dsn != "" && cleanDSN(dsn) == "" {
		return parsed{}, fmt.Errorf("%s: the connection string is empty", s.Origin)
	}

	p, err = parseDSN(cleanDSN(dsn))
	if err != nil {
		return parsed{}, fmt.Errorf("%s: %w", s.Origin, err)
	}

	if err := s.applyPassword(&p); err != nil {
		return parsed{}, err
	}

	return p, nil
}

// WithoutLineNumbers removes the line numbers from the origins. A target that only moved within the file is then equal
// to the old one, so a reload keeps its watcher.
func (s Source) WithoutLineNumbers(path string) Source {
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

// read returns the text of the file.
func (f File) read() (string, error) {
	content, err := input.ReadFile(f.Path, input.MaxSecret)
	if err != nil {
		return "", f.describe(err)
	}
	return content, nil
}

// describe returns an error that contains the name of the file only if that is clearly a path. By mistake, it could be
// the secret itself.
func (f File) describe(err error) error {
	var pathErr *fs.PathError
	if errors.As(err, &pathErr) && (!filepath.IsAbs(f.Path) || strings.ContainsAny(f.Path, "=@:")) {
		return fmt.Errorf("%s: cannot read the file (its name is hidden, because it may be a secret): %w", f.Origin,
			pathErr.Err)
	}
	return fmt.Errorf("%s: %w", f.Origin, err)
}
