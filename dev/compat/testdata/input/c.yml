targets:
  - name: a
    dsn: ${LEADER_EXPORTER_DSN}
    locks:
      - {name: background-leader, key: plxs/1, expected_application_names: [api*]}
      - {name: migration, key: "42"}
