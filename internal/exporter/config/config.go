package config

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
	"github.com/plexsphere/leader-exporter/internal/input"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// The names that apply without a file. DefaultLock also applies to targets that list no locks.
const (
	DefaultTarget = "default"
	DefaultLock   = "background-leader"
)

// The environment variables that select a lock.
const (
	electionVariable = "LEADER_EXPORTER_ELECTION"
	keyVariable      = "LEADER_EXPORTER_KEY"
	intervalVariable = "LEADER_EXPORTER_CHECK_INTERVAL"
)

// Config is the exporter's configuration. Durations that it does not set are zero.
type Config struct {
	CheckInterval time.Duration // check interval of the replicas, unless a lock has its own
	PollInterval  time.Duration
	PollTimeout   time.Duration
	Targets       []Target

	Origin           string   // what selects the databases: the file, or the name of an environment variable
	IgnoredVariables []string // environment variables that have no effect because of Origin
	Warnings         []string // about values that may not mean what the user expects
}

// Target is a PostgreSQL server, and the locks to watch on it.
type Target struct {
	Name   string
	Labels map[string]string // labels for all metrics of the target
	Source connstring.Source
	Locks  []lockwatch.Lock
	Jobs   Jobs
}

// Load reads the file. If path is empty, it reads the environment instead. The error has one line for each mistake,
// which starts with the file and the line number.
func Load(path string) (Config, error) {
	if path == "" {
		source, err := connstring.FromEnvironment()
		if err != nil {
			return Config{}, err
		}

		lock, err := lockFromEnvironment()
		if err != nil {
			return Config{}, err
		}

		return Config{
			Targets: []Target{{Name: DefaultTarget, Source: source, Locks: []lockwatch.Lock{lock}}},
			Origin:  source.Origin, IgnoredVariables: connstring.IgnoredVariables([]string{source.Origin}),
			Warnings: keyWarnings(keyVariable, input.Variable(keyVariable)),
		}, nil
	}

	content, err := input.ReadFile(path, input.MaxFile)
	if err != nil {
		return Config{}, fmt.Errorf("--config.file: %w", err)
	}

	c, err := parse(path, content)
	c.Origin = path
	return c, err
}

// defaultLock returns the lock of the default election.
func defaultLock() lockwatch.Lock {
	return lockwatch.Lock{Name: DefaultLock, Key: lockkey.BackgroundLeader()}
}

// lockFromEnvironment returns the lock that the environment selects. As in the elector, a key can override that of the
// election.
func lockFromEnvironment() (lockwatch.Lock, error) {
	lock, err := lockOf(input.Variable(electionVariable))
	if err != nil {
		return lock, fmt.Errorf("%s: %w (to watch several elections, list them in a file, see --config.file)",
			electionVariable, err)
	}

	if text := input.Variable(keyVariable); text != "" {
		lock.Key, err = lockkey.Parse(text)
		if err != nil {
			return lock, fmt.Errorf("%s: %w", keyVariable, err)
		}
	}

	lock.CheckInterval, err = checkIntervalFromEnvironment()
	return lock, err
}

// lockOf returns the lock of the election with this name. The default election has none.
func lockOf(election string) (lockwatch.Lock, error) {
	if election == "" {
		return defaultLock(), nil
	}
	key, err := lockkey.Named(election)
	return lockwatch.Lock{Name: DefaultLock + "/" + election, Key: key}, err
}

// parse reads the content of the file.
func parse(path, content string) (Config, error) {
	d := &decoder{path: path}
	var c Config

	documents, err := parseYAML(content)
	switch {
	case err != nil:
		return c, fmt.Errorf("%s: %w", path, err)
	case len(documents) == 0:
		d.problem(&yaml.Node{Line: 1}, "the file is empty")
		return c, d.err()
	case len(documents) > 1:
		d.problem(documents[1], "want one YAML document, but a second one starts here")
		return c, d.err()
	}

	root := documents[0].Content[0]
	d.mapping(root, "", map[string]func(*yaml.Node, string){
		"check_interval": func(n *yaml.Node, at string) { c.CheckInterval = d.duration(n, at) },
		"poll_interval":  func(n *yaml.Node, at string) { c.PollInterval = d.duration(n, at) },
		"poll_timeout":   func(n *yaml.Node, at string) { c.PollTimeout = d.duration(n, at) },
		"targets": func(n *yaml.Node, at string) {
			names := make(map[string]bool)
			d.sequence(n, at, func(n *yaml.Node, at string) { c.Targets = append(c.Targets, d.target(n, at, names)) })
		},
	})

	if len(c.Targets) == 0 && d.err() == nil {
		d.problem(root, "targets: want at least one")
	}

	c.Warnings = d.warnings
	c.IgnoredVariables = connstring.IgnoredVariables(d.used,
		append([]string{electionVariable, keyVariable, intervalVariable}, connstring.PasswordVariables()...)...)
	return c, d.err()
}

