// Command pack packs the binaries in dist/bin into one archive per platform. Its arguments are more files and folders
// for each archive. "make archives" calls it.
package main

import (
	"bytes"
	"compress/gzip"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/dev/release/archive"
)

func main() {
	dist := flag.String("dist", "dist", "folder of the binaries and of the archives")
	version := flag.String("version", "", "version of leader-exporter")
	flag.Parse()
	if err := run(*dist, *version, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "pack:", err)
		os.Exit(1)
	}
}

func run(dist, version string, more []string) error {
	seconds, err := strconv.ParseInt(os.Getenv("SOURCE_DATE_EPOCH"), 10, 64)
	if err != nil {
		return fmt.Errorf("read SOURCE_DATE_EPOCH: %w", err)
	}
	binaries, err := filepath.Glob(filepath.Join(dist, "bin", "*_*", "leader-exporter*"))
	if err != nil {
		return err
	}
	for _, binary := range binaries {
		platform := strings.Replace(filepath.Base(filepath.Dir(binary)), "_", "-", 1)
		name := fmt.Sprintf("leader-exporter-%s.%s", version, platform)
		files := []archive.File{{Name: name + "/", Mode: os.ModeDir | 0o755}}
		for _, path := range append([]string{binary}, more...) {
			mode := os.FileMode(0o644)
			if path == binary {
				mode = 0o755
			}
			entries, err := read(path, name, mode)
			if err != nil {
				return err
			}
			files = append(files, entries...)
		}
		if err := write(filepath.Join(dist, name), platform, time.Unix(seconds, 0), files); err != nil {
			return err
		}
	}
	return nil
}

// read returns the entries for a file, or for a folder with all its files, below the archive's folder parent. The files
// get this mode.
func read(path, parent string, mode os.FileMode) (files []archive.File, _ error) {
	outer := os.DirFS(filepath.Dir(path))
	err := fs.WalkDir(outer, filepath.Base(path), func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			files = append(files, archive.File{Name: parent + "/" + name + "/", Mode: os.ModeDir | 0o755})
			return nil
		}

		content, err := fs.ReadFile(outer, name)
		files = append(files, archive.File{Name: parent + "/" + name, Mode: mode, Content: content})
		return err
	})
	return files, err
}

// write writes a zip file for Windows, and a compressed tar file for other platforms.
func write(path, platform string, modified time.Time, files []archive.File) error {
	var content bytes.Buffer
	if strings.HasPrefix(platform, "windows") {
		if err := archive.Zip(&content, modified, files); err != nil {
			return err
		}
		return os.WriteFile(path+".zip", content.Bytes(), 0o644)
	}
	compressed, err := gzip.NewWriterLevel(&content, gzip.BestCompression)
	if err != nil {
		return err
	}
	if err := archive.Tar(compressed, modified, files); err != nil {
		return err
	}
	if err := compressed.Close(); err != nil {
		return err
	}
	return os.WriteFile(path+".tar.gz", content.Bytes(), 0o644)
}
