package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/selfsigned"
)

// hash is the hash of the password "open sesame".
const hash = "$2a$04$RlG6xK1Uyq39jwdwqLCil.PFbKf.lboGrghaULb0jE1j.c1MASu9a"

// newTLS returns a flag that enables TLS, and a client that trusts the certificate. more is added to the web
// configuration.
func newTLS(t *testing.T, more string) (flag string, client *http.Client) {
	t.Helper()
	cert, key, err := selfsigned.Certificate()
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(cert)
	client = &http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, ForceAttemptHTTP2: true,
	}}
	t.Cleanup(client.CloseIdleConnections)
	files := fmt.Sprintf("tls_server_config: {cert_file: %s, key_file: %s}\n", newTestFile(t, string(cert)),
		newTestFile(t, string(key)))
	return "--web.config.file=" + string(newTestFile(t, files+more)), client
}

// The file of --web.config.file works as in other Prometheus exporters.
func TestWebConfigProtectsEveryPath(t *testing.T) {
	config, client := newTLS(t, fmt.Sprintf("basic_auth_users: {prometheus: %s}\n", hash))
	db := pgtest.Database(t)
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	e := startExporter(t, config, "--web.enable-lifecycle", "--web.enable-pprof")
	address := "https" + e.url[len("http"):]
	for _, path := range []string{
		"/metrics", "/", "/-/healthy", "/-/ready", "/static/status.js", "/api/v1/locks",
		"/api/v1/terms", "/api/v1/openapi.yaml", "/debug/pprof/", "/debug/pprof/heap", "/debug/pprof/cmdline",
	} {
		for password, want := range map[string]int{
			"": http.StatusUnauthorized, "wrong": http.StatusUnauthorized,
			"open sesame": http.StatusOK,
		} {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address+path, nil)
			if err != nil {
				t.Fatal(err)
			}
			if password != "" {
				req.SetBasicAuth("prometheus", password)
			}
			resp, err := client.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			if err := resp.Body.Close(); err != nil || resp.StatusCode != want || resp.ProtoMajor != 2 {
				t.Errorf("%s with password %q: %s by %s, %v; want %d by HTTP/2", path, password, resp.Status, resp.Proto, err, want)
			}
		}
	}
	if resp, err := http.Get(e.url + "/metrics"); err == nil {
		defer resp.Body.Close()
		if resp.StatusCode == http.StatusOK {
			t.Error("served without TLS")
		}
	}
}

// terms logs in to an exporter that requires a password and a client certificate. A proxy redirects it to HTTPS.
func TestTermsReadsFromAProtectedExporter(t *testing.T) {
	cert, key, err := selfsigned.Certificate()
	if err != nil {
		t.Fatal(err)
	}
	certFile, keyFile := newTestFile(t, string(cert)), newTestFile(t, string(key))
	server := newTestFile(t, fmt.Sprintf("tls_server_config: {cert_file: %[1]s, key_file: %[2]s, "+
		"client_auth_type: RequireAndVerifyClientCert, client_ca_file: %[1]s}\nbasic_auth_users: {prometheus: %[3]s}\n",
		certFile, keyFile, hash))
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	e := startExporter(t, "--web.config.file="+string(server))
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "https"+e.url[len("http"):]+r.URL.String(), http.StatusPermanentRedirect)
	}))
	t.Cleanup(proxy.Close)
	address := "--url=" + proxy.URL
	relative := filepath.Join("..", filepath.Base(filepath.Dir(string(certFile))), "file")
	tls := fmt.Sprintf("tls_config: {ca_file: %s, cert_file: %s, key_file: %s}\n", relative, certFile, keyFile)
	for login, want := range map[string]int{
		"basic_auth: {username: prometheus, password: open sesame}":                                          exitOK,
		"basic_auth: {username: prometheus, password_file: " + string(newTestFile(t, "open sesame\n")) + "}": exitOK,
		"basic_auth: {username: prometheus, password: wrong}":                                                exitFailed,
	} {
		code, _, problem := command(t, "terms", address, "--http.config.file="+string(newTestFile(t, tls+login)))
		if code != want || strings.Contains(problem, "wrong") {
			t.Errorf("%s: exit code %d, want %d: %s", login, code, want, problem)
		}
		advice := "401 " + http.StatusText(http.StatusUnauthorized) + ": set --http.config.file"
		if want == exitFailed && !strings.Contains(problem, advice) {
			t.Errorf("%s: the error does not say where to set the password: %s", login, problem)
		}
	}
	if code, _, _ := command(t, "terms", address); code != exitFailed {
		t.Errorf("exit code %d without a certificate and a password", code)
	}
	if _, _, problem := command(t, "terms", "--url="+e.url); !strings.Contains(problem, "set --url to https://") {
		t.Errorf("without TLS: %s", problem)
	}
}

