# The configuration of leader-exporter. This page describes all keys:
# docs/configuration.md in the source code
#
# After a change, run: sudo systemctl reload leader-exporter
# Only root and the exporter can read this folder, so passwords are safe in its files.

targets:
  # The PostgreSQL server on this machine. The exporter logs in without a password once it has a role:
  #
  #   sudo -u postgres createuser -g pg_read_all_stats leader-exporter
  - name: local
    dsn: host=/var/run/postgresql dbname=postgres
    locks:
      - election: ""     # the name of your replicas' election, if it has one
        databases: ["*"] # watch all databases of the server

  # A server on the network. The file contains only the password.
  # - name: prod
  #   dsn: postgres://leader-exporter@db.example.com/app?sslmode=verify-full
  #   password_file: /etc/leader-exporter/password
  #   labels: {deployment: prod}
