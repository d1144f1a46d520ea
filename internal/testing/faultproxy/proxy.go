// Package faultproxy is a TCP proxy that simulates network faults.
//
// It runs between a client and a server. While the network is cut, the kernel still acknowledges data. So TCP
// keepalives and TCP_USER_TIMEOUT do not detect the fault, and a test checks the program's own timeouts.
package faultproxy

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Proxy forwards connections to a target. It is safe for concurrent use.
type Proxy struct {
	target   string
	listener *net.TCPListener
	address  *net.TCPAddr
	gate     *gate // opened and closed only with mu held
	running  sync.WaitGroup
	clients  atomic.Int32

	mu        sync.Mutex // guards the fields below and those of each link; lock it before direction.busy
	links     map[*link]struct{}
	delay     time.Duration
	recording bool
	sent      []byte
	closed    bool
}

// Start listens on a free port of 127.0.0.1 and forwards connections to target, which is a host:port. Stop the proxy
// with Close.
func Start(target string) (*Proxy, error) {
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, fmt.Errorf("faultproxy: start: %w", err)
	}
	address, ok := listener.Addr().(*net.TCPAddr)
	if !ok {
		_ = listener.Close()
		return nil, fmt.Errorf("faultproxy: start: %v is not a TCP address", listener.Addr())
	}
	p := &Proxy{target: target, listener: listener, address: address, gate: newGate(), links: make(map[*link]struct{})}
	p.running.Go(p.accept)
	return p, nil
}

// Addr returns the host:port of the proxy.
func (p *Proxy) Addr() string { return p.address.String() }

// Host returns the host of the proxy, for pgx.ConnConfig.
func (p *Proxy) Host() string { return p.address.IP.String() }

// Port returns the port of the proxy, for pgx.ConnConfig.
func (p *Proxy) Port() uint16 { return p.address.AddrPort().Port() }

// Cut interrupts the network. The proxy keeps all data and closed connections from both ends and forwards them after
// Heal. It still accepts new connections, but does not connect them to the target.
func (p *Proxy) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cutLocked()
}

func (p *Proxy) cutLocked() {
	p.gate.close()
	for l := range p.links {
		l.down.interrupt(l.client)
		if l.server != nil {
			l.up.interrupt(l.server)
		}
	}
}

// Heal ends Cut and Isolate. The proxy forwards the data that it kept, then the closed connections, and connects new
// ones to the target. It closes connections that Isolate has interrupted.
func (p *Proxy) Heal() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.gate.reopen()
}

// Isolate interrupts the network and then closes the server's end of each connection. So the server ends the session,
// but the client does not notice until Heal.
func (p *Proxy) Isolate() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cutLocked()
	for l := range p.links {
		l.isolated = l.dialling
		if l.server != nil {
			_ = l.server.Close()
		}
	}
}

// Sever closes both ends of each connection at once, even if the network is cut. The client's end is reset. New
// connections work.
func (p *Proxy) Sever() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for l := range p.links {
		_ = l.client.SetLinger(0)
		l.closeLocked()
	}
}

// Delay delays everything that the server sends from now on, including the end of the connection. Zero ends the delay
// for later data.
func (p *Proxy) Delay(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.delay = d
}

// Record starts to record what clients send.
func (p *Proxy) Record() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.recording = true
}

// Sent returns a copy of what clients have sent since Record, including data that was not forwarded yet. Data of
// several connections is mixed.
func (p *Proxy) Sent() []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.sent)
}

// Clients returns the number of connections that are open on the side of the clients.
func (p *Proxy) Clients() int { return int(p.clients.Load()) }

// Close closes all connections and waits for all goroutines. A second Close does nothing.
func (p *Proxy) Close() {
	p.mu.Lock()
	p.closed = true
	_ = p.listener.Close()
	for l := range p.links {
		l.closeLocked()
	}
	p.mu.Unlock()
	p.running.Wait()
}

// accept starts a link for each connection.
func (p *Proxy) accept() {
	defer func() { _ = p.listener.Close() }() // so that no client waits in the backlog
	for {
		client, err := p.listener.AcceptTCP()
		if err != nil {
			return
		}
		ctx, cancel := context.WithCancel(context.Background())
		l := newLink(p, client, cancel)
		p.mu.Lock()
		p.links[l] = struct{}{}
		if p.closed {
			l.closeLocked()
		}
		p.mu.Unlock()
		p.running.Go(func() { l.run(ctx) })
	}
}

// whenOpen waits until the network works or ctx has ended, and then runs act with mu held.
func (p *Proxy) whenOpen(ctx context.Context, act func()) {
	for {
		select {
		case <-p.gate.opened():
		case <-ctx.Done():
		}
		p.mu.Lock()
		if ctx.Err() != nil || p.gate.isOpen() {
			act()
			p.mu.Unlock()
			return
		}
		p.mu.Unlock()
	}
}

// fromClient records what a client sent. The data is due at once.
func (p *Proxy) fromClient(data []byte) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.recording {
		p.sent = append(p.sent, data...)
	}
	return time.Time{}
}

// fromServer returns when data from the server is due.
func (p *Proxy) fromServer([]byte) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Now().Add(p.delay)
}
