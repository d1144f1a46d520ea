package main

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/selfsigned"
)

const (
	// bundleSize is the number of certificates in a cloud's bundle.
	bundleSize = 114
	// chartMemoryLimit is the GOMEMLIMIT, in bytes, that the exporter derives from the Helm chart's limit.
	chartMemoryLimit = (chartLimit << 20) / 3 * 2
)

// measureBundle measures the memory of many targets that verify their server with a cloud's bundle of certificates.
func measureBundle(ctx context.Context, b *bench) error {
	cert, key, err := selfsigned.Certificate()
	if err != nil {
		return err
	}

	others, err := unrelatedRoots(bundleSize - 1)
	if err != nil {
		return err
	}

	options := serverOptions(0)
	options.Settings["ssl"] = "on"
	options.Files = map[string]string{"server.crt": string(cert), "server.key": string(key)}

	withBundle, err := b.peakWithRoots(ctx, options, append(others, cert...))
	if err != nil {
		return err
	}

	withOne, err := b.peakWithRoots(ctx, options, cert)
	if err != nil {
		return err
	}

	return b.add(row{
		what: fmt.Sprintf("Peak memory, %d servers and %d root certificates", b.plan.targets, bundleSize), unit: "MiB",
		ours: samples{withBundle}, alternative: "one certificate", theirs: samples{withOne}, maxValue: 160,
	})
}

// unrelatedRoots returns certificates as PEM that vouch for no server. Each has about 1.5 kB, like those of a cloud.
func unrelatedRoots(count int) ([]byte, error) {
	key, err := rsa.GenerateKey(rand.Reader, 2560)
	if err != nil {
		return nil, err
	}

	var bundle []byte
	for n := range count {
		template := &x509.Certificate{
			SerialNumber: big.NewInt(int64(n + 1)), NotAfter: time.Now().Add(time.Hour),
			IsCA: true, BasicConstraintsValid: true,
			Subject: pkix.Name{
				Country: []string{"US"}, Organization: []string{"Example Cloud Services, Inc."},
				OrganizationalUnit: []string{"Example Databases"}, CommonName: fmt.Sprint("Root CA of the region ", n),
			},
		}
		signed, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
		if err != nil {
			return nil, err
		}

		bundle = append(bundle, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})...)
	}

	return bundle, nil
}

// peakWithRoots returns the peak memory, in MiB, of an exporter whose targets all trust these certificates.
func (b *bench) peakWithRoots(ctx context.Context, options pgserver.Options, roots []byte) (float64, error) {
	server, err := pgserver.Start(ctx, b.template, options)
	if err != nil {
		return 0, err
	}

	bed := &testbed{server: server, postmaster: server.Process().PID()}
	defer bed.close(context.WithoutCancel(ctx))

	file, err := b.writeVerifyingTargets(server, roots)
	if err != nil {
		return 0, err
	}

	err = bed.start(ctx, func(address string) (*exec.Cmd, error) {
		cmd := exec.Command(b.exporter, "--config.file="+file, "--web.listen-address="+address, patientPolls)
		cmd.Env = append(os.Environ(), fmt.Sprint("GOMEMLIMIT=", chartMemoryLimit))
		return cmd, nil
	}, func(page string) bool { return polledTargets(page) == b.plan.targets })
	if err != nil {
		return 0, err
	}

	// Within a minute, each target logs in twice more.
	if _, err := b.cpuPerMinute(ctx, map[watcher]*testbed{{}: bed}); err != nil {
		return 0, err
	}

	return peakMiB(bed.exporter.PID())
}

// writeVerifyingTargets writes a configuration file whose targets have sslmode=verify-full, and returns its path.
func (b *bench) writeVerifyingTargets(server *pgserver.Server, roots []byte) (string, error) {
	file := filepath.Join(b.folder, "roots.pem")
	if err := os.WriteFile(file, roots, 0o600); err != nil {
		return "", err
	}

	dsn := strings.Replace(server.DSN("postgres"), "sslmode=disable", "sslmode=verify-full&sslrootcert="+file, 1)

	return b.writeTargets(dsn, b.plan.targets, "")
}
