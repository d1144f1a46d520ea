targets:
  - {name: p, dsn: "$FAR", labels: {deployment: exporter-on-each-server}, locks: [{key: "42", check_interval: none}]}
  - {name: q, dsn: "$HELD", labels: {deployment: two-exporters}, locks: [{key: "42", check_interval: none}]}
