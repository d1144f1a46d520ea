package leadertest

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/plexsphere/leader-exporter/lockkey"
)

// number matches an integer as the elector writes it. A negative one has a type.
const number = `(?:\d+|\(-\d+\)::pg_catalog\.int[48])`

var (
	lockCall       = regexp.MustCompile(`pg_try_advisory_lock\((` + number + `(?:, ` + number + `)?)\)`)
	unlockCall     = regexp.MustCompile(`pg_advisory_unlock\((` + number + `(?:, ` + number + `)?)\)`)
	poolerQuestion = regexp.MustCompile(`int4eq\(pg_catalog\.pg_backend_pid\(\), '(\d+)'`)
	freeQuestion   = regexp.MustCompile(`pg_catalog\.pg_try_advisory_xact_lock_shared\((` + number + `(?:, ` + number +
		`)?)\)`)
	pidComparison   = regexp.MustCompile(`pg_backend_pid\(\) <> (\d+) `)
	beginTerm       = regexp.MustCompile(`^SELECT CASE WHEN NOT pg_try_advisory_xact_lock\((` + number + `)\)`)
	primaryCheck    = regexp.MustCompile(`WHEN pg_try_advisory_xact_lock_shared\((` + number + `)\) THEN 'free'`)
	startedAt       = regexp.MustCompile(` <> (\d+) THEN 'other server'`)
	smallestFence   = regexp.MustCompile(`greatest\(.*, (\d+)\)`)
	setIdleTimeout  = regexp.MustCompile(`set_config\('idle_session_timeout', '(\d+)', false\)`)
	setToken        = regexp.MustCompile(`set_config\('plexsphere\.leader', '(\w+)', false\)`)
	notifyCall      = regexp.MustCompile(`pg_notify\('(\w+)', ''\)`)
	listenStatement = regexp.MustCompile(`^LISTEN (\w+)$`)
	numberSyntax    = regexp.MustCompile(`[()]|::pg_catalog\.int[48]`)
)

// execute runs one statement and returns its result. It returns false if the session has ended.
func (sess *session) execute(sql string) (result []pgproto3.BackendMessage, alive bool) {
	s := sess.server
	s.mu.Lock()
	defer s.mu.Unlock()
	if sess.closed {
		return nil, false
	}
	backend := sess.backendLocked()
	if !s.recordingOff {
		s.statements = append(s.statements, Statement{At: time.Now(), Client: sess.client.name, PID: backend.pid, SQL: sql})
	}
	defer backend.goIdleLocked()
	result, done := backend.transactionStatementLocked(sql)
	if !done {
		result = backend.executeLocked(sql)
	}
	if _, failed := result[len(result)-1].(*pgproto3.ErrorResponse); failed && backend.transaction != nil {
		backend.transaction.failed = true
	}
	return append(result, &pgproto3.ReadyForQuery{TxStatus: backend.statusLocked()}), true
}

