targets: [{name: a, dsn: "${LEADER_EXPORTER_DSN}", labels: {election: billing}}]
