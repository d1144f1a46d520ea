package history

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

// keepOriginal copies a bbolt database to a file next to it, and returns the path of the copy. It never overwrites an
// earlier copy. For any other file, it returns "".
func keepOriginal(path string) (string, error) {
	path = followLinks(path)
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }() // nothing was written

	if !isBolt(f) {
		return "", nil
	}

	return keepCopy(path+".bbolt", contentOf(path))
}

// keepDamaged copies the damaged lines of a history to a file next to it, and returns the path of the copy. It never
// overwrites an earlier copy. If the file no longer has such lines, it returns "".
func keepDamaged(path string) (string, error) {
	path = followLinks(path)
	scan := func(w io.Writer) error {
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer func() { _ = f.Close() }() // nothing was written

		return readLines(f, func(*Entry) error { return nil }, w)
	}

	switch err := scan(io.Discard); {
	case err == nil || errors.Is(err, fs.ErrNotExist):
		return "", nil
	case !IsSkipped(err):
		return "", err
	}

	return keepCopy(path+".damaged", func(w io.Writer) error {
		if err := scan(w); !IsSkipped(err) {
			return err
		}
		return nil
	})
}

// keepCopy creates a file, and returns its path. If base is taken by another content, it adds a number to that name.
func keepCopy(base string, write func(io.Writer) error) (string, error) {
	name := base
	for n := 2; ; n++ {
		if _, err := os.Lstat(name); err != nil {
			return name, replaceFile(name, write)
		}

		if sum := checksum(contentOf(name)); sum != nil && bytes.Equal(sum, checksum(write)) {
			return name, nil // of an attempt that did not finish
		}
		name = fmt.Sprintf("%s.%d", base, n)
	}
}

// contentOf returns a function that writes the content of a file.
func contentOf(path string) func(io.Writer) error {
	return func(w io.Writer) error {
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer func() { _ = f.Close() }() // nothing was written

		_, err = f.WriteTo(w)
		return err
	}
}

// checksum returns the hash of what a function writes, or nil if it fails.
func checksum(write func(io.Writer) error) []byte {
	hash := sha256.New()
	if err := write(hash); err != nil {
		return nil
	}
	return hash.Sum(nil)
}
