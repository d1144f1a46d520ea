targets: [{name: a, dsn: "${LEADER_EXPORTER_DSN}", jobs: none}]