// target reads one target. names has the names of the targets before it.
func (d *decoder) target(n *yaml.Node, at string, names map[string]bool) Target {
	t := Target{Labels: make(map[string]string)}
	sources := 0
	before := len(d.problems)

	d.mapping(n, at, map[string]func(*yaml.Node, string){
		"name": func(n *yaml.Node, at string) { t.Name = d.uniqueName(n, at, names, "target") },
		"dsn": func(n *yaml.Node, at string) {
			sources++
			t.Source.Origin = d.location(n, at)
			t.Source.DSN = d.nonEmpty(n, at, d.secretSetting)
		},
		"dsn_file": func(n *yaml.Node, at string) {
			sources++
			t.Source.Origin = d.location(n, at)
			t.Source.DSNFile = d.file(n, at)
		},
		"password_file": func(n *yaml.Node, at string) { t.Source.PasswordFile = d.file(n, at) },
		"password_command": func(n *yaml.Node, at string) {
			t.Source.PasswordCommand = connstring.Command{Origin: d.location(n, at), Args: d.scalars(n, at)}
			if n.Kind == yaml.SequenceNode && len(n.Content) == 0 {
				d.problem(n, "%s: want the command and its arguments, such as [cat, /run/secrets/password]", at)
			}
		},
		"jobs":   func(n *yaml.Node, at string) { t.Jobs = d.jobs(n, at) },
		"labels": func(n *yaml.Node, at string) { d.labels(n, at, t.Labels) },
		"locks": func(n *yaml.Node, at string) {
			names := make(map[string]bool)
			d.sequence(n, at, func(n *yaml.Node, at string) { t.Locks = append(t.Locks, d.lock(n, at, names)) })
		},
	})

	if t.Name == "" {
		d.problem(n, "%s.name is missing", at)
	}

	switch sources {
	case 0:
		d.problem(n, "%s: dsn or dsn_file is missing", at)
	case 1:
		if len(d.problems) > before {
			break // an incomplete source would only cause further errors
		}
		if _, err := t.Source.ConnConfig(); err != nil {
			d.problems = append(d.problems, err.Error())
		}
		t.Source = t.Source.WithoutLineNumbers(d.path)
	default:
		d.problem(n, "%s: set dsn or dsn_file, not both", at)
	}

	isNamed := func(l lockwatch.Lock) bool { return strings.HasPrefix(l.Name, DefaultLock+"/") }
	if t.Labels["election"] != "" && slices.ContainsFunc(t.Locks, isNamed) {
		d.problem(n, "%s.labels.election: the named election of this target already uses this label", at)
	}

	if len(t.Locks) == 0 {
		t.Locks = []lockwatch.Lock{defaultLock()}
	}

	return t
}

// file reads the name of a file.
func (d *decoder) file(n *yaml.Node, at string) connstring.File {
	return connstring.File{Origin: d.location(n, at), Path: d.required(n, at)}
}

// labelName matches label names that all versions of Prometheus accept.
var labelName = regexp.MustCompile(`^[a-zA-Z_][a-zA-Z0-9_]*$`)

// reservedLabels returns the labels that a target cannot have. Never add one, or a working configuration would fail.
// If a metric gets another label, package metric renames that of the target.
func reservedLabels() []string {
	return []string{
		"target", "datname", "lock", "client_addr", "application_name", "usename", "reason", "le", "job", "instance",
	}
}