// Kubernetes can probe an exporter that requires a password and a client certificate. It has neither.
func TestProbeAddressNeedsNoCredentials(t *testing.T) {
	cert, key, err := selfsigned.Certificate()
	if err != nil {
		t.Fatal(err)
	}
	config := newTestFile(t, fmt.Sprintf("tls_server_config: {cert_file: %[1]s, key_file: %[2]s, "+
		"client_auth_type: RequireAndVerifyClientCert, client_ca_file: %[1]s}\nbasic_auth_users: {prometheus: %[3]s}\n",
		newTestFile(t, string(cert)), newTestFile(t, string(key)), hash))
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	probes := freeAddress(t)
	startExporter(t, "--web.config.file="+string(config), "--web.probe-address="+probes)
	for path, want := range map[string]int{
		"/-/healthy": 200, "/-/ready": 200, "/metrics": 404, "/": 404, "/-/reload": 404,
	} {
		pgtest.Eventually(t, patience, path, func() (bool, string) {
			response, err := http.Get("http://" + probes + path)
			if err != nil {
				return false, err.Error()
			}
			response.Body.Close()
			return response.StatusCode == want, response.Status
		})
	}
}

// Failed TLS handshakes are logged in the exporter's format, and only at level debug.
func TestFailedHandshakesDoNotFillTheLog(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	config, _ := newTLS(t, "")
	e := startExporter(t, config)
	for range 10 {
		conn, err := net.Dial("tcp", strings.TrimPrefix(e.url, "http://"))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(conn, "this is no TLS"); err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(io.Discard, conn) // wait until the exporter has logged the error
		conn.Close()
	}
	debug := 0
	for line := range strings.Lines(e.log.String()) {
		if strings.Contains(line, `msg="HTTP server"`) && strings.Contains(line, "level=DEBUG") {
			debug++
		}
	}
	if debug != 10 || strings.Contains(e.log.String(), "level=ERROR") {
		t.Errorf("%d lines at level debug, want 10 and no error:\n%s", debug, e.log)
	}
}

func TestBrokenRenewalIsLoggedOnce(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	flag, client := newTLS(t, "")
	e := startExporter(t, flag)
	answers := func() bool {
		fresh := &http.Client{Transport: client.Transport.(*http.Transport).Clone()}
		defer fresh.CloseIdleConnections()
		response, err := fresh.Get(strings.Replace(e.url, "http", "https", 1) + "/-/healthy")
		return err == nil && response.Body.Close() == nil
	}
	if !answers() {
		t.Fatalf("no answer before the renewal:\n%s", e.log)
	}

	_, path, _ := strings.Cut(flag, "=")
	testFile(path).write(t, "tls_server_config: {cert_file: renewed.crt, key_file: renewed.key}")
	pgtest.Eventually(t, patience, "several handshakes fail", func() (bool, string) {
		return !answers() && strings.Count(e.log.String(), `msg="HTTP server"`) >= 3, e.log.String()
	})

	if log := e.log.String(); strings.Count(log, "level=ERROR") != 1 || !strings.Contains(log, "file="+path) {
		t.Errorf("want one error:\n%s", log)
	}
}

// Browsers must not guess the type of a response, and clients learn its length. The server must not list folders.
func TestHeadersOfEveryResponse(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	e := startExporter(t)
	for path, status := range map[string]int{
		"/": 200, "/metrics": 200, "/static/status.js": 200, "/-/healthy": 200, "/api/v1/locks": 200,
		"/api/v1/openapi.yaml": 200,
		"/api/v1/locks?x=1":    400, "/static/": 404, "/nothing": 404, "/-/reload": 405,
	} {
		response, err := http.Get(e.url + path)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if got := response.Header.Get("X-Content-Type-Options"); got != "nosniff" || response.StatusCode != status {
			t.Errorf("%s: %s, X-Content-Type-Options %q; want %d, nosniff", path, response.Status, got, status)
		}
		if response.ContentLength < 0 && !response.Uncompressed { // the client removes it when it decompresses
			t.Errorf("%s: no Content-Length", path)
		}
	}
}

