package faultproxy

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
)

// link connects a client's connection with one to the target. Each direction has two goroutines: one reads and the
// other writes.
type link struct {
	proxy    *Proxy
	client   *net.TCPConn
	cancel   context.CancelFunc // stops the goroutines of the link
	up, down direction

	// Guarded by proxy.mu.
	server   *net.TCPConn // nil until it is connected
	dialling bool         // the connection to the target has been requested
	isolated bool         // Isolate was called; the server's end is closed or will be
}

func newLink(p *Proxy, client *net.TCPConn, cancel context.CancelFunc) *link {
	return &link{proxy: p, client: client, cancel: cancel, up: newDirection(p.gate), down: newDirection(p.gate)}
}

// closeLocked closes both ends. The caller must hold proxy.mu.
func (l *link) closeLocked() {
	l.cancel()
	_ = l.client.Close()
	if l.server != nil {
		_ = l.server.Close()
	}
}

// run forwards data until both directions have ended.
func (l *link) run(ctx context.Context) {
	p := l.proxy
	p.clients.Add(1)
	p.running.Go(func() {
		defer p.clients.Add(-1)
		l.up.fill(ctx, l.client, p.fromClient)
	})
	if server := l.dial(ctx); server != nil {
		p.running.Go(func() { l.down.fill(ctx, server, p.fromServer) })
		var ends sync.WaitGroup
		ends.Go(func() { l.carry(ctx, &l.up, server) })
		ends.Go(func() { l.carry(ctx, &l.down, l.client) })
		ends.Wait()
	}
	p.whenOpen(ctx, func() {
		l.closeLocked()
		delete(p.links, l)
	})
}

// dial connects to the target once the network works. It returns nil if the link has ended. If the target refuses the
// connection, the client's connection is reset.
func (l *link) dial(ctx context.Context) *net.TCPConn {
	p := l.proxy
	p.whenOpen(ctx, func() { l.dialling = true })
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", p.target)
	server, ok := conn.(*net.TCPConn)
	if err != nil || !ok {
		p.whenOpen(ctx, func() { _ = l.client.SetLinger(0) })
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	l.server = server
	if l.isolated || ctx.Err() != nil {
		_ = server.Close()
	}
	return server
}

// carry writes the chunks of a direction to dst and then forwards how the source ended.
func (l *link) carry(ctx context.Context, d *direction, dst *net.TCPConn) {
	end := d.drain(ctx, dst)
	if end == nil {
		return
	}
	l.proxy.whenOpen(ctx, func() {
		if errors.Is(end, io.EOF) {
			_ = dst.CloseWrite() // the other direction may still send data
			return
		}
		if !errors.Is(end, net.ErrClosed) { // Isolate closes the server's end like this
			_ = dst.SetLinger(0)
		}
		l.closeLocked()
	})
}
