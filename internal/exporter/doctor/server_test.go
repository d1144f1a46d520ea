package doctor_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/plexsphere/leader-exporter/internal/exporter/doctor"
)

func TestServerThatHangsIsGivenUp(t *testing.T) {
	for _, sent := range []string{"", "HTTP/1.1 200 OK\r\n\r\n{"} {
		synctest.Test(t, func(t *testing.T) {
			client, server := net.Pipe()
			defer server.Close()
			go func() {
				server.Read(make([]byte, 4096))
				io.WriteString(server, sent)
				io.Copy(io.Discard, server)
			}()

			dial := func(context.Context, string, string) (net.Conn, error) { return client, nil }
			_, err := doctor.Examine(t.Context(), doctor.Config{Prometheus: doctor.Server{
				Address: &url.URL{Scheme: "http", Host: "pipe"},
				Client:  http.Client{Transport: &http.Transport{DialContext: dial}},
			}})
			if err == nil || !strings.Contains(err.Error(), "no answer within 15s") {
				t.Errorf("after %q: %v", sent, err)
			}
		})
	}
}
