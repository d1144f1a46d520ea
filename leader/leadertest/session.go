package leadertest

import (
	"fmt"
	"io"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/plexsphere/leader-exporter/lockkey"
)

// session is one backend. One goroutine receives statements and another one sends replies, so the server can receive a
// statement while it delays a reply.
type session struct {
	server *Server
	client *Client
	pid    uint32
	conn   net.Conn

	replies    chan reply
	ended      chan struct{} // closed by endLocked
	fatalError []byte        // sent last, if not nil; written before ended closes

	// Guarded by Server.mu.
	closed      bool
	channels    []string    // from LISTEN
	token       string      // set by the elector behind a pooler
	elected     lockkey.Key // of the elector's last lock statement
	transaction *transaction
	idleTimeout time.Duration
	idleTimer   *time.Timer
}

// reply is a message to the client and the time at which it is sent.
type reply struct {
	wire []byte
	due  time.Time
}

// accept opens a session for the client. It returns false if the server is stopped.
func (s *Server) accept(c *Client) (net.Conn, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		return nil, false
	}
	clientEnd, serverEnd := net.Pipe()
	s.lastPID++
	sess := &session{
		server:  s,
		client:  c,
		pid:     s.lastPID,
		conn:    serverEnd,
		replies: make(chan reply, 16),
		ended:   make(chan struct{}),
	}
	s.sessions[sess.pid] = sess
	s.goroutines.Go(sess.read)
	s.goroutines.Go(sess.write)
	return clientEnd, true
}

// read receives messages until the session ends. While the network is cut, it does not notice that the client has
// disconnected.
func (sess *session) read() {
	backend := pgproto3.NewBackend(sess.conn, nil)
	proceed := sess.start(backend)
	for proceed {
		message, err := backend.Receive()
		if !sess.client.network.wait(sess.ended) {
			break
		}
		if err != nil {
			sess.end()
			return
		}
		proceed = sess.handle(message)
	}
	// Read what the client still sends. Otherwise it could not read the last message.
	_, _ = io.Copy(io.Discard, sess.conn)
}

// write sends the replies in order, and then fatalError. If the session ends, the replies that are due still arrive.
func (sess *session) write() {
	defer sess.conn.Close()
	for {
		r, ok := sess.nextReply()
		if !ok || !sess.sleepUntil(r.due) || !sess.client.network.wait(sess.ended) {
			break
		}
		_, _ = sess.conn.Write(r.wire)
	}
	sess.client.network.wait(nil)
	_, _ = sess.conn.Write(sess.fatalError)
}

// nextReply waits for a reply. It returns false if the session has ended and none is left.
func (sess *session) nextReply() (reply, bool) {
	select {
	case r := <-sess.replies:
		return r, true
	case <-sess.ended:
	}
	select {
	case r := <-sess.replies:
		return r, true
	default:
		return reply{}, false
	}
}

// sleepUntil returns false if the session ends earlier.
func (sess *session) sleepUntil(due time.Time) bool {
	timer := time.NewTimer(time.Until(due))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-sess.ended:
		return !due.After(time.Now())
	}
}

// start answers the startup message. It returns false if no statements follow.
func (sess *session) start(backend *pgproto3.Backend) bool {
	message, err := backend.ReceiveStartupMessage()
	if err != nil {
		sess.end()
		return false
	}
	if _, isCancel := message.(*pgproto3.CancelRequest); isCancel {
		sess.server.mu.Lock()
		sess.server.cancels++
		sess.server.mu.Unlock()
		sess.end()
		return false
	}
	version, pid := sess.server.startupParameters(sess)
	sess.reply(
		&pgproto3.AuthenticationOk{},
		&pgproto3.ParameterStatus{Name: "server_version", Value: version},
		&pgproto3.ParameterStatus{Name: "client_encoding", Value: "UTF8"},
		&pgproto3.ParameterStatus{Name: "standard_conforming_strings", Value: "on"},
		&pgproto3.BackendKeyData{ProcessID: pid, SecretKey: []byte{0, 0, 0, 1}},
		ready(),
	)
	return true
}

// handle answers one message. It returns false if the session has ended.
func (sess *session) handle(message pgproto3.FrontendMessage) bool {
	switch m := message.(type) {
	case *pgproto3.Query:
		result, alive := sess.execute(m.String)
		if !alive {
			return false
		}
		sess.reply(result...)
	case *pgproto3.Terminate:
		sess.end()
		return false
	case *pgproto3.Sync:
		sess.reply(ready())
	case *pgproto3.Parse:
		sess.reply(failure("0A000", "leadertest: only the simple query protocol is scripted, not the extended one: "+m.Query))
	}
	return true
}

// reply queues messages for the client.
func (sess *session) reply(messages ...pgproto3.BackendMessage) {
	r := reply{wire: encode(messages...), due: time.Now().Add(sess.client.network.currentDelay())}
	select {
	case sess.replies <- r:
	case <-sess.ended:
	}
}

// end closes the session after the client has disconnected.
func (sess *session) end() {
	sess.server.mu.Lock()
	defer sess.server.mu.Unlock()
	sess.endLocked(nil)
}

// endLocked closes the session and releases its locks. The client still receives fatalError.
func (sess *session) endLocked(fatalError []byte) {
	if sess.closed {
		return
	}
	sess.closed = true
	if sess.idleTimer != nil {
		sess.idleTimer.Stop()
	}
	delete(sess.server.sessions, sess.pid)
	sess.releaseAllLocked()
	sess.fatalError = fatalError
	close(sess.ended)
}

// goIdleLocked starts the timer of idle_session_timeout or idle_in_transaction_session_timeout.
func (sess *session) goIdleLocked() {
	if sess.idleTimer != nil {
		sess.idleTimer.Stop()
	}
	timeout, code, kind := sess.idleTimeout, "57P05", "idle-session"
	if sess.transaction != nil && sess.transaction.idleTimeout > 0 {
		timeout, code, kind = sess.transaction.idleTimeout, "25P03", "idle-in-transaction"
	}
	if timeout <= 0 || sess.closed {
		return
	}
	sess.idleTimer = time.AfterFunc(timeout, func() {
		sess.server.mu.Lock()
		defer sess.server.mu.Unlock()
		sess.endLocked(fatal(code, "terminating connection due to "+kind+" timeout"))
	})
}

func ready() pgproto3.BackendMessage { return &pgproto3.ReadyForQuery{TxStatus: 'I'} }

func failure(code, text string) *pgproto3.ErrorResponse {
	return &pgproto3.ErrorResponse{Severity: "ERROR", SeverityUnlocalized: "ERROR", Code: code, Message: text}
}

// fatal encodes the message with which a backend ends a session.
func fatal(code, text string) []byte {
	return encode(&pgproto3.ErrorResponse{Severity: "FATAL", SeverityUnlocalized: "FATAL", Code: code, Message: text})
}

// encode encodes messages for the wire.
func encode(messages ...pgproto3.BackendMessage) []byte {
	var wire []byte
	for _, m := range messages {
		longer, err := m.Encode(wire)
		if err != nil {
			panic(fmt.Sprintf("leadertest: encode %T: %v", m, err)) // a bug of this package
		}
		wire = longer
	}
	return wire
}
