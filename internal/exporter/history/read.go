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

var errTooManyTerms = fmt.Errorf("the file has more than %d terms", maxFileTerms)

// content is the last state of each term in a file.
type content map[recordID]*record

// add adds a state of a term, unless a later one is known.
func (c content) add(e *Entry) error {
	r := newRecord(e)
	known := c[r.recordID]
	switch {
	case known == nil && len(c) >= maxFileTerms:
		return errTooManyTerms
	case known == nil || !r.isOpen() || !known.outdates(r):
		c[r.recordID] = r
	}
	return nil
}

// sorted returns the terms, oldest first.
func (c content) sorted() []*record { return slices.SortedFunc(maps.Values(c), byID) }

// readFile returns the terms of a file. If the file is damaged, it returns an error and the terms that it can read.
func readFile(path string) (content, error) {
	terms := make(content)
	return terms, scanFile(path, terms.add)
}

// HeldLocks is a set of locks of which a history has a term. Goroutines may share it.
type HeldLocks struct{ locks map[lockID]bool }

// ReadHeldLocks returns the locks of a file, and keeps none of its terms. If the file is damaged, it returns an error
// and the locks that it can read.
func ReadHeldLocks(path string) (HeldLocks, error) {
	held := HeldLocks{make(map[lockID]bool)}
	return held, scanFile(path, func(e *Entry) error {
		held.locks[lockID{e.Target, e.Datname, e.Lock}] = true
		if len(held.locks) > maxFileTerms {
			return errTooManyTerms
		}
		return nil
	})
}

// WasHeld is [Store.WasHeld].
func (h HeldLocks) WasHeld(target, datname, lock string) bool {
	return h.locks[lockID{target, datname, lock}]
}

// scanFile calls add for each state of a term in a file that any release wrote. It stops if add returns an error.
func scanFile(path string, add func(*Entry) error) error {
	switch info, err := os.Stat(path); { // opening a named pipe would block
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return errors.New("not a regular file")
	case info.Size() > maxFileSize:
		return errors.New("the file is larger than 1 GiB")
	}

	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // nothing was written

	if isBolt(f) {
		return readBolt(f, add)
	}
	return readLines(f, add)
}

// readLines adds the term of each line. It skips damaged lines, and then returns an error. If the first line is
// damaged, it stops. Empty lines, Windows line ends and a byte order mark are no damage.
func readLines(r io.Reader, add func(*Entry) error) (damage error) {
	reader := bufio.NewReaderSize(r, maxLine)
	hasTerms := false

	for n := 1; ; n++ {
		text, err := reader.ReadSlice('\n')
		isLast := errors.Is(err, io.EOF)
		if err != nil && !isLast && !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}

		switch e, err := parseLine(text); {
		case err == nil:
			if err := add(e); err != nil {
				return err
			}
			hasTerms = true
		case len(trim(text)) == 0, isLast && isTruncated(text):
		case damage == nil:
			damage = fmt.Errorf("line %d is not a term of leader-exporter", n)
		}

		if isLast || damage != nil && !hasTerms {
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
