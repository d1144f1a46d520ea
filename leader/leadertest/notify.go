package leadertest

import (
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
)

// Notify sends a notification to all sessions that listen on the channel, and returns their number.
func (s *Server) Notify(channel string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.notifyLocked(0, channel)
}

// notifyLocked queues the notification for each listener. It skips a listener whose queue is full, because it must not
// wait for a network while it holds mu.
func (s *Server) notifyLocked(sender uint32, channel string) (listeners int) {
	message := encode(&pgproto3.NotificationResponse{PID: sender, Channel: channel})
	for _, listener := range s.sessions {
		if slices.Contains(listener.channels, channel) {
			listeners++
			select {
			case listener.replies <- reply{wire: message, due: time.Now().Add(listener.client.network.currentDelay())}:
			default:
			}
		}
	}
	return listeners
}

// listenLocked runs LISTEN or UNLISTEN *.
func (sess *session) listenLocked(sql string) []pgproto3.BackendMessage {
	command, channel, _ := strings.Cut(sql, " ")
	if sess.channels = append(sess.channels, channel); command == "UNLISTEN" {
		sess.channels = nil
	}
	return []pgproto3.BackendMessage{&pgproto3.CommandComplete{CommandTag: []byte(command)}}
}
