#!/bin/sh
# Usage: dev/release/share.sh FOLDER
#
# Copies what the packages have in /usr/share/leader-exporter, and the archives beside the binary, into the folder.
set -eu

share=$1
mkdir -p "$share/dashboards" "$share/docs/runbooks" "$share/examples/python"

# prometheus.yml expects the rules in its own folder.
cp deploy/prometheus/prometheus.yml deploy/prometheus/*.rules.yaml alerts/alertmanager.example.yml "$share"
cp dashboards/fleet.json dashboards/deployment.json "$share/dashboards"

# The runbooks and what they link to keep their places, so that those links work without the repository.
cp docs/runbooks/*.md "$share/docs/runbooks"
cp docs/*.md "$share/docs"
cp README.md CHANGELOG.md SECURITY.md "$share"
cp examples/python/replica.py "$share/examples/python"
