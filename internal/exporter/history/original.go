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

	name := path + ".bbolt"
	for n := 2; ; n++ {
		if _, err := os.Lstat(name); err != nil {
			return name, replaceFile(name, func(w io.Writer) error {
				_, err := f.WriteTo(w)
				return err
			})
		}

		if sum := checksum(name); sum != nil && bytes.Equal(sum, checksum(path)) {
			return name, nil // of a conversion that did not finish
		}
		name = fmt.Sprintf("%s.bbolt.%d", path, n)
	}
}

// checksum returns the hash of a file, or nil if it cannot read the file.
func checksum(path string) []byte {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }() // nothing was written

	hash := sha256.New()
	if _, err := io.Copy(hash, f); err != nil {
		return nil
	}
	return hash.Sum(nil)
}
