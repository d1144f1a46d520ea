// Package input reads the files and the environment variables of the user. It removes what editors and env files add
// to a value, and limits the size of files. Its errors never repeat the content.
package input

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"unicode/utf16"
)

// The limits for the size of files, in bytes.
const (
	MaxFile   = 8 << 20 // configuration and certificates
	MaxSecret = 1 << 20 // a password or a connection string
)

// The byte order marks with which Windows begins a text.
const (
	markUTF8    = "\xef\xbb\xbf"
	markUTF16LE = "\xff\xfe"
	markUTF16BE = "\xfe\xff"
)

// ErrByteOrderMark means that a library would misread the start of a file.
var ErrByteOrderMark = errors.New("the file starts with a byte order mark: save it as UTF-8 without BOM")

// ReadFile returns the [Text] of a file or a pipe. Each error is an [fs.PathError].
func ReadFile(path string, limit int64) (string, error) {
	content, err := read(path, limit)
	if err != nil {
		return "", err
	}
	text, err := Text(content)
	if err != nil {
		return "", readError(path, err)
	}
	return text, nil
}

// CheckFile checks a file that a library is about to read. It leaves pipes, which can be read only once, and missing
// files to the library. Each error is an [fs.PathError].
func CheckFile(path string) error {
	if !CanCheck(path) {
		return nil
	}
	content, err := read(path, MaxFile)
	if errors.Is(err, fs.ErrPermission) { // the library may not need the file
		return nil
	}
	for _, mark := range []string{markUTF8, markUTF16LE, markUTF16BE} {
		// Readers of certificates skip the lines before a block.
		if bytes.HasPrefix(content, []byte(mark)) && !bytes.Contains(content, []byte("\n-----BEGIN ")) {
			return readError(path, ErrByteOrderMark)
		}
	}
	return err
}

// CanCheck reports whether the path names an ordinary file, or a device. A library would read a device such as
// /dev/zero until the memory is full.
func CanCheck(path string) bool {
	info, err := os.Stat(path)
	return err == nil && (info.Mode().IsRegular() || info.Mode()&fs.ModeDevice != 0)
}

// CanReread reports whether the path names an ordinary file.
func CanReread(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func read(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	content, err := io.ReadAll(io.LimitReader(file, limit+1))
	if int64(len(content)) > limit {
		return nil, readError(path, fmt.Errorf("the file is larger than the limit of %d MiB", limit>>20))
	}
	return content, err
}

func readError(path string, cause error) error {
	return &fs.PathError{Op: "read", Path: path, Err: cause}
}

// Text removes a byte order mark, and converts UTF-16 that has one. Other bytes stay, because a password can have any
// encoding. It returns an error if the content is no text.
func Text(content []byte) (string, error) {
	text := strings.TrimPrefix(string(content), markUTF8)
	for mark, order := range map[string]binary.ByteOrder{markUTF16LE: binary.LittleEndian, markUTF16BE: binary.BigEndian} {
		if rest, found := bytes.CutPrefix(content, []byte(mark)); found {
			units := make([]uint16, (len(rest)+1)/2)
			if _, err := binary.Decode(rest, order, units); err != nil {
				return "", errors.New("the text ends within a character of UTF-16")
			}
			text = string(utf16.Decode(units))
		}
	}
	if strings.Contains(text, "\x00") {
		return "", errors.New("it contains a NUL byte: want text in UTF-8")
	}
	return text, nil
}
