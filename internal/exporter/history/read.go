package history

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
)

// Limits of a file, far above what an exporter writes.
const (
	maxFileSize  = 1 << 30
	maxFileTerms = 10 * maxTerms
)

// content is the last state of each term in a file.
type content map[ID]*Entry

// add adds a state of a term, unless a later one is known.
func (c content) add(e *Entry) error {
	known := c[e.ID()]
	switch {
	case known == nil && len(c) >= maxFileTerms:
		return fmt.Errorf("the file has more than %d terms", maxFileTerms)
	case known == nil || !e.End.IsZero() || !known.outdates(e):
		c[e.ID()] = e
	}
	return nil
}

// sorted returns the terms, oldest first.
func (c content) sorted() []*Entry { return slices.SortedFunc(maps.Values(c), byID) }

// readFile returns the terms of a file that any release wrote. If the file is damaged, it returns an error and the
// terms that it can read.
func readFile(path string) (content, error) {
	switch info, err := os.Stat(path); { // opening a named pipe would block
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errors.New("not a regular file")
	case info.Size() > maxFileSize:
		return nil, errors.New("the file is larger than 1 GiB")
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // nothing was written
	terms := make(content)
	if isBolt(f) {
		return terms, terms.readBolt(f)
	}
	return terms, terms.readLines(f)
}

// readLines adds the term of each line. It skips damaged lines, and then returns an error. If the first line is
// damaged, it stops.
func (c content) readLines(r io.Reader) (damage error) {
	reader := bufio.NewReaderSize(r, maxLine)
	for n := 1; ; n++ {
		text, err := reader.ReadSlice('\n')
		isLast := errors.Is(err, io.EOF)
		if err != nil && !isLast && !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
		switch e, err := parseLine(text); {
		case err == nil:
			if err := c.add(e); err != nil {
				return err
			}
		case len(trim(text)) == 0, isLast && isTruncated(text):
		case damage == nil:
			damage = fmt.Errorf("line %d is not a term of leader-exporter", n)
		}
		if isLast || damage != nil && len(c) == 0 {
			return damage
		}
	}
}

// trim removes what editors add to a line.
func trim(text []byte) []byte { return bytes.TrimSpace(bytes.TrimPrefix(text, []byte("\uFEFF"))) }

// isTruncated reports whether text is the beginning of a line. The last line can be incomplete if the exporter was
// killed.
func isTruncated(text []byte) bool {
	start := []byte(`{"target":"`)
	return bytes.HasPrefix(text, start) || bytes.HasPrefix(start, text)
}
