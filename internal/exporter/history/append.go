package history

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"slices"
	"syscall"
)

var errCannotShrink = errors.New("the file is full; removing outdated lines needs a writable folder")

// isFixed reports whether an error means that the files of a folder cannot be created or replaced. A file that is
// mounted into a container is busy.
func isFixed(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) || errors.Is(err, syscall.EBUSY)
}

// isFull reports whether an error means that a volume lacks the room.
func isFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// appendMissing brings a file up to date without replacing it. It stops long before the file is too large to be read.
func appendMissing(path string, entries []*record) error {
	if info, err := os.Stat(path); err == nil && info.Size() > maxFileSize/2 {
		return errCannotShrink
	}

	saved, err := readFile(path)
	if err != nil && !IsSkipped(err) {
		return err
	}
	if len(saved) > maxFileTerms/2 {
		return errCannotShrink
	}

	if err := endLastLine(path); err != nil {
		return err
	}
	return writeFile(path, 0, lines(slices.DeleteFunc(entries, func(r *record) bool {
		known := saved[r.recordID]
		return known != nil && *known == *r
	})))
}

// endLastLine removes a last line that was not written to its end. Any other one gets its line break, even if it is
// damaged.
func endLastLine(path string) (err error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()

	info, err := f.Stat()
	if err != nil {
		return err
	}

	size := info.Size()
	last := make([]byte, min(size, maxLine))
	if _, err := f.ReadAt(last, size-int64(len(last))); err != nil {
		return err
	}

	last = last[bytes.LastIndexByte(last, '\n')+1:]
	if len(last) < maxLine && isTruncated(trim(last)) {
		return f.Truncate(size - int64(len(last)))
	}

	_, err = f.WriteAt([]byte("\n"), size)
	return err
}
