package httpserver

import (
	"bytes"
	"net"
	"net/http"
	"strconv"
	"time"
)

// response buffers what a handler writes.
type response struct {
	http.ResponseWriter
	status int
	body   bytes.Buffer
}

// WriteHeader implements [http.ResponseWriter].
func (r *response) WriteHeader(status int) {
	if r.status == 0 {
		r.status = status
	}
}

// Write implements [http.ResponseWriter].
func (r *response) Write(b []byte) (int, error) {
	r.WriteHeader(http.StatusOK)
	return r.body.Write(b)
}

// Unwrap lets [http.ResponseController] set the deadlines of the request.
func (r *response) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// send writes the response to the client.
func (r *response) send() {
	if r.body.Len() > 0 { // without it, net/http writes once more to mark the end
		r.Header().Set("Content-Length", strconv.Itoa(r.body.Len()))
	}
	if r.status != 0 {
		r.ResponseWriter.WriteHeader(r.status)
	}
	_, _ = r.ResponseWriter.Write(r.body.Bytes())
}

// buffered sends a response only after next has finished it. So next never waits for a client.
func (c *connections) buffered(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, _ := r.Context().Value(connectionKey{}).(net.Conn)
		size := 0
		defer func() { c.update(conn, time.Now().Add(minClientTime), -size) }()

		if r.URL.Path == "/metrics" {
			c.update(conn, time.Time{}, 0)
		}

		buffer := &response{ResponseWriter: w}
		next.ServeHTTP(buffer, r)

		size = buffer.body.Cap()
		c.update(conn, time.Now().Add(minClientTime), size)

		if r.ProtoMajor == 2 && c.isFull() { // an HTTP/2 connection with many requests may never be idle
			w.Header().Set("Connection", "close")
		}
		buffer.send()
	})
}
