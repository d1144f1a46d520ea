package httpserver

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"net/http"

	toolkit "github.com/prometheus/exporter-toolkit/web"
)

// CheckWebConfig returns an error unless a server can start with the file, and accept a client. It opens no port.
//
// The toolkit's own check misses what only net/http refuses, such as cipher suites that HTTP/2 cannot use. So this one
// also starts a server, on a listener that is already closed.
func CheckWebConfig(path string) error {
	if err := toolkit.Validate(path); err != nil {
		return err
	}

	server := &http.Server{} //nolint:gosec // It accepts no connection, so it needs no timeouts.
	flags := &toolkit.FlagConfig{WebConfigFile: &path}
	err := toolkit.Serve(closedListener{}, server, flags, slog.New(slog.DiscardHandler))
	if !errors.Is(err, net.ErrClosed) {
		return err
	}

	c := server.TLSConfig
	if c != nil && c.ClientAuth == tls.RequireAndVerifyClientCert && c.ClientCAs.Equal(x509.NewCertPool()) {
		return errors.New("client_ca_file or client_ca has no certificate in PEM format, so no client could connect")
	}
	return nil
}

type closedListener struct{}

func (closedListener) Accept() (net.Conn, error) { return nil, net.ErrClosed }

func (closedListener) Close() error { return nil }

func (closedListener) Addr() net.Addr { return &net.TCPAddr{} }
