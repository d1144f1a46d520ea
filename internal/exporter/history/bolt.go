package history

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// Format 1 of the history is a bbolt database. Its bucket "terms" has the ID of each term as a key, and the rest as a
// JSON value. The bucket's sequence is the number of terms.

var errDamagedBolt = errors.New("the bbolt database is damaged")

// The layout of a bbolt file.
const (
	boltMagic            = 0xED0CDAED // follows the header of the first two pages
	minPage, maxPage     = 4 << 10, 64 << 10
	pageHeader           = 16
	branchPage, leafPage = 1, 2
)

// isBolt reports whether a file is a bbolt database. One of its first two pages is enough, as it is for bbolt.
func isBolt(f io.ReaderAt) bool {
	var magic [4]byte
	for page := int64(0); page <= maxPage; page = max(minPage, 2*page) {
		if _, err := f.ReadAt(magic[:], page+pageHeader); err == nil && binary.NativeEndian.Uint32(magic[:]) == boltMagic {
			return true
		}
	}
	return false
}

// readBolt adds the terms of a bbolt database, and closes the file.
func readBolt(f *os.File, add func(*Entry) error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if recover() != nil { // bbolt trusts the offsets in the file, which it maps into memory
			err = errDamagedBolt
		}
	}()

	db, err := bbolt.Open(f.Name(), 0, &bbolt.Options{
		ReadOnly: true, Timeout: time.Second,
		OpenFile: func(string, int, os.FileMode) (*os.File, error) { return f, nil }, // the path may be converted by now
	})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return errLockedBolt
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errDamagedBolt, err)
	}
	defer func() { _ = db.Close() }() // nothing was written

	return db.View(func(tx *bbolt.Tx) error {
		isUnsafe := func(b *bbolt.Bucket) bool { return hasCycle(f, int64(db.Info().PageSize), int64(b.Root())) }
		if isUnsafe(tx.Cursor().Bucket()) {
			return errDamagedBolt
		}

		head := tx.Bucket([]byte("leader-exporter-history"))
		terms := tx.Bucket([]byte("terms"))
		if head == nil || terms == nil || isUnsafe(head) || string(head.Get([]byte("format"))) != "1" {
			return errors.New("the bbolt database is not a history of leader-exporter")
		}
		if isUnsafe(terms) {
			return errDamagedBolt
		}

		return readBucket(terms, add)
	})
}

// hasCycle reports whether bbolt could reach a page twice from the root. It would follow a cycle until the process has
// no memory left. A small bucket has no pages, and the root 0.
func hasCycle(f io.ReaderAt, pageSize, root int64) bool {
	seen := map[int64]bool{root: true}
	for next := []int64{root}; root != 0 && len(next) > 0; next = next[1:] {
		var header struct {
			ID          int64
			Kind, Count uint16
			_           uint32
		}
		page := io.NewSectionReader(f, next[0]*pageSize, maxFileSize)
		if binary.Read(page, binary.NativeEndian, &header) != nil || header.ID != next[0] || header.Kind == leafPage {
			continue // bbolt does not go on from here
		}

		children := make([]struct{ _, ID int64 }, max(1, header.Count))
		if header.Kind != branchPage || binary.Read(page, binary.NativeEndian, children) != nil {
			return true
		}

		for _, child := range children {
			if seen[child.ID] {
				return true
			}
			seen[child.ID] = true
			next = append(next, child.ID)
		}
	}

	return false
}

// readBucket adds the terms of the bucket. It skips damaged ones, and then returns an error.
func readBucket(terms *bbolt.Bucket, add func(*Entry) error) error {
	found := make(map[recordID]struct{}) // damage can give two terms the same key
	var damage error

	err := terms.ForEach(func(key, value []byte) error {
		e, err := parseBoltTerm(key, value)
		if err == nil {
			found[e.ID().recordID()] = struct{}{}
			return add(e)
		}

		damage = errDamagedBolt
		return nil
	})

	if uint64(len(found)) < terms.Sequence() {
		damage = errDamagedBolt
	}
	return cmp.Or(err, damage)
}

func parseBoltTerm(key, value []byte) (*Entry, error) {
	var v struct {
		line
		After      time.Time `json:"after"`
		Identifier int64     `json:"system_identifier"`
	}

	id, ok := parseBoltKey(key)
	if !ok || len(key)+len(value) >= maxLine || json.Unmarshal(value, &v) != nil {
		return nil, errDamagedBolt
	}

	v.Target = id.Target
	v.Datname = id.Datname
	v.Lock = id.Lock
	v.PID = id.PID
	v.Start = id.Start
	v.StartedAfter = v.After
	v.SystemIdentifier = v.Identifier

	return v.entry()
}

// parseBoltKey decodes the start in nanoseconds with its sign bit flipped, three names that follow their lengths, and
// the pid.
func parseBoltKey(key []byte) (id ID, ok bool) {
	const startSize, pidSize, sign = 8, 4, 1 << 63
	if len(key) < startSize+pidSize || len(key) > bbolt.MaxKeySize {
		return id, false
	}

	id.Start = time.Unix(0, int64(binary.BigEndian.Uint64(key)^sign)).UTC()
	id.PID = binary.BigEndian.Uint32(key[len(key)-pidSize:])

	names := key[startSize : len(key)-pidSize]
	for _, name := range []*string{&id.Target, &id.Datname, &id.Lock} {
		length, n := binary.Uvarint(names)
		if n <= 0 || length > uint64(len(names)-n) {
			return id, false
		}

		*name = string(names[n:][:length])
		names = names[n:][length:]
	}

	return id, len(names) == 0
}
