# Copy this file to /etc/grafana/provisioning/dashboards, and the JSON files from dashboards/ to the path below.
# Skip this file if another provider already reads /var/lib/grafana/dashboards: see docs/dashboards.md.
apiVersion: 1
providers:
  - name: leader-exporter
    type: file
    folder: Background leaders
    disableDeletion: true
    allowUiUpdates: false
    options:
      path: /var/lib/grafana/dashboards/leader-exporter
