# For sql_exporter of burningalchemist (github.com/burningalchemist/sql_exporter): add this file to collector_files, and
# leader_lock to the collectors of your target. The target needs a name, which becomes the label target. For Debian's
# prometheus-sql-exporter, use sql_exporter.yml.
#
# It watches the Go library's default lock, in the database of the connection. For another lock, write its classid,
# objid and objsubid from pg_locks in place of 1886156915, 1 and 2 in both queries. If its gauge has the label election,
# write that name into the column election. The statements name the schema of each function and use no operators, so
# that other roles cannot replace them.
collector_name: leader_lock
metrics:
  - metric_name: leader_lock_up
    type: gauge
    help: 1 if the server answers.
    values: [up]
    query: |
      SELECT 1.0 AS up
  - metric_name: leader_lock_held
    type: gauge
    help: 1 if a session holds the lock exclusively, 0 if none does.
    key_labels: [datname, lock, election]
    values: [held]
    query: |
      SELECT d.datname::text AS datname, 'background-leader' AS lock, '' AS election,
        pg_catalog.count(l.mode)::float8 AS held
      FROM pg_catalog.pg_database AS d LEFT JOIN pg_catalog.pg_locks AS l ON pg_catalog.oideq(l.database, d.oid)
        AND pg_catalog.texteq(l.locktype, 'advisory') AND pg_catalog.oideq(l.classid, 1886156915)
        AND pg_catalog.oideq(l.objid, 1) AND pg_catalog.int24eq(l.objsubid, 2)
        AND l.granted AND pg_catalog.texteq(l.mode, 'ExclusiveLock')
      WHERE pg_catalog.nameeq(d.datname, pg_catalog.current_database()) AND NOT pg_catalog.pg_is_in_recovery()
      GROUP BY d.datname
  - metric_name: leader_lock_holder_info
    type: gauge
    help: Describes the session that holds the lock. Always 1.
    key_labels: [datname, lock, election, application_name, usename, client_addr]
    values: [info]
    query: |
      SELECT d.datname::text AS datname, 'background-leader' AS lock, '' AS election,
        COALESCE(a.application_name, '') AS application_name, COALESCE(a.usename::text, '') AS usename,
        COALESCE(pg_catalog.host(a.client_addr), '') AS client_addr, 1.0 AS info
      FROM pg_catalog.pg_database AS d JOIN pg_catalog.pg_locks AS l ON pg_catalog.oideq(l.database, d.oid)
        AND pg_catalog.texteq(l.locktype, 'advisory') AND pg_catalog.oideq(l.classid, 1886156915)
        AND pg_catalog.oideq(l.objid, 1) AND pg_catalog.int24eq(l.objsubid, 2)
        AND l.granted AND pg_catalog.texteq(l.mode, 'ExclusiveLock')
        LEFT JOIN pg_catalog.pg_stat_activity AS a ON pg_catalog.int4eq(a.pid, l.pid)
      WHERE pg_catalog.nameeq(d.datname, pg_catalog.current_database()) AND NOT pg_catalog.pg_is_in_recovery()
