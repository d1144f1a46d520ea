targets:
  - {name: a, dsn: "$HELD", labels: {deployment: good}, locks: [{key: "42", check_interval: none}]}
  - {name: b, dsn: "$HELD", labels: {deployment: exporter-only}, locks: [{key: "42", check_interval: none}]}
  - {name: c, dsn: "$HELD", labels: {deployment: balanced}, locks: [{key: "42", check_interval: none}]}
  - {name: d, dsn: "$HELD", labels: {deployment: own-rule}, locks: [{name: import, key: "43"}]}
  - {name: e, dsn: "$HELD", labels: {deployment: no-rule}, locks: [{name: forgotten, key: "44"}]}
  - {name: f, dsn: "$FREE", labels: {deployment: wrong-database}}
  - {name: g, dsn: "postgres://nobody@$DOWN/none", labels: {deployment: no-database}}
  - {name: h, dsn: "$HOT_STANDBY", labels: {deployment: on-standby}}
  - {name: i, dsn: "$HOT_STANDBY", labels: {deployment: good}}