func (sess *session) executeLocked(sql string) []pgproto3.BackendMessage {
	s := sess.server
	if value, ok := s.answers[sql]; ok {
		return oneValue(value)
	}
	if first, rest, ok := cutStatement(sql); ok {
		return append(sess.executeLocked(first), sess.executeLocked(rest)...)
	}
	switch {
	case isGuard.MatchString(sql):
		return sess.guardLocked(sql)
	case strings.HasPrefix(sql, "SET LOCAL "):
		return []pgproto3.BackendMessage{&pgproto3.CommandComplete{CommandTag: []byte("SET")}}
	case beginTerm.MatchString(sql):
		return withKey(beginTerm, sql, sess.beginStatementLocked)
	case primaryCheck.MatchString(sql):
		check := func(k lockkey.Key) []pgproto3.BackendMessage { return sess.checkPrimaryLocked(k, sql) }
		return withKey(primaryCheck, sql, check)
	case strings.HasPrefix(sql, "--"):
		return []pgproto3.BackendMessage{&pgproto3.EmptyQueryResponse{}}
	case poolerQuestion.MatchString(sql):
		return withKey(freeQuestion, sql, func(key lockkey.Key) []pgproto3.BackendMessage {
			switch {
			case poolerQuestion.FindStringSubmatch(sql)[1] == strconv.FormatUint(uint64(sess.pid), 10):
				return oneValue("direct")
			case sess.server.recovery:
				return oneValue("recovery")
			case !sess.couldLockLocked(key):
				return oneValue("refused")
			default:
				return oneValue("pooled")
			}
		})
	case strings.EqualFold(sql, "SHOW transaction_isolation"):
		return oneValue("read committed")
	case sql == "SELECT 1":
		return oneValue("1")
	case sql == "SHOW idle_session_timeout":
		return oneValue(strconv.FormatInt(sess.idleTimeout.Milliseconds(), 10))
	case strings.HasPrefix(sql, "SELECT CASE") && lockCall.MatchString(sql):
		return sess.electorStatementLocked(sql)
	case lockCall.MatchString(sql):
		return withKey(lockCall, sql, func(key lockkey.Key) []pgproto3.BackendMessage {
			return oneValue(boolean(sess.tryLockLocked(key)))
		})
	case unlockCall.MatchString(sql):
		return withKey(unlockCall, sql, func(key lockkey.Key) []pgproto3.BackendMessage {
			return sess.unlockStatementLocked(key, sql)
		})
	case listenStatement.MatchString(sql), sql == "UNLISTEN *":
		return sess.listenLocked(sql)
	case setIdleTimeout.MatchString(sql):
		return sess.setIdleTimeoutLocked(setIdleTimeout.FindStringSubmatch(sql)[1], "")
	case sql == "SELECT current_setting('plexsphere.leader', true)":
		if sess.token == "" {
			return oneRow(nil)
		}
		return oneValue(sess.token)
	default:
		return []pgproto3.BackendMessage{failure("0A000", "leadertest: no answer is scripted for this statement: "+sql)}
	}
}

// cutStatement cuts a message after its first statement. A semicolon in a string literal ends none.
func cutStatement(sql string) (first, rest string, found bool) {
	isQuoted := false
	for i, c := range sql {
		switch {
		case c == '\'':
			isQuoted = !isQuoted
		case !isQuoted && strings.HasPrefix(sql[i:], "; "):
			return sql[:i], sql[i+len("; "):], true
		}
	}
	return sql, "", false
}

// electorStatementLocked runs the elector's lock statement and returns its outcome.
func (sess *session) electorStatementLocked(sql string) []pgproto3.BackendMessage {
	return withKey(lockCall, sql, func(key lockkey.Key) []pgproto3.BackendMessage {
		if sess.server.recovery {
			return oneValue("recovery")
		}
		if pid := pidComparison.FindStringSubmatch(sql); len(pid) > 0 &&
			pid[1] != strconv.FormatUint(uint64(sess.pid), 10) {
			return oneValue("pooled")
		}
		if token := setToken.FindStringSubmatch(sql); token != nil {
			sess.token = token[1]
		}
		if !sess.tryLockLocked(key) {
			return oneValue("refused")
		}
		atLeast, err := strconv.ParseInt(smallestFence.FindStringSubmatch(sql)[1], 10, 64)
		if err != nil {
			return []pgproto3.BackendMessage{failure("22003", err.Error())}
		}
		// The clock of a bubble can stand still from one term to the next.
		term := max(time.Now().UnixMicro(), atLeast, sess.server.lastTerm+1) | 1
		sess.server.lastTerm = term
		sess.tryLockLocked(key.Term(uint64(term)))
		sess.elected = key
		return sess.setIdleTimeoutLocked(setIdleTimeout.FindStringSubmatch(sql)[1],
			fmt.Sprintf("granted %d %d %d 0", sess.pid, term, sess.server.started.UnixMicro()))
	})
}

