package history

import (
	"errors"
	"io"
	"io/fs"
	"os"
)

// fileLock keeps other exporters from writing to a history.
type fileLock struct {
	beside *os.File // the .lock file; nil if the folder does not allow one
	// itself is the history until it is replaced. Exporters that use bbolt, or that have no .lock file, lock only this.
	itself *os.File
}

func (l *fileLock) isHeld() bool { return l.beside != nil || l.itself != nil }

// take locks the history. It returns errInUse if another exporter has locked it.
func (l *fileLock) take(path string) error {
	var err, ownErr error
	l.beside, err = openLocked(path + ".lock")
	if err != nil {
		if _, statErr := os.Lstat(path + ".lock"); !isFixed(err) || !errors.Is(statErr, fs.ErrNotExist) {
			return err
		}
	}

	l.itself, ownErr = lockItself(path)
	if errors.Is(ownErr, errInUse) {
		l.release()
		return ownErr
	}

	if l.isHeld() {
		return nil
	}
	return err
}

// replace replaces the history, which stays locked.
func (l *fileLock) replace(path string, write func(io.Writer) error) (err error) {
	if l.beside == nil {
		l.beside, err = openLocked(path + ".lock")
		if err != nil {
			return err
		}
	}

	err = replaceFile(path, write)
	if err == nil {
		_ = l.itself.Close() // frees the space of the previous file
		l.itself = nil
	}

	return err
}

func (l *fileLock) release() {
	// Nothing was written.
	_ = l.itself.Close()
	_ = l.beside.Close()
	*l = fileLock{}
}
