// Command image builds the container image of leader-exporter, without a container engine. "make image" calls it.
//
// Its arguments are architectures. It reads their binaries, SBOMs and licences in the folder dist, and writes there:
//
//   - image: an OCI image layout for all platforms, with the SBOMs attached
//   - leader-exporter-VERSION.linux-ARCH.docker.tar: a file for "docker load" and "podman load"
//
// With -push, it pushes the layout to a registry instead.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"syscall"
	"time"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	dist := flag.String("dist", "dist", "folder of the binaries and of the result")
	repository := flag.String("repository", "", "name of the image without its tag")
	version := flag.String("version", "", "version of leader-exporter, and tag of the image")
	revision := flag.String("revision", "", "commit of the source code")
	isPush := flag.Bool("push", false, "push the image instead of building it")
	flag.Parse()
	layoutFolder := filepath.Join(*dist, "image")
	if *isPush {
		return push(ctx, layoutFolder, *repository)
	}
	seconds, err := strconv.ParseInt(os.Getenv("SOURCE_DATE_EPOCH"), 10, 64)
	if err != nil {
		return fmt.Errorf("read SOURCE_DATE_EPOCH: %w", err)
	}
	b := build{
		dist: *dist, repository: *repository, version: *version, revision: *revision, created: time.Unix(seconds, 0).UTC(),
	}
	if flag.NArg() == 0 {
		return errors.New("name an architecture, such as amd64")
	}
	return b.write(layoutFolder, flag.Args())
}
