package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// maintainersPage has the tables that the users' page lacks, and the dates of all. Its path is relative to that page.
const maintainersPage = "maintainers/benchmarks.md"

var errNoMarkers = errors.New("does not contain the lines")

// updatePages replaces the table of a part on the page that has it, and records the date and the machine.
func updatePages(usersPage, name, section string) error {
	other := filepath.Join(filepath.Dir(usersPage), maintainersPage)

	err := replaceSection(usersPage, name, section)
	if errors.Is(err, errNoMarkers) {
		err = replaceSection(other, name, section)
	}
	if err != nil {
		return err
	}

	return replaceRow(other, name, dateAndCPUs())
}

// replaceSection replaces the text between the two markers with this name in the file.
func replaceSection(file, name, section string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	start, end := "<!-- begin "+name+": written by make bench -->", "<!-- end "+name+" -->"
	before, rest, ok := strings.Cut(string(text), start)
	_, after, ended := strings.Cut(rest, end)
	if !ok || !ended {
		return fmt.Errorf("%s %w %q and %q", file, errNoMarkers, start, end)
	}
	return os.WriteFile(file, []byte(before+start+"\n"+section+end+after), 0o644)
}

// replaceRow replaces the other cells of the table row that begins with this name.
func replaceRow(file, name, cells string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}

	start := "\n| `" + name + "` | "
	before, rest, ok := strings.Cut(string(text), start)
	if !ok {
		return fmt.Errorf("%s has no row for `%s`", file, name)
	}
	_, after, _ := strings.Cut(rest, "\n")

	return os.WriteFile(file, []byte(before+start+cells+" |\n"+after), 0o644)
}