// HTTP/2 needs a suite with AES-128.
func TestWebConfigWithWhichNoServerStartsIsRefused(t *testing.T) {
	cert, key, err := selfsigned.Certificate()
	if err != nil {
		t.Fatal(err)
	}
	text := fmt.Sprintf("tls_server_config: {cert_file: %s, key_file: %s, cipher_suites: [%s]}\n",
		newTestFile(t, string(cert)), newTestFile(t, string(key)), "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384")
	t.Setenv("LEADER_EXPORTER_DSN", "host=127.0.0.1")

	for more, isRefused := range map[string]bool{"": true, "http_server_config: {http2: false}": false} {
		var stderr strings.Builder
		flags := []string{"--config.check", "--web.config.file=" + string(newTestFile(t, text+more))}
		code := run(t.Context(), flags, io.Discard, &stderr)

		if (code != exitOK) != isRefused || strings.Contains(stderr.String(), "--web.config.file") != isRefused {
			t.Errorf("with %q, the check exits with %d: %s", more, code, &stderr)
		}
	}
}

func TestConfigCheckRefusesAClientCAWithoutACertificate(t *testing.T) {
	cert, key, err := selfsigned.Certificate()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEADER_EXPORTER_DSN", "host=127.0.0.1")
	block, _ := pem.Decode(cert)
	file := func(content string) string { return "client_ca_file: " + string(newTestFile(t, content)) }

	for _, c := range []struct {
		policy, ca string
		isRefused  bool
	}{
		{"RequireAndVerifyClientCert", file(""), true},
		{"RequireAndVerifyClientCert", file(string(block.Bytes)), true},
		{"RequireAndVerifyClientCert", file(string(key)), true},
		{"RequireAndVerifyClientCert", "client_ca: ca.crt", true},
		{"RequireAndVerifyClientCert", file(string(cert)), false},
		{"RequireAndVerifyClientCert", "", false}, // The system's CAs apply.
		{"VerifyClientCertIfGiven", file(""), false},
		{"RequireAnyClientCert", file(""), false},
	} {
		web := newTestFile(t, fmt.Sprintf("tls_server_config: {cert_file: %s, key_file: %s, client_auth_type: %s, %s}\n",
			newTestFile(t, string(cert)), newTestFile(t, string(key)), c.policy, c.ca))

		var stderr strings.Builder
		code := run(t.Context(), []string{"--config.check", "--web.config.file=" + string(web)}, io.Discard, &stderr)
		if (code != exitOK) != c.isRefused || strings.Contains(stderr.String(), "client_ca_file") != c.isRefused {
			t.Errorf("%+v: the check exits with %d: %s", c, code, &stderr)
		}
	}
}

func TestConfigCheckRefusesAddressesThatNoMachineHas(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", "host=127.0.0.1")
	const listen, probe = "--web.listen-address", "--web.probe-address"

	onLinux := map[string]string{"linux": probe}[runtime.GOOS]

	for flags, blamed := range map[string]string{
		listen + "=[::1]:80 " + probe + "=[0::1]:80": probe,
		probe + "=127.0.0.1:18861":                   onLinux,
		listen + "=\t127.0.0.1:80":                   listen,
		listen + "=18861":                            listen,
		listen + "=:99999":                           listen,
		listen + "=http://localhost:18861":           listen,
		listen + "=vsock://:port":                    listen,
		listen + "=:80 " + listen + "=0.0.0.0:http":  listen,
		probe + "=localhost":                         probe,
		probe + "=:18861":                            probe,

		listen + "=":                                    "",
		listen + "=:0 " + probe + "=:0":                 "",
		listen + "=vsock://:18861 " + probe + "=:18861": "",
		listen + "=192.0.2.1:80 " + probe + "=[::1]:80": "",
		listen + "=another-machine.invalid:18861":       "",
		"--web.systemd-socket " + probe + "=:18861":     "",
	} {
		var stderr strings.Builder
		code := run(t.Context(), strings.Split("--config.check "+flags, " "), io.Discard, &stderr)

		isNamed := strings.HasPrefix(stderr.String(), "leader-exporter: "+blamed+"=")
		if (code != exitOK) != (blamed != "") || isNamed != (blamed != "") {
			t.Errorf("with %s, the check exits with %d: %s", flags, code, &stderr)
		}
	}
}
