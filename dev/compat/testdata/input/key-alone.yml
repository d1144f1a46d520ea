targets: [{name: a, dsn: "${LEADER_EXPORTER_DSN}", locks: [{key: "42", check_interval: none}]}]