// labels reads the labels of a target.
func (d *decoder) labels(n *yaml.Node, at string, into map[string]string) {
	d.eachKey(n, at, func(key, value *yaml.Node, at string) {
		switch name := key.Value; {
		case !labelName.MatchString(name) || strings.HasPrefix(name, "__"):
			d.problem(key, "%s: invalid label name", at)
		case slices.Contains(reservedLabels(), name):
			d.problem(key, "%s: the exporter or Prometheus already uses this label", at)
		default:
			if isNull(value) { // true and false are usual values of a label
				d.warnIfNoString(value, at)
			}
			into[name] = d.text(value, at)
		}
	})
}

// lock reads one lock of a target: the one of an election, or one with a name and a key. As in the elector, a key can
// override that of the election. A key alone is that of the default election, as in the environment. names has the
// names of the locks before it.
func (d *decoder) lock(n *yaml.Node, at string, names map[string]bool) lockwatch.Lock {
	var l lockwatch.Lock
	var election *lockwatch.Lock
	hasName := false
	hasKey := false

	d.mapping(n, at, map[string]func(*yaml.Node, string){
		"name": func(n *yaml.Node, at string) {
			l.Name = d.uniqueName(n, at, names, "lock of the target")
			hasName = true
		},
		"key": func(n *yaml.Node, at string) {
			hasKey = true
			l.Key = d.lockKey(n, at)
		},
		"election": func(n *yaml.Node, at string) {
			lock, err := lockOf(d.setting(n, at))
			if err != nil {
				d.problem(n, "%s: %v", at, err)
			}
			d.unique(n, at, lock.Name, names, "lock of the target")
			election = &lock
		},
		"check_interval": func(n *yaml.Node, at string) {
			var err error
			l.CheckInterval, err = parseCheckInterval(d.setting(n, at))
			if err != nil {
				d.problem(n, "%s: %q: %v", at, n.Value, err)
			}
		},
		"databases":                  func(n *yaml.Node, at string) { l.Databases = d.settings(n, at) },
		"expected_application_names": func(n *yaml.Node, at string) { l.ExpectedApplicationNames = d.patterns(n, at) },
	})

	if election != nil {
		if l.Name != "" {
			d.problem(n, "%s: set election or name, not both", at)
		}
		l.Name = election.Name
		l.Key = cmp.Or(l.Key, election.Key)
		return l
	}

	switch {
	case l.Name == "" && !hasKey:
		d.problem(n, `%s: set election ("" is the default one), or key`, at)
	case !hasName && names[DefaultLock]:
		d.problem(n, "%s: a key alone means the default election, which the target already has: "+
			"add election with a name of your choice", at)
	case !hasName:
		l.Name = DefaultLock
		names[DefaultLock] = true
	case l.Name == "":
		d.problem(n, "%s.name is missing", at)
	case !hasKey:
		d.problem(n, "%s.key is missing", at)
	}

	return l
}

// patterns reads the patterns for application names, and warns of one that can never match.
func (d *decoder) patterns(n *yaml.Node, at string) []string {
	patterns := d.settings(n, at)
	for _, pattern := range patterns {
		if strings.ContainsFunc(pattern, func(r rune) bool { return r < ' ' || r > '~' }) {
			d.warnings = append(d.warnings, fmt.Sprintf("%s: %q never matches, because PostgreSQL keeps only printable "+
				"ASCII in an application_name: write * in place of each other character", d.location(n, at), pattern))
		}
	}
	return patterns
}

// lockKey reads the key of a lock, and warns if it may be a mistake.
func (d *decoder) lockKey(n *yaml.Node, at string) lockkey.Key {
	text := d.setting(n, at)
	key, err := lockkey.Parse(text)
	if err != nil {
		d.problem(n, "%s: %v", at, err)
	}

	d.warnings = append(d.warnings, keyWarnings(d.location(n, at), text)...)
	return key
}

// shortHexadecimal matches a pair whose first value looks like a hexadecimal number, but is four ASCII characters.
var shortHexadecimal = regexp.MustCompile(`^(0[xX])([[:xdigit:]]{2}/[-+]?\d+)$|^([-+]0[xX])([[:xdigit:]]/[-+]?\d+)$`)

// keyWarnings returns a warning if the key is not what it looks like. origin says where it is written.
func keyWarnings(origin, key string) []string {
	if !shortHexadecimal.MatchString(key) {
		return nil
	}
	return []string{fmt.Sprintf("%s: %s begins with four ASCII characters: for a hexadecimal number, write %s",
		origin, key, shortHexadecimal.ReplaceAllString(key, "${1}${3}00${2}${4}"))}
}
