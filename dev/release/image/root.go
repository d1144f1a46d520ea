package main

import (
	"bytes"
	"compress/gzip"
	"encoding/pem"
	"io"
	"slices"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"

	"github.com/plexsphere/leader-exporter/dev/release/archive"
)

const (
	nobody     = 65534                     // the user and the group of the exporter
	binaryPath = "usr/bin/leader-exporter" // on the default PATH, so that "docker exec" finds it
	caPath     = "etc/ssl/certs/ca-certificates.crt"
	docPath    = "usr/share/doc/leader-exporter/"
	volumePath = "var/lib/leader-exporter/" // belongs to nobody, so that a new volume at this path does too
)

// certificatesParagraph ends the file copyright. The packages and archives have no certificates.
const certificatesParagraph = `
Files: ` + caPath + `
Copyright: Mozilla Contributors
Comment: These are Mozilla's root certificates, from the Go module golang.org/x/crypto/x509roots/fallback. Their source
 is the file lib/ckfw/builtins/certdata.txt of NSS: https://github.com/mozilla/nss
License: MPL-2.0
 The text of this licence is on https://mozilla.org/MPL/2.0/
`

// layers returns the layers of the root file system. The first one changes only with the certificates.
func layers(binary, licence, copyright []byte) ([]v1.Layer, error) {
	var layers []v1.Layer
	for _, files := range [][]archive.File{
		{
			{Name: "etc/", Mode: 0o755},
			{Name: "etc/ssl/", Mode: 0o755},
			{Name: "etc/ssl/certs/", Mode: 0o755},
			{Name: caPath, Mode: 0o644, Content: certificates()},
			{Name: "var/", Mode: 0o755},
			{Name: "var/lib/", Mode: 0o755},
			{Name: volumePath, Mode: 0o750, Owner: nobody},
		},
		{
			{Name: "usr/", Mode: 0o755},
			{Name: "usr/bin/", Mode: 0o755},
			{Name: binaryPath, Mode: 0o755, Content: binary},
			{Name: "usr/share/", Mode: 0o755},
			{Name: "usr/share/doc/", Mode: 0o755},
			{Name: docPath, Mode: 0o755},
			{Name: docPath + "LICENSE", Mode: 0o644, Content: licence},
			{Name: docPath + "copyright", Mode: 0o644, Content: slices.Concat(copyright, []byte(certificatesParagraph))},
		},
	} {
		var content bytes.Buffer
		if err := archive.Tar(&content, time.Unix(0, 0), files); err != nil {
			return nil, err
		}
		layer, err := tarball.LayerFromOpener(
			func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(content.Bytes())), nil },
			tarball.WithMediaType(types.OCILayer), tarball.WithCompressionLevel(gzip.BestCompression),
			tarball.WithCompressedCaching)
		if err != nil {
			return nil, err
		}
		layers = append(layers, layer)
	}
	return layers, nil
}

// certificates returns Mozilla's root certificates as PEM. It omits those that Mozilla no longer trusts for new
// certificates, because a PEM file cannot express that condition.
func certificates() []byte {
	var text bytes.Buffer
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			text.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}))
		}
	}
	return text.Bytes()
}
