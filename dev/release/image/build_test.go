package main

import (
	"archive/tar"
	"bytes"
	"debug/buildinfo"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

const version = "0.1.0-test"

// built runs "make image", and returns the folder with its results.
func built(t *testing.T) (dist string) {
	t.Helper()
	dist = t.TempDir()
	runMake(t, "image", "DIST="+dist)
	return dist
}

// pushed runs "make image" and "make image-push" with a registry of its own, and returns the name of the image.
func pushed(t *testing.T) name.Tag {
	t.Helper()
	_, tag := startRegistry(t, true, false)
	runMake(t, "image-push", "DIST="+built(t), "IMAGE="+tag.Repository.Name())
	return tag
}

func runMake(t *testing.T, args ...string) {
	t.Helper()
	cmd := exec.Command("make", append([]string{"-C", "../../..", "RELEASE_VERSION=" + version}, args...)...)
	if os.Getenv("ALL_PLATFORMS") == "" {
		cmd.Args = append(cmd.Args, "RELEASE_MACHINES=linux/"+runtime.GOARCH)
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
}

// pull checks the image for each platform and returns the one for this machine.
func pull(t *testing.T, tag name.Tag) (mine v1.Image) {
	t.Helper()
	index, err := remote.Index(tag)
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := index.IndexManifest()
	if err != nil {
		t.Fatal(err)
	}
	var platforms []string
	for _, descriptor := range manifest.Manifests {
		platforms = append(platforms, descriptor.Platform.String())
		image, err := index.Image(descriptor.Digest)
		if err != nil {
			t.Fatal(err)
		}
		if descriptor.Platform.Architecture == runtime.GOARCH {
			mine = image
		}
		checkSize(t, image)
		checkLicences(t, image)
		referrers, err := remote.Referrers(tag.Digest(descriptor.Digest.String()))
		if err != nil {
			t.Fatal(err)
		}
		if attached, err := referrers.IndexManifest(); err != nil || len(attached.Manifests) != 1 ||
			attached.Manifests[0].ArtifactType != sbom {
			t.Errorf("%v: %+v, %v are attached, want the SBOM", descriptor.Platform, attached, err)
		}
	}
	want := "linux/" + runtime.GOARCH
	if os.Getenv("ALL_PLATFORMS") != "" {
		want = "linux/amd64 linux/arm64"
	}
	if got := strings.Join(platforms, " "); got != want {
		t.Errorf("the image is for %s", got)
	}
	return mine
}

// After an installation, Helm prints a command that runs in the image.
func TestChartNamesTheProgramOfTheImage(t *testing.T) {
	notes, err := os.ReadFile("../../../deploy/helm/leader-exporter/templates/NOTES.txt")
	if want := " -- /" + binaryPath + " check\n"; err != nil || !strings.Contains(string(notes), want) {
		t.Errorf("the notes of the chart do not contain %q: %v\n%s", want, err, notes)
	}
}

func checkSize(t *testing.T, image v1.Image) {
	t.Helper()
	manifest, err := image.Manifest()
	if err != nil {
		t.Fatal(err)
	}
	var size int64
	for _, layer := range manifest.Layers {
		size += layer.Size
	}
	t.Logf("%.1f MB", float64(size)/1e6)
	if size > 25e6 {
		t.Errorf("the image has %d bytes", size)
	}
}

// checkLicences requires our licence, and a paragraph for the certificates and for each module that the binary names.
func checkLicences(t *testing.T, image v1.Image) {
	t.Helper()
	ours, err := os.ReadFile("../../../LICENSE")
	if err != nil || !bytes.Equal(fileOf(t, image, docPath+"LICENSE"), ours) {
		t.Errorf("the image does not have our licence: %v", err)
	}

	program, err := buildinfo.Read(bytes.NewReader(fileOf(t, image, binaryPath)))
	if err != nil || len(program.Deps) == 0 {
		t.Fatalf("the binary names no modules: %v", err)
	}
	copyright := string(fileOf(t, image, docPath+"copyright"))
	_, paragraph, _ := strings.Cut(copyright, "\n\nFiles: "+caPath+"\n")
	if !strings.Contains(paragraph, "\nLicense: MPL-2.0\n") {
		t.Errorf("the image does not have the licence of its certificates: %q", paragraph)
	}
	for _, module := range program.Deps {
		if !strings.Contains(copyright, "\nFiles: "+module.Path+"/*\n") {
			t.Errorf("the image does not have the licence of %s", module.Path)
		}
	}
}

func fileOf(t *testing.T, image v1.Image, path string) []byte {
	t.Helper()
	root := mutate.Extract(image)
	defer root.Close()

	files := tar.NewReader(root)
	for {
		header, err := files.Next()
		if err != nil {
			t.Fatalf("the image has no %s: %v", path, err)
		}
		if header.Name == path {
			break
		}
	}

	content, err := io.ReadAll(files)
	if err != nil {
		t.Fatal(err)
	}
	return content
}
