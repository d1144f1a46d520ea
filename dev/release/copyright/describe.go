package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/google/licensecheck"
)

// The names of files with licences and notices, such as LICENSE-MIT or notice.txt, but not notice.go.
var (
	licenceFile = regexp.MustCompile(`^(LICEN[SC]E|COPYING|(?i:licen[sc]e(\.md|\.txt)?$))`)
	noticeFile  = regexp.MustCompile(`^(NOTICE|(?i:notice(\.md|\.txt)?$))`)
)

var copyrightLine = regexp.MustCompile(`(?im)^\W*(copyright (?:\(c\)|©|\d).*)$`)

// describe writes the paragraph of a part: its copyright, its licences and its notice.
func describe(out *bytes.Buffer, path, folder string) error {
	licences, err := read(folder, licenceFile)
	if err != nil {
		return err
	}
	notices, err := read(folder, noticeFile)
	if err != nil {
		return err
	}
	var names, texts, holders []string
	for _, licence := range licences {
		found := licensecheck.Scan([]byte(licence)).Match
		for _, match := range found {
			names = append(names, match.ID)
		}
		if len(found) != 1 || found[0].ID != "Apache-2.0" { // the header has that one
			texts = append(texts, licence)
		}
	}
	if len(names) == 0 {
		return errors.New("no known licence")
	}
	for _, match := range copyrightLine.FindAllStringSubmatch(strings.Join(append(licences, notices...), "\n"), -1) {
		holders = append(holders, strings.TrimSpace(match[1]))
	}
	if len(holders) == 0 {
		holders = []string{"The authors of " + path}
	}
	fmt.Fprintf(out, "\nFiles: %s/*\nCopyright: %s\n", path, strings.Join(slices.Compact(holders), "\n "))
	if len(notices) > 0 {
		fmt.Fprintf(out, "Comment:\n%s", indent(notices))
	}
	fmt.Fprintf(out, "License: %s\n%s", strings.Join(slices.Compact(names), " and "), indent(texts))
	return nil
}

// read returns the contents of all files in the folder whose names match.
func read(folder string, names *regexp.Regexp) (contents []string, err error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}

	for _, entry := range entries {
		if entry.IsDir() || !names.MatchString(entry.Name()) {
			continue
		}
		content, err := os.ReadFile(filepath.Join(folder, entry.Name()))
		if err != nil {
			return nil, err
		}
		contents = append(contents, string(bytes.TrimSpace(content)))
	}
	return contents, nil
}

// indent formats texts as the continuation of a field. A dot stands for an empty line.
func indent(texts []string) string {
	var out strings.Builder
	for line := range strings.Lines(strings.Join(texts, "\n\n")) {
		if line = strings.TrimRight(line, " \t\r\n"); line == "" {
			line = "."
		}
		out.WriteString(" " + line + "\n")
	}
	return out.String()
}
