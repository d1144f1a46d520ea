package chart_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/selfsigned"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// cluster is an API server of Kubernetes on loopback, as seen from one namespace. It knows the resources of the
// Prometheus Operator. No controllers run, and so no pods.
type cluster struct{ kubeconfig, namespace string }

func startCluster(t *testing.T) cluster {
	t.Helper()
	cert, key, err := selfsigned.Certificate()
	if err != nil {
		t.Fatal(err)
	}
	certFile, keyFile, token := write(t, string(cert)), write(t, string(key)), rand.Text()
	etcd, address := "http://"+freeAddress(t), freeAddress(t)
	host, port, _ := net.SplitHostPort(address)
	serve(t, installed(t, "bin/etcd"), "--data-dir="+t.TempDir(), "--listen-client-urls="+etcd,
		"--advertise-client-urls="+etcd, "--listen-peer-urls=http://"+freeAddress(t))
	log := serve(t, installed(t, "bin/kube-apiserver"), "--etcd-servers="+etcd, "--bind-address="+host,
		"--advertise-address="+host, "--secure-port="+port, "--endpoint-reconciler-type=none",
		"--tls-cert-file="+certFile, "--tls-private-key-file="+keyFile,
		"--token-auth-file="+write(t, token+",admin,1,system:masters"), "--authorization-mode=RBAC",
		"--service-account-key-file="+certFile, "--service-account-signing-key-file="+keyFile,
		"--service-account-issuer=https://"+address, "--service-cluster-ip-range=10.0.0.0/24")
	c := cluster{namespace: "default", kubeconfig: write(t, fmt.Sprintf(`
clusters: [{name: test, cluster: {server: "https://%s", certificate-authority: %q}}]
users: [{name: test, user: {token: %q}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test`, address, certFile, token))}
	pgtest.Eventually(t, 3*time.Minute, "the API server is ready", func() (bool, string) {
		conn, err := net.Dial("tcp", address) // cheaper than kubectl
		if err == nil {
			conn.Close()
			_, _, err = c.try(t, "kubectl", "get", "--raw=/readyz")
		}
		return err == nil, log.String()
	})
	c.run(t, "kubectl", "create", "--filename="+write(t, encode(t, definitions())))
	pgtest.Eventually(t, patience, "the API server knows the operator's resources", func() (bool, string) {
		_, problems, err := c.try(t, "kubectl", "get", "podmonitors,servicemonitors,prometheusrules,alertmanagerconfigs")
		return err == nil, problems
	})
	return c
}

// in creates a namespace that enforces the strictest standard for pods.
func (c cluster) in(t *testing.T, namespace string) cluster {
	t.Helper()
	c.namespace = namespace
	c.run(t, "kubectl", "create", "--validate=false", "--filename="+write(t, fmt.Sprintf(`
apiVersion: v1
kind: Namespace
metadata: {name: %s, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}`, namespace)))
	return c
}

// try runs kubectl or helm.
func (c cluster) try(t *testing.T, program string, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	return client(t, program, append(args, "--kubeconfig="+c.kubeconfig, "--namespace="+c.namespace)...)
}

// run also fails the test if the server warns, for example of an unknown field.
func (c cluster) run(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, problems, err := c.try(t, program, args...)
	if err != nil || strings.Contains(problems, "Warning") {
		t.Fatalf("%s %s: %v\n%s", program, args, err, problems)
	}
	return out
}

// serve runs a server until the test ends, and returns its log.
func serve(t *testing.T, program string, args ...string) *syncbuf.Buffer {
	t.Helper()
	log := &syncbuf.Buffer{}
	command := exec.Command(program, args...)
	command.Stdout, command.Stderr = log, log
	server, err := child.Start(command, syscall.SIGKILL)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Stop(context.Background(), syscall.SIGKILL) })
	return log
}

func freeAddress(t *testing.T) string {
	t.Helper()
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	return address
}
