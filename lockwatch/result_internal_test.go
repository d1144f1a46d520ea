package lockwatch

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/plexsphere/leader-exporter/lockkey"
)

// heldRow returns the row of a held lock.
func heldRow() string {
	return withNulls("7|2026-12-17 07:00:00+00|1|2026-12-17 08:00:00.5+00|2026-12-17 08:00:00.4+00|f|3|db|t|t|" +
		"1886156915|1|2|t|ExclusiveLock|42|42|api-1|api|10.0.0.7|2026-12-17 07:30:00+00|1.500000")
}

// withNulls appends NULL for the missing columns.
func withNulls(values string) string {
	return values + strings.Repeat("|null", len(new(row).columns())-1-strings.Count(values, "|"))
}

// recording is a connection to a server that always sends the same bytes.
type recording struct {
	net.Conn // nil, because pgx calls only the methods below
	sent     io.Reader
	ended    *atomic.Bool // closed, or past its deadline
}

func (r recording) Read(p []byte) (int, error) {
	if r.ended.Load() {
		return 0, os.ErrDeadlineExceeded
	}
	return r.sent.Read(p)
}

func (r recording) SetDeadline(at time.Time) error {
	if !at.IsZero() && !at.After(time.Now()) {
		r.ended.Store(true)
	}
	return nil
}

func (r recording) Close() error {
	r.ended.Store(true)
	return nil
}

func (r recording) Write(p []byte) (int, error) { return len(p), nil }
func (r recording) RemoteAddr() net.Addr        { return &net.UnixAddr{} }

// record returns the bytes of a server that accepts the login and answers a poll with these rows. Each line is a row. A
// | separates the columns, and null means NULL.
func record(tb testing.TB, rows string) []byte {
	tb.Helper()
	messages := []pgproto3.BackendMessage{
		&pgproto3.AuthenticationOk{}, &pgproto3.ParameterStatus{Name: "server_version", Value: "18.0"},
		&pgproto3.BackendKeyData{ProcessID: 7, SecretKey: make([]byte, 4)}, &pgproto3.ReadyForQuery{TxStatus: 'I'},
		&pgproto3.CommandComplete{CommandTag: []byte("SET")},
		&pgproto3.RowDescription{Fields: make([]pgproto3.FieldDescription, len(new(row).columns()))},
	}
	for row := range strings.SplitSeq(rows, "\n") {
		var values [][]byte
		for _, value := range strings.SplitN(row, "|", 100) {
			if value == "null" {
				values = append(values, nil)
			} else {
				values = append(values, []byte(value))
			}
		}
		messages = append(messages, &pgproto3.DataRow{Values: values})
	}
	messages = append(messages,
		&pgproto3.CommandComplete{CommandTag: []byte("SELECT")}, &pgproto3.ReadyForQuery{TxStatus: 'I'})
	var sent []byte
	for _, message := range messages {
		var err error
		if sent, err = message.Encode(sent); err != nil {
			tb.Fatal(err)
		}
	}
	return sent
}

// pollRecording polls a server that sends these bytes.
func pollRecording(tb testing.TB, sent []byte) (Snapshot, error) {
	tb.Helper()
	return pollServer(tb, func() io.Reader { return bytes.NewReader(sent) }, nil)
}

// pollServer polls a server. On each connection, the server sends the bytes of a new reader.
func pollServer(tb testing.TB, send func() io.Reader, onSnapshot func(Snapshot)) (Snapshot, error) {
	tb.Helper()
	config, err := pgx.ParseConfig("host=/recording user=u sslmode=disable")
	if err != nil {
		tb.Fatal(err)
	}
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		return recording{sent: send(), ended: &atomic.Bool{}}, nil
	}
	w, err := New(Config{
		ConnConfig: func() (*pgx.ConnConfig, error) { return config, nil },
		Locks:      []Lock{{Name: "leader", Key: lockkey.BackgroundLeader(), Databases: []string{AllDatabases}}},
		Logger:     slog.New(slog.DiscardHandler),
		// On a busy machine, reading everything that the server sends takes long.
		PollTimeout: 20 * time.Second,
		OnSnapshot:  onSnapshot,
	})
	if err != nil {
		tb.Fatal(err)
	}
	return w.Poll(tb.Context())
}

