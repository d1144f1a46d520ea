package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/plexsphere/leader-exporter/internal/input"
)

// These limits end a file of arguments that names itself.
const (
	maxArgumentFiles = 100
	maxArguments     = 10_000
)

// translate returns today's arguments for a command line of the first release, which kingpin parsed. It leaves the
// values of flags alone.
//
// Deprecated: Only those command lines need it. Declare new flags with cobra.
func translate(root *cobra.Command, args []string) ([]string, error) {
	done := []string{} // for nil, cobra would read os.Args
	for files := 0; len(args) > 0; {
		arg := args[0]
		args = args[1:]
		flag, negated := findFlag(root, arg, "--"), findFlag(root, arg, "--no-")
		switch {
		case arg == "--", strings.HasPrefix(arg, cobra.ShellCompRequestCmd):
			return slices.Concat(done, []string{arg}, args), nil
		case flag != nil && flag.NoOptDefVal == "" && len(args) > 0:
			done, args = append(done, arg, args[0]), args[1:]
		case negated != nil && negated.Value.Type() == "bool":
			done = append(done, "--"+negated.Name+"=false")
		case strings.HasPrefix(arg, "@"):
			lines, err := readArguments(arg[1:])
			if errors.Is(err, fs.ErrNotExist) && takesName(root, done) {
				done = append(done, arg)
				continue
			}
			if err != nil {
				return nil, err
			}
			if files, args = files+1, append(lines, args...); files > maxArgumentFiles || len(args) > maxArguments {
				return nil, fmt.Errorf("%s: exceeds the limit of %d files or %d arguments", arg, maxArgumentFiles, maxArguments)
			}
		case arg == "--version":
			return []string{arg}, nil
		case arg == "--help-man" && slices.ContainsFunc(root.Commands(), isManual):
			return []string{"manual"}, nil
		case arg == "--help-long", arg == "--help-man":
			done = append(done, "--help")
		case arg == "--completion-script-bash", arg == "--completion-script-zsh":
			return []string{"completion", strings.TrimPrefix(arg, "--completion-script-")}, nil
		case arg == "--completion-bash":
			return completeWords(root, append(done, args...)), nil
		default:
			done = append(done, arg)
		}
	}
	return done, nil
}

// takesName reports whether the arguments select a command that takes a name, which may begin with @.
func takesName(root *cobra.Command, args []string) bool {
	cmd, _, err := root.Find(args)
	return err == nil && strings.HasSuffix(cmd.Use, " NAME")
}

func isManual(cmd *cobra.Command) bool { return cmd.Name() == "manual" }

// findFlag returns the flag of any command whose name follows the prefix, or nil.
func findFlag(root *cobra.Command, arg, prefix string) *pflag.Flag {
	if name, found := strings.CutPrefix(arg, prefix); found {
		for _, cmd := range append([]*cobra.Command{root}, root.Commands()...) {
			if flag := cmd.Flag(name); flag != nil {
				return flag
			}
		}
	}
	return nil
}

// readArguments returns the lines of a file, without empty ones and comments.
func readArguments(path string) (args []string, err error) {
	text, err := input.ReadFile(path, input.MaxFile)
	for line := range strings.Lines(text) {
		if line = input.Clean(line); line != "" && line[0] != '#' && len(args) <= maxArguments {
			args = append(args, line)
		}
	}
	return args, err
}

// completeWords returns the arguments that answer an installed completion script, which expects nothing but words.
func completeWords(root *cobra.Command, typed []string) []string {
	root.SetOut(withoutDirective{root.OutOrStdout()})
	root.SetErr(io.Discard)
	if len(typed) == 0 {
		typed = []string{""}
	}
	return append([]string{cobra.ShellCompNoDescRequestCmd}, typed...)
}

// withoutDirective drops the last line of cobra's completions, such as ":4".
type withoutDirective struct{ io.Writer }

// Write implements [io.Writer]. Cobra calls it once per line.
func (w withoutDirective) Write(line []byte) (int, error) {
	if bytes.HasPrefix(line, []byte(":")) {
		return len(line), nil
	}
	return w.Writer.Write(line)
}
