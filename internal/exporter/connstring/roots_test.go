package connstring_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"weak"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/selfsigned"
	"github.com/plexsphere/leader-exporter/internal/testing/userinput"
)

// certificate returns a new certificate for 127.0.0.1 and its key as PEM.
func certificate(t *testing.T) (cert, key string) {
	t.Helper()
	certPEM, keyPEM, err := selfsigned.Certificate()
	if err != nil {
		t.Fatal(err)
	}

	return string(certPEM), string(keyPEM)
}

// bundle returns two new certificates as PEM.
func bundle(t *testing.T) string {
	t.Helper()
	first, _ := certificate(t)
	second, _ := certificate(t)

	return first + second
}

func connConfig(t *testing.T, dsn string) *pgx.ConnConfig {
	t.Helper()
	settings, err := connstring.Source{DSN: dsn}.ConnConfig()
	if err != nil {
		t.Fatal(err)
	}

	return settings
}

func overwrite(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// rootOrigins has each way to name the root certificates. A function returns the keys that the connection string needs,
// and the file that pgx then reads.
func rootOrigins() map[string]func(*testing.T) (keys, file string) {
	return map[string]func(*testing.T) (string, string){
		"sslrootcert": func(t *testing.T) (string, string) {
			t.Helper()
			file := userinput.File(t, "")
			return "sslrootcert=" + file, file
		},
		"PGSSLROOTCERT": func(t *testing.T) (string, string) {
			t.Helper()
			file := userinput.File(t, "")
			t.Setenv("PGSSLROOTCERT", file)
			return "", file
		},
		"home directory": func(t *testing.T) (string, string) {
			t.Helper()
			home := t.TempDir()
			t.Setenv("HOME", home)
			return "", filepath.Join(home, ".postgresql", "root.crt")
		},
		"service file": func(t *testing.T) (string, string) {
			t.Helper()
			file := userinput.File(t, "")
			return "service=db servicefile=" + userinput.File(t, "[db]\nsslrootcert="+file+"\n"), file
		},
	}
}

func TestConnectionsShareEqualRootCertificates(t *testing.T) {
	for name, origin := range rootOrigins() {
		t.Run(name, func(t *testing.T) {
			keys, file := origin(t)
			roots := bundle(t)
			overwrite(t, file, roots)

			first := connConfig(t, "host=a sslmode=verify-full "+keys).TLSConfig.RootCAs
			other := connConfig(t, "host=b sslmode=verify-full sslrootcert="+userinput.File(t, bundle(t)))
			again := connConfig(t, "host=c,d sslmode=verify-ca "+keys)
			copied := connConfig(t, "host=e sslmode=require sslrootcert="+userinput.File(t, roots))

			for i, got := range []*tls.Config{again.TLSConfig, again.Fallbacks[0].TLSConfig, copied.TLSConfig} {
				if first == nil || got.RootCAs != first || got.ClientCAs != first {
					t.Errorf("connection %d has its own copy of the certificates", i)
				}
			}

			if other.TLSConfig.RootCAs.Equal(first) {
				t.Error("a target has the certificates of another file")
			}
		})
	}
}

func TestRootCertificatesThatNobodyUsesAreFreed(t *testing.T) {
	dsn := "host=h sslmode=verify-full sslrootcert=" + userinput.File(t, bundle(t))
	roots := weak.Make(connConfig(t, dsn).TLSConfig.RootCAs)

	runtime.GC()

	if roots.Value() != nil {
		t.Error("the certificates are still in memory")
	}
}

// tlsServer starts a server. It returns its connection string without sslmode, and its certificate.
func tlsServer(t *testing.T) (dsn, cert string) {
	t.Helper()
	cert, key := certificate(t)
	server := pgtest.Cluster(t, pgserver.Options{
		Settings: map[string]string{"ssl": "on"},
		Files:    map[string]string{"server.crt": cert, "server.key": key},
	})

	return fmt.Sprintf("host=127.0.0.1 port=%d user=postgres dbname=postgres", server.Port()), cert
}

// trusts reports whether a new connection accepts the server. An accepted one stays open until the test ends.
func trusts(t *testing.T, dsn string) bool {
	t.Helper()
	conn, err := pgconn.ConnectConfig(t.Context(), &connConfig(t, dsn).Config)
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		return false
	}

	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Conn().Close() })

	return true
}

// Both files have the same number of certificates, and differ in only one.
func TestEachConnectionTrustsOnlyWhatItsFileHasNow(t *testing.T) {
	server, cert := tlsServer(t)
	common := bundle(t)
	stranger, _ := certificate(t)
	right := common + cert
	wrong := common + stranger

	for _, mode := range []string{"require", "verify-ca", "verify-full"} {
		for name, origin := range rootOrigins() {
			t.Run(mode+"/"+name, func(t *testing.T) {
				keys, file := origin(t)
				dsn := server + " sslmode=" + mode + " "

				for i, roots := range []string{right, wrong, right} {
					overwrite(t, file, roots)

					if got := trusts(t, dsn+keys); got != (roots == right) {
						t.Errorf("version %d of the file: the server is trusted: %v", i, got)
					}

					if trusts(t, dsn+"sslrootcert="+userinput.File(t, wrong)) {
						t.Errorf("version %d of the file: a target with another file trusts the server", i)
					}
				}
			})
		}
	}
}

func TestSharedRootsStillNeedTheRightHostName(t *testing.T) {
	server, cert := tlsServer(t)
	dsn := server + " sslmode=verify-full sslrootcert=" + userinput.File(t, cert)
	if !trusts(t, dsn) {
		t.Fatal("the right name is refused")
	}

	other := connConfig(t, dsn+" host=localhost")
	other.LookupFunc = func(context.Context, string) ([]string, error) {
		return []string{"127.0.0.1"}, nil // a firewall may drop connections to ::1
	}
	_, err := pgconn.ConnectConfig(t.Context(), &other.Config)
	if !errors.As(err, new(x509.HostnameError)) {
		t.Errorf("error %v, want one about the host name", err)
	}
}
