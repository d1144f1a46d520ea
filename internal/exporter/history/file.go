package history

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// line is the state of a term at one moment, as a line of the file. The names are those of the API.
type line struct {
	Target           string    `json:"target"` // must be first, see isTruncated
	Datname          string    `json:"datname"`
	Lock             string    `json:"lock"`
	Key              string    `json:"key,omitempty"` // in the format of lockkey.Parse
	PID              uint32    `json:"pid"`
	Visible          bool      `json:"visible"`
	ApplicationName  string    `json:"application_name,omitempty"`
	Usename          string    `json:"usename,omitempty"`
	ClientAddr       string    `json:"client_addr,omitempty"`
	BackendStart     time.Time `json:"backend_start,omitzero"`
	Foreign          bool      `json:"foreign,omitempty"`
	StartedAfter     time.Time `json:"started_after,omitzero"`
	Start            time.Time `json:"start"`
	LastSeen         time.Time `json:"last_seen"`
	End              time.Time `json:"end,omitzero"`
	SystemIdentifier int64     `json:"system_identifier,string,omitempty"` // a string, because jq rounds large numbers
	ServerStart      time.Time `json:"server_start,omitzero"`
	Gaps             []Gap     `json:"gaps,omitzero"`
}

// maxLine is the maximum length of a line in bytes. PostgreSQL's names have at most 63.
const maxLine = 64 << 10

func newLine(e *Entry) line {
	h := e.Holder
	return line{
		Target: e.Target, Datname: e.Datname, Lock: e.Lock, Key: e.Key.String(), PID: h.PID, Visible: h.Visible,
		ApplicationName: h.ApplicationName, Usename: h.Usename, ClientAddr: h.ClientAddr,
		BackendStart: h.BackendStart.UTC(), Foreign: h.Foreign,
		StartedAfter: e.StartedAfter.UTC(), Start: e.Start.UTC(), LastSeen: e.LastSeen.UTC(), End: e.End.UTC(),
		SystemIdentifier: e.Server.SystemIdentifier, ServerStart: e.Server.Started.UTC(), Gaps: e.Gaps,
	}
}

func parseLine(text []byte) (*Entry, error) {
	var l line
	if err := json.Unmarshal(trim(text), &l); err != nil {
		return nil, err
	}
	if l.Key == "" && (!bytes.Contains(text, []byte(`"datname"`)) || !bytes.Contains(text, []byte(`"last_seen"`))) {
		return nil, errors.New("JSON of another program")
	}
	return l.entry()
}

// entry returns the term. It has no key if it comes from an early bbolt database, or from the API.
func (l *line) entry() (_ *Entry, err error) {
	var key lockkey.Key
	if l.Key != "" {
		key, err = lockkey.Parse(l.Key)
	}

	if err == nil && l.Start.IsZero() {
		err = errors.New("no start")
	}
	if slices.ContainsFunc(l.Gaps, Gap.isInvalid) {
		err = errors.New("invalid gap")
	}

	return &Entry{Target: l.Target, Gaps: l.Gaps, Term: lockwatch.Term{
		Datname: l.Datname, Lock: l.Lock, Key: key,
		StartedAfter: l.StartedAfter, Start: l.Start, LastSeen: l.LastSeen, End: l.End,
		Server: lockwatch.Server{SystemIdentifier: l.SystemIdentifier, Started: l.ServerStart},
		Holder: lockwatch.Holder{
			PID: l.PID, ApplicationName: l.ApplicationName, Usename: l.Usename,
			ClientAddr: l.ClientAddr, BackendStart: l.BackendStart, Foreign: l.Foreign, Visible: l.Visible,
		},
	}}, err
}

// formatLine returns the line of a term. It returns false if readFile would reject that line.
func formatLine(e *Entry) ([]byte, bool) {
	text, err := json.Marshal(newLine(e))
	return append(text, '\n'), err == nil && len(text) < maxLine && !e.Start.IsZero()
}

// lines returns a function that writes a line for each entry.
func lines(entries []*record) func(io.Writer) error {
	return func(w io.Writer) error {
		buffer := bufio.NewWriter(w)
		for _, r := range entries {
			if text, ok := formatLine(new(r.entry())); ok {
				_, _ = buffer.Write(text) // Flush returns any error
			}
		}
		return buffer.Flush()
	}
}

// replaceFile creates or replaces a file. If the exporter is killed meanwhile, the file has either the old or the new
// content.
func replaceFile(path string, write func(io.Writer) error) error {
	path = followLinks(path)
	temporary := path + ".tmp"

	err := writeFile(temporary, os.O_CREATE|os.O_TRUNC, write)
	if err == nil {
		err = os.Rename(temporary, path)
	}
	if err != nil {
		_ = os.Remove(temporary) // a full disk needs the space
		return err
	}

	if folder, err := os.Open(filepath.Dir(path)); err == nil {
		_ = folder.Sync() // saves the new name; some systems neither can nor need to
		_ = folder.Close()
	}

	return nil
}

// followLinks returns the path of the file itself, because a link to it must stay a link.
func followLinks(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	return path
}

// writeFile appends to a file, and waits until the disk has saved it.
func writeFile(path string, flag int, write func(io.Writer) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|flag, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(write(f), f.Sync(), f.Close())
}