// beginStatementLocked answers whether the term of a session that has the lock can begin.
func (sess *session) beginStatementLocked(barrier lockkey.Key) []pgproto3.BackendMessage {
	s := sess.server
	if !sess.couldLockLocked(barrier) || sess.isSharedLocked(barrier) {
		return oneValue("blocked")
	}
	if !sess.holdsLocked(sess.elected) {
		return oneValue("unheld")
	}
	if s.locks[sess.elected].count > 1 {
		return oneValue("held")
	}
	class, _, _ := barrier.Columns()
	for key, l := range s.locks {
		if keyClass, _, _ := key.Columns(); keyClass == class && l.holder != nil && l.holder != sess {
			return oneValue("blocked")
		}
	}
	return oneValue("free")
}

// checkPrimaryLocked answers whether the term goes on.
func (sess *session) checkPrimaryLocked(term lockkey.Key, sql string) []pgproto3.BackendMessage {
	_, taken := sess.server.locks[term]
	switch {
	case sess.server.recovery:
		return oneValue("recovery")
	case startedAt.FindStringSubmatch(sql)[1] != strconv.FormatInt(sess.server.started.UnixMicro(), 10):
		return oneValue("other server")
	case !taken:
		return oneValue("free")
	default:
		return oneValue("blocked")
	}
}

// setIdleTimeoutLocked sets idle_session_timeout to a number of milliseconds. The result of the statement is value.
func (sess *session) setIdleTimeoutLocked(setting, value string) []pgproto3.BackendMessage {
	millis, err := strconv.Atoi(setting)
	if err != nil {
		return []pgproto3.BackendMessage{failure("22023", err.Error())}
	}
	sess.idleTimeout = time.Duration(millis) * time.Millisecond
	return oneValue(value)
}

// unlockStatementLocked calls pg_advisory_unlock, and sends the notification if the statement has one. Like PostgreSQL,
// it warns if the session does not hold the lock.
func (sess *session) unlockStatementLocked(key lockkey.Key, sql string) []pgproto3.BackendMessage {
	if !sess.unlockLocked(key) {
		warning := &pgproto3.NoticeResponse{
			Severity: "WARNING", SeverityUnlocalized: "WARNING", Code: "01000",
			Message: "you don't own a lock of type ExclusiveLock",
		}
		return append([]pgproto3.BackendMessage{warning}, oneValue("f")...)
	}
	if channel := notifyCall.FindStringSubmatch(sql); channel != nil {
		sess.server.notifyLocked(sess.pid, channel[1])
	}
	return oneValue("t")
}

// withKey parses the key in the arguments of the call and passes it to run.
func withKey(call *regexp.Regexp, sql string,
	run func(lockkey.Key) []pgproto3.BackendMessage,
) []pgproto3.BackendMessage {
	key, err := lockkey.Parse(strings.Replace(numberSyntax.ReplaceAllString(call.FindStringSubmatch(sql)[1], ""), ", ",
		"/", 1))
	if err != nil {
		return []pgproto3.BackendMessage{failure("42883", err.Error())}
	}
	return run(key)
}

// oneValue returns a result with one row and one text column.
func oneValue(value string) []pgproto3.BackendMessage { return oneRow([]byte(value)) }

// oneRow is like oneValue, but accepts nil for NULL.
func oneRow(value []byte) []pgproto3.BackendMessage {
	const textOID = 25
	return []pgproto3.BackendMessage{
		&pgproto3.RowDescription{Fields: []pgproto3.FieldDescription{{
			Name: []byte("value"), DataTypeOID: textOID, DataTypeSize: -1, TypeModifier: -1,
		}}},
		&pgproto3.DataRow{Values: [][]byte{value}},
		&pgproto3.CommandComplete{CommandTag: []byte("SELECT 1")},
	}
}

func boolean(b bool) string {
	if b {
		return "t"
	}
	return "f"
}
