package leadertest

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/lockkey"
)

// Server is a scripted PostgreSQL. Create it with [NewServer].
type Server struct {
	mu            sync.Mutex // guards the fields below, up to cancels
	version       string
	recovery      bool
	locksNoop     bool
	pooler        Pooler
	sharedBackend *session // of a pooler in transaction mode
	stopped       bool
	lastPID       uint32
	lastTerm      int64     // the fence of the last term
	started       time.Time // as pg_postmaster_start_time
	sessions      map[uint32]*session
	locks         map[lockkey.Key]*lock
	answers       map[string]string
	statements    []Statement
	recordingOff  bool
	observeCommit func(Transaction)
	observe       func(LockChange)
	cancels       int

	goroutines sync.WaitGroup // of the sessions
}

// Statement is one statement that the server received.
type Statement struct {
	At     time.Time
	Client string // the name given to Server.Client
	PID    uint32
	SQL    string
}

// NewServer returns a running server that reports version 15. It stops at the end of the test.
func NewServer(tb testing.TB) *Server {
	tb.Helper()
	s := &Server{
		version:  "15.18",
		started:  time.Now(),
		sessions: make(map[uint32]*session),
		locks:    make(map[lockkey.Key]*lock),
		answers:  make(map[string]string),
	}
	tb.Cleanup(func() {
		s.Stop()
		s.goroutines.Wait()
	})
	return s
}

// Client returns a host with its own network to the server. Its name appears in [Statement] and [LockChange].
func (s *Server) Client(name string) *Client {
	return &Client{server: s, name: name, network: newNetwork()}
}

// SetVersion sets the server_version that new sessions receive.
func (s *Server) SetVersion(version string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.version = version
}

// SetRecovery makes the server a hot standby (true) or a primary (false).
func (s *Server) SetRecovery(recovery bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recovery = recovery
}

// SetLocksNoop makes the lock functions return true without locking anything, as some databases with PostgreSQL's
// protocol do.
func (s *Server) SetLocksNoop(noop bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.locksNoop = noop
}

// Script makes the server answer the statement with this value, in one row.
func (s *Server) Script(statement, value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answers[statement] = value
}

// Terminate ends the session like pg_terminate_backend. It returns false if there is no session with this process id.
func (s *Server) Terminate(pid uint32) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	sess, ok := s.sessions[pid]
	if ok {
		sess.endLocked(fatal("57P01", "terminating connection due to administrator command"))
	}
	return ok
}

// TerminateClient ends all sessions of the client and returns their number.
func (s *Server) TerminateClient(name string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := 0
	for _, sess := range s.sessions {
		if sess.client.name == name {
			sess.endLocked(fatal("57P01", "terminating connection due to administrator command"))
			n++
		}
	}
	return n
}

// Stop ends all sessions and rejects new ones until [Server.Start], like a fast shutdown.
func (s *Server) Stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped = true
	for _, sess := range s.sessions {
		sess.endLocked(fatal("57P01", "terminating connection due to administrator command"))
	}
}

// Start makes a stopped server accept sessions again.
func (s *Server) Start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped, s.started = false, time.Now()
}

// Sessions returns the number of open sessions.
func (s *Server) Sessions() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.sessions)
}

// SetRecording sets whether the server keeps each statement for [Server.Statements]. It does by default. Switch it off
// in a test that runs for thousands of hours.
func (s *Server) SetRecording(record bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recordingOff = !record
}

// Statements returns a copy of all recorded statements, oldest first.
func (s *Server) Statements() []Statement {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.statements)
}

// CancelRequests returns the number of requests to cancel a statement.
func (s *Server) CancelRequests() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cancels
}
