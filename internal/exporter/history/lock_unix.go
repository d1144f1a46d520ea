//go:build unix

package history

import (
	"errors"
	"os"
	"syscall"
)

// openLocked opens or creates a file, and locks it until it is closed. It returns errInUse if the file is locked.
func openLocked(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if isFixed(err) {
		if readable, readErr := os.Open(path); readErr == nil { // from a time when the folder was writable
			f = readable
			err = nil
		}
	}
	if err != nil {
		return nil, err
	}

	return lockOrClose(f, syscall.LOCK_EX)
}

// lockItself locks an existing history against other writers. It returns errInUse if the file is locked.
func lockItself(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err == nil {
		f, err = lockOrClose(f, syscall.LOCK_EX)
	}
	if err != nil {
		return nil, err
	}
	return lockOrClose(f, syscall.LOCK_SH) // reading a bbolt database needs a shared lock
}

func lockOrClose(f *os.File, mode int) (*os.File, error) {
	err := syscall.Flock(int(f.Fd()), mode|syscall.LOCK_NB)
	if err == nil {
		return f, nil
	}
	_ = f.Close()
	if errors.Is(err, syscall.EWOULDBLOCK) {
		err = errInUse
	}
	return nil, err
}
