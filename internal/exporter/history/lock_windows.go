package history

import (
	"errors"
	"os"
	"syscall"
)

// openLocked opens or creates a file, and locks it until it is closed. It returns errInUse if the file is locked.
func openLocked(path string) (*os.File, error) {
	name, err := syscall.UTF16PtrFromString(path)
	if err != nil {
		return nil, err
	}

	const shareNothing, sharingViolation = 0, syscall.Errno(32)
	file, err := syscall.CreateFile(name, syscall.GENERIC_WRITE, shareNothing, nil, syscall.OPEN_ALWAYS,
		syscall.FILE_ATTRIBUTE_NORMAL, 0)
	if errors.Is(err, sharingViolation) {
		return nil, errInUse
	}
	if err != nil {
		return nil, err
	}

	return os.NewFile(uintptr(file), path), nil
}

// lockItself fails, because Windows cannot replace an open file. That also protects the file of another exporter.
func lockItself(string) (*os.File, error) { return nil, errors.ErrUnsupported }
