package connstring

import (
	"errors"
	"io/fs"

	"github.com/plexsphere/leader-exporter/internal/input"
)

// checkDriverFiles checks the files that pgx reads for a connection string. It returns byte order marks separately,
// because pgx may not need the line that they spoil.
func checkDriverFiles(written []pair) (marked []error, err error) {
	for _, key := range driverFileKeys() {
		file := driverFile(written, key)
		if err := input.CheckFile(file.Path); errors.Is(err, input.ErrByteOrderMark) {
			marked = append(marked, file.describe(err))
		} else if err != nil {
			return nil, file.describe(err)
		}
	}
	return marked, nil
}

// unreadableDriverFile names the file of a key that pgx could not read. It returns nil if err is about something else.
func unreadableDriverFile(err error, written []pair) error {
	if unreadable, ok := errors.AsType[*fs.PathError](err); ok {
		for _, key := range driverFileKeys() {
			if file := driverFile(written, key); file.Path == unreadable.Path {
				return file.describe(unreadable)
			}
		}
	}
	return nil
}

func driverFileKeys() []string {
	return []string{"passfile", "servicefile", "sslcert", "sslkey", "sslrootcert"}
}

// driverFile returns the file that a key or its variable names.
func driverFile(written []pair, key string) File {
	found := lookUp(written, key)
	return File{found.key, found.value}
}
