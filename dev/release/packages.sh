#!/bin/sh
# Usage: dev/release/packages.sh VERSION MACHINE...
#
# Builds the deb and rpm packages for the machines, such as linux/amd64, from the binaries in dist/bin. It expects nfpm
# in bin/, and the time of the commit in SOURCE_DATE_EPOCH.
set -eu
umask 022

version=$1
shift
files=dist/package
rm -rf "$files"
mkdir -p "$files"

# The manual and the completion come from the flags. This also works on a machine that cannot run the binaries in dist.
go build -ldflags "-s -w -X github.com/prometheus/common/version.Version=$version" -o "$files/leader-exporter" \
	./cmd/leader-exporter
for shell in bash zsh fish; do
	"$files/leader-exporter" completion $shell >"$files/completion.$shell"
done
"$files/leader-exporter" manual | gzip -9 -n >"$files/leader-exporter.1.gz"
rm "$files/leader-exporter"

dev/release/share.sh "$files/share"

gzip -9 -n <CHANGELOG.md >"$files/changelog.gz"
gzip -9 -n >"$files/changelog.Debian.gz" <<EOF
leader-exporter ($(echo "$version" | sed 's/-/~/')-1) stable; urgency=medium

  * See changelog.gz.

 -- $(sed -n 's/^maintainer: //p' deploy/package/nfpm.yaml)  $(LC_ALL=C date -u -R -d "@$SOURCE_DATE_EPOCH")
EOF
go -C dev run ./release/copyright ../cmd/leader-exporter >"$files/copyright"

for machine; do
	for format in deb rpm; do
		MACHINE=${machine#*/} VERSION=$version \
			bin/nfpm package --config deploy/package/nfpm.yaml --packager "$format" --target dist/
	done
done
