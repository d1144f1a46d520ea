package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

const (
	refName = "org.opencontainers.image.ref.name" // annotation that contains the tag of an image in a layout
	sbom    = "application/vnd.cyclonedx+json"
)

// build describes the images to build.
type build struct {
	dist       string
	repository string
	version    string
	revision   string
	created    time.Time
}

// write builds the image for each platform and writes the layout and the files for "docker load".
func (b build) write(folder string, architectures []string) error {
	tag, err := name.NewTag(b.repository + ":" + b.version)
	if err != nil {
		return err
	}
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	var sboms []v1.Image
	for _, arch := range architectures {
		image, err := b.image(arch)
		if err != nil {
			return err
		}
		if err := tarball.WriteToFile(b.path(arch, "docker.tar"), tag, image); err != nil {
			return fmt.Errorf("write the file for docker load: %w", err)
		}
		platform := v1.Platform{OS: "linux", Architecture: arch}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add: image, Descriptor: v1.Descriptor{Platform: &platform},
		})
		artifact, err := b.sbom(arch, image)
		if err != nil {
			return err
		}
		sboms = append(sboms, artifact)
	}
	annotated, ok := mutate.Annotations(index, b.labels()).(v1.ImageIndex)
	if !ok {
		return errors.New("annotate the index: the result is not an index")
	}
	return b.writeLayout(folder, annotated, sboms)
}

// writeLayout replaces the folder by an image layout.
func (b build) writeLayout(folder string, index v1.ImageIndex, sboms []v1.Image) error {
	if err := os.RemoveAll(folder); err != nil {
		return err
	}
	path, err := layout.Write(folder, empty.Index)
	if err != nil {
		return fmt.Errorf("write the image layout: %w", err)
	}
	if err := path.AppendIndex(index, layout.WithAnnotations(map[string]string{refName: b.version})); err != nil {
		return fmt.Errorf("write the image layout: %w", err)
	}
	for _, artifact := range sboms {
		if err := path.AppendImage(artifact); err != nil {
			return fmt.Errorf("write the image layout: %w", err)
		}
	}
	digest, err := index.Digest()
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stdout, "built %s:%s@%s\n", b.repository, b.version, digest)
	return nil
}

// path returns the path of a release file for a platform.
func (b build) path(arch, extension string) string {
	return filepath.Join(b.dist, fmt.Sprintf("leader-exporter-%s.linux-%s.%s", b.version, arch, extension))
}

// image returns the image for one platform.
func (b build) image(arch string) (v1.Image, error) {
	binary, err := os.ReadFile(filepath.Join(b.dist, "bin", "linux_"+arch, "leader-exporter"))
	if err != nil {
		return nil, err
	}
	licence, err := os.ReadFile(filepath.Join(b.dist, "licences", "LICENSE"))
	if err != nil {
		return nil, err
	}
	copyright, err := os.ReadFile(filepath.Join(b.dist, "licences", "copyright"))
	if err != nil {
		return nil, err
	}

	layers, err := layers(binary, licence, copyright)
	if err != nil {
		return nil, err
	}
	image := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err = mutate.ConfigFile(image, &v1.ConfigFile{
		OS: "linux", Architecture: arch, Created: v1.Time{Time: b.created}, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{
			User: fmt.Sprintf("%d:%d", nobody, nobody), Entrypoint: []string{"/" + binaryPath}, WorkingDir: "/",
			ExposedPorts: map[string]struct{}{"18861/tcp": {}}, Labels: b.labels(),
		},
	})
	if err != nil {
		return nil, err
	}
	image, err = mutate.AppendLayers(image, layers...)
	if err != nil {
		return nil, err
	}
	annotated, ok := mutate.Annotations(image, b.labels()).(v1.Image)
	if !ok {
		return nil, errors.New("annotate the image: the result is not an image")
	}
	return annotated, nil
}

// labels returns the labels of the image, which are also the annotations of its manifests.
func (b build) labels() map[string]string {
	const source = "https://github.com/plexsphere/leader-exporter"
	return map[string]string{
		"org.opencontainers.image.title":         "leader-exporter",
		"org.opencontainers.image.description":   "Shows in Prometheus which replica holds a PostgreSQL advisory lock",
		"org.opencontainers.image.licenses":      "Apache-2.0",
		"org.opencontainers.image.source":        source,
		"org.opencontainers.image.documentation": source + "/blob/main/docs/install.md#container-image",
		"org.opencontainers.image.version":       b.version,
		"org.opencontainers.image.revision":      b.revision,
		"org.opencontainers.image.created":       b.created.Format(time.RFC3339),
	}
}

// sbom returns an artifact with the SBOM of an image. It refers to the image, so that registries list it there.
func (b build) sbom(arch string, image v1.Image) (v1.Image, error) {
	content, err := os.ReadFile(b.path(arch, "cdx.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: run make sbom", err)
	}
	if err != nil {
		return nil, err
	}
	subject, err := partial.Descriptor(image)
	if err != nil {
		return nil, err
	}
	artifact := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), sbom)
	artifact, err = mutate.AppendLayers(artifact, static.NewLayer(content, sbom))
	if err != nil {
		return nil, err
	}
	referrer, ok := mutate.Subject(artifact, *subject).(v1.Image)
	if !ok {
		return nil, errors.New("attach the SBOM: the result is not an image")
	}
	return referrer, nil
}
