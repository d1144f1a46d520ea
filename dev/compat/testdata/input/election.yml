targets: [{name: a, dsn: "${LEADER_EXPORTER_DSN}", locks: [{election: billing}]}]
