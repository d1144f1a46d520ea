targets:
  - name: a
    dsn: ${LEADER_EXPORTER_DSN}
    jobs: {database: plexsphere, schema: public}
    locks: [{election: billing, key: "42"}, {name: migration, key: "7/1", check_interval: none}]
