apiVersion: v2
name: leader-exporter
description: Shows which replica of a service leads, and exports it to Prometheus
type: application
# Those of the newest tag, or else of the first. `make chart` replaces both with the version that it builds.
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.25.0-0"
home: https://github.com/plexsphere/leader-exporter
sources: [https://github.com/plexsphere/leader-exporter]
keywords: [leader-election, postgresql, prometheus, exporter]
