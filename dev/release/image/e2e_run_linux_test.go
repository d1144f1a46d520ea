package main

import (
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/selfsigned"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

const patience = 20 * time.Second

func TestPulledImageServesMetricsInAnEmptyRoot(t *testing.T) {
	image := pull(t, pushed(t))
	if os.Geteuid() != 0 {
		t.Skip("only root can change the root folder")
	}
	root := unpack(t, image)
	cert, key, err := selfsigned.Certificate()
	if err != nil {
		t.Fatal(err)
	}
	server := pgtest.Cluster(t, pgserver.Options{
		Settings: map[string]string{"ssl": "on", "ssl_cert_file": "server.crt", "ssl_key_file": "server.key"},
		Files:    map[string]string{"server.crt": string(cert), "server.key": string(key)},
	})
	db := &pgtest.DB{DSN: server.DSN("postgres")}
	if _, err := db.Connect(t).Exec(t.Context(), "SELECT pg_advisory_lock(1886156915, 1)"); err != nil {
		t.Fatal(err)
	}
	dsn := strings.Replace(db.DSN, "sslmode=disable", "sslmode=verify-full", 1)

	// The image contains the certificates of public authorities, which did not sign that of the test.
	e := start(t, image, root, dsn)
	pgtest.Eventually(t, patience, "the exporter refuses the certificate", func() (bool, string) {
		return strings.Contains(e.log.String(), x509.UnknownAuthorityError{}.Error()), e.log.String()
	})
	e.stop(t)

	if err := os.WriteFile(filepath.Join(root, caPath), cert, 0o644); err != nil {
		t.Fatal(err)
	}
	e = start(t, image, root, dsn)
	e.awaitMetric(t, `(?m)^leader_lock_held\{.*\} 1$`)
	e.awaitMetric(t, `(?m)^leader_exporter_history_last_save_successful 1$`)
	e.stop(t)
	history, err := os.ReadFile(filepath.Join(root, volumePath, "history"))
	if err != nil || !strings.Contains(string(history), `"lock":"background-leader"`) {
		t.Errorf("the history on the volume: %v\n%s", err, history)
	}
}

// unpack writes the files of the image to a new folder.
func unpack(t *testing.T, image v1.Image) (root string) {
	t.Helper()
	root = t.TempDir()
	files := mutate.Extract(image)
	defer files.Close()
	untar := exec.Command("tar", "--extract", "--numeric-owner", "--same-owner", "--same-permissions", "--directory", root)
	untar.Stdin = files
	if out, err := untar.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return root
}

// exporter is a running container, as far as files and users are concerned.
type exporter struct {
	process *child.Child
	log     *syncbuf.Buffer
}

// start runs the entry point of the image as the user of the image, with no files but those in root.
func start(t *testing.T, image v1.Image, root, dsn string) *exporter {
	t.Helper()
	config, err := image.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	user := &syscall.Credential{}
	if _, err := fmt.Sscanf(config.Config.User, "%d:%d", &user.Uid, &user.Gid); err != nil || user.Uid != 65534 {
		t.Fatalf("the user of the image is %q: %v", config.Config.User, err)
	}
	e := &exporter{log: &syncbuf.Buffer{}}
	cmd := exec.Command(config.Config.Entrypoint[0], "--web.listen-address=127.0.0.1:0",
		"--history.path=/"+volumePath+"history")
	cmd.Dir = config.Config.WorkingDir
	cmd.Env = []string{"LEADER_EXPORTER_DSN=" + dsn}
	cmd.Stderr = e.log
	cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: root, Credential: user}
	if e.process, err = child.Start(cmd, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.stop(t) })
	return e
}

// stop stops the exporter as "docker stop" does.
func (e *exporter) stop(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if err := e.process.Stop(ctx, syscall.SIGTERM); err != nil {
		t.Error(err)
	}
	if err := e.process.Err(); err != nil {
		t.Errorf("%v\n%s", err, e.log)
	}
}

// awaitMetric waits until a line of /metrics matches the pattern.
func (e *exporter) awaitMetric(t *testing.T, pattern string) {
	t.Helper()
	pgtest.Eventually(t, patience, pattern, func() (bool, string) {
		address := regexp.MustCompile(`msg="Listening on" address=(\S+)`).FindStringSubmatch(e.log.String())
		if address == nil {
			return false, e.log.String()
		}
		response, err := http.Get("http://" + address[1] + "/metrics")
		if err != nil {
			return false, err.Error()
		}
		defer response.Body.Close()
		page, err := io.ReadAll(response.Body)
		return err == nil && regexp.MustCompile(pattern).Match(page), string(page)
	})
}