func TestInvalidResponseIsAnErrorThatNamesTheColumn(t *testing.T) {
	s, err := pollRecording(t, record(t, heldRow()))
	if err != nil {
		t.Fatal(err)
	}
	held := s.Locks[0]
	if age := held.Activity.HeartbeatAge; held.Holder() == nil || held.Holder().PID != 42 || age == nil ||
		*age != 1500*time.Millisecond {
		t.Errorf("%+v, want pid 42 that was busy 1.5 s ago", held)
	}
	cause := func(text string, into any) string { return fmt.Sprint(parse([]byte(text), into)) }
	for rows, want := range map[string]string{
		"":                                    "row 1: 1 columns, want ",
		heldRow() + "\n" + heldRow() + "|one": fmt.Sprintf("row 2: %d columns, want ", len(new(row).columns())+1),
		heldRow() + "\n" + strings.Replace(heldRow(), "|db|", "|other|", 1): "row 2: more than one current database",
		strings.Replace(heldRow(), "|db|", "|"+strings.Repeat("x", 257)+"|",
			1): "row 1: d.datname: the name is too long: 257 bytes",
		strings.Replace(heldRow(), "2026-12-17 08:00:00.5+00", "null", 1): "clock_timestamp() is NULL",
		strings.Replace(heldRow(), "2026-12-17 08:00:00.5+00", "infinity", 1): "clock_timestamp(): " +
			cause("infinity", new(time.Time)),
		strings.Replace(heldRow(), "|1|2|t|", "|1|98|t|", 1): "objsubid 98",
		strings.Replace(heldRow(), "|1|2|t|", "|1|-1|t|",
			1): "l.objsubid: " + cause("-1", new(uint16)),
		strings.Replace(heldRow(), "1886156915", "99999999999", 1): "l.classid: " + cause("99999999999", new(uint32)),
		strings.Replace(heldRow(), "|2|t|", "|2|maybe|", 1):        "l.granted: " + cause("maybe", new(bool)),
		strings.Replace(heldRow(), "1.500000", "NaN", 1):           "a.state_change): " + cause("NaN", new(*time.Duration)),
	} {
		s, err := pollRecording(t, record(t, rows))
		if err == nil || !strings.Contains(err.Error(), want) || s.Err == nil || s.Failures[reasonQuery] != 1 {
			t.Errorf("%q: %v, failures %v; want %s", rows, err, s.Failures, want)
		}
	}
	rowless := bytes.Replace(record(t, heldRow()), []byte{'D'}, []byte{'N'}, 1)
	if _, err := pollRecording(t, rowless); err == nil {
		t.Error("an answer without a row is none")
	}
}

func TestPollReturnsItsResultAfterASlowOnSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sent := record(t, heldRow())
		s, err := pollServer(t, func() io.Reader { return bytes.NewReader(sent) }, func(Snapshot) { time.Sleep(time.Hour) })
		if err != nil || s.Err != nil || s.Locks[0].Holder() == nil {
			t.Errorf("%v, %+v; want the holder", err, s)
		}
	})
}

func TestAgeIsZeroIfTheClockWasSetBack(t *testing.T) {
	s, err := pollRecording(t, record(t, strings.Replace(heldRow(), "1.500000", "-3600.5", 1)))
	if err != nil || s.Locks[0].Activity.HeartbeatAge == nil || *s.Locks[0].Activity.HeartbeatAge != 0 {
		t.Errorf("%v, %+v; want a heartbeat age of 0", err, s.Locks)
	}
}

