package lockkey

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
)

// Parse reads a key in one of three forms:
//   - two int4 values, such as "1886156915/1" or "0x706C7873/1"
//   - the same with the first value as four ASCII characters, such as "plxs/1"
//   - one bigint, such as "-7" or "0x2A"
//
// A number is decimal, also with leading zeros, unless it begins with 0x. A hexadecimal number may set the top bit:
// "0xFFFFFFFFFFFFFFF9" is the bigint -7. So may a decimal value of a pair, as pg_locks shows it.
//
// Four digits are a number, so "1234/1" is the pair (1234, 1). Any other four characters before a decimal value are
// ASCII, even those of "0x2A/1". For the pair (42, 1), write "0x002A/1" or "0x2A/0x1".
//
// The error says which part of the text is wrong.
func Parse(text string) (Key, error) {
	class, object, isPair := strings.Cut(text, "/")
	if !isPair {
		v, err := parseBigint(text)
		if err != nil {
			return Key{}, fmt.Errorf("lockkey: invalid key %q: want class/object or a bigint: %w", text, err)
		}
		return Bigint(v), nil
	}
	c, err := parseClass(class, hexadecimal.MatchString(object))
	if err != nil {
		return Key{}, fmt.Errorf("lockkey: invalid key %q: class: %w", text, err)
	}
	o, err := parseHalf(object)
	if err != nil {
		return Key{}, fmt.Errorf("lockkey: invalid key %q: object: %w", text, err)
	}
	return Pair(c, o), nil
}

var hexadecimal = regexp.MustCompile(`^[-+]?0[xX](_?[0-9a-fA-F])+$`)

var errNoNumber = errors.New("not a whole number")

func parseBigint(text string) (int64, error) {
	v, err := parseInt(text)
	if !errors.Is(err, strconv.ErrRange) {
		return v, err
	}
	if hexadecimal.MatchString(text) {
		if unsigned, err := strconv.ParseUint(strings.TrimPrefix(text, "+"), 0, 64); err == nil {
			return int64(unsigned), nil
		}
	}
	return 0, errors.New("out of range: want a signed number of 64 bits, or at most 0xFFFFFFFFFFFFFFFF")
}

// parseClass reads the first value of a pair. "0x2A" is both a number and four characters. It counts as characters,
// unless the object is hexadecimal too.
func parseClass(text string, isObjectHexadecimal bool) (int32, error) {
	v, err := parseHalf(text)
	isNoNumber := errors.Is(err, errNoNumber)
	switch {
	case isFourCharacters(text) && (isNoNumber || hexadecimal.MatchString(text) && !isObjectHexadecimal):
		return int32(binary.BigEndian.Uint32([]byte(text))), nil
	case isNoNumber:
		return 0, errors.New("neither a whole number nor four printable ASCII characters")
	}
	return v, err
}

// parseHalf reads a value of a pair, which can be signed or unsigned.
func parseHalf(text string) (int32, error) {
	v, err := parseInt(text)
	if errors.Is(err, strconv.ErrRange) || v < math.MinInt32 || v > math.MaxUint32 {
		return 0, errors.New("out of range: want -2147483648 to 4294967295 (0xFFFFFFFF)")
	}
	return int32(v), err
}

// parseInt reads a decimal or hexadecimal number. Its error is errNoNumber, or wraps [strconv.ErrRange].
func parseInt(text string) (int64, error) {
	base := 10 // base 0 would take 010 for octal
	if hexadecimal.MatchString(text) {
		base = 0
	}
	v, err := strconv.ParseInt(text, base, 64)
	if errors.Is(err, strconv.ErrSyntax) {
		return 0, errNoNumber
	}
	return v, err
}

// isFourCharacters reports whether text consists of four printable ASCII characters without a space.
func isFourCharacters(text string) bool {
	if len(text) != 4 {
		return false
	}
	for _, c := range []byte(text) {
		if c <= ' ' || c > '~' {
			return false
		}
	}
	return true
}