// The limits for malicious servers leave room for thousands of sessions and databases.
func TestLargeResultIsRead(t *testing.T) {
	const many = 10_000
	rows := []string{heldRow()}
	for i := range many {
		waiting := strings.Replace(heldRow(), "|t|ExclusiveLock|42|42|", fmt.Sprintf("|f|ExclusiveLock|%d|%[1]d|", 100+i), 1)
		rows = append(rows, waiting, strings.Replace(heldRow(), "|db|t|", fmt.Sprintf("|tenant%d|f|", i), 1))
	}
	s, err := pollRecording(t, record(t, strings.Join(rows, "\n")))
	if err != nil || len(s.Locks) != 1+many || s.Locks[0].Waiters != many || s.Locks[0].Holders != 1 {
		t.Errorf("%v, %d locks; want %d waiters, and as many databases", err, len(s.Locks), many)
	}
}

// Whatever a server sends, a poll returns a result or an error. changes replaces bytes of what the server sends: two
// bytes for the position, and one for the new value.
func FuzzPoll(f *testing.F) {
	f.Add(heldRow(), []byte{})
	f.Add(heldRow()+"\n"+strings.Replace(heldRow(), "|db|", "|other|", 1), []byte{0, 60, 'D'})
	unheld, _, _ := strings.Cut(heldRow(), "|1886")
	f.Add(withNulls(unheld), []byte{1, 0, 255}) // an unheld lock
	f.Fuzz(func(t *testing.T, rows string, changes []byte) {
		sent := record(t, rows)
		for ; len(changes) >= 3; changes = changes[3:] {
			sent[int(binary.BigEndian.Uint16(changes))%len(sent)] = changes[2]
		}
		if s, err := pollRecording(t, sent); (err == nil) != (s.Err == nil) || errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%v, up %v", err, s.Err == nil)
		}
	})
}

// endless repeats its bytes forever.
type endless struct {
	bytes []byte
	at    int
}

func (e *endless) Read(p []byte) (int, error) {
	n := copy(p, e.bytes[e.at:])
	e.at = (e.at + n) % len(e.bytes)
	return n, nil
}

// A server that never stops sending cannot fill the memory. The error names the reason.
func TestMaliciousServerCannotFillTheMemory(t *testing.T) {
	encode := func(message pgproto3.BackendMessage) []byte {
		encoded, err := message.Encode(nil)
		if err != nil {
			t.Fatal(err)
		}
		return encoded
	}
	var parameters []byte
	for i := range 100_000 { // with different names, because pgx keeps one value per name
		parameters = append(parameters, encode(&pgproto3.ParameterStatus{Name: fmt.Sprintf("%080d", i)})...)
	}
	notice := encode(&pgproto3.NoticeResponse{Message: strings.Repeat("x", 1000)})
	row := encode(&pgproto3.DataRow{Values: make([][]byte, 1000)})
	login := record(t, heldRow())
	login = login[:bytes.Index(login, []byte("SET"))-5]
	result := append(bytes.Clone(login), encode(&pgproto3.RowDescription{})...)

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for name, tc := range map[string]struct {
		first, then []byte
		want        string
	}{
		"a long message at the login":     {then: []byte("N\x7f\xff\xff\xff"), want: "invalid body length"},
		"endless notices at the login":    {then: notice, want: "sent more than 8 MiB"},
		"endless parameters at the login": {then: parameters, want: "sent more than 8 MiB"},
		"a long message":                  {first: login, then: []byte("D\x7f\xff\xff\xff"), want: "more than 256 KiB"},
		"endless rows":                    {first: result, then: row, want: "sent more than 8 MiB"},
	} {
		_, err := pollServer(t, func() io.Reader {
			return io.MultiReader(bytes.NewReader(tc.first), &endless{bytes: tc.then})
		}, nil)
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %s", name, err, tc.want)
		}
	}
	runtime.ReadMemStats(&after)
	if after.HeapSys > before.HeapSys+128<<20 {
		t.Errorf("the heap was %d MiB large and is %d", before.HeapSys>>20, after.HeapSys>>20)
	}
}
