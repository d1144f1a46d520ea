# For postgres_exporter (--extend.query-path=postgres_exporter.yml) and for Grafana Alloy (see config.alloy).
# postgres_exporter has deprecated this flag, and recommends sql_exporter: see leader_lock.collector.yml.
#
# It watches the Go library's default lock, in the database of the connection. For another lock, write its classid,
# objid and objsubid from pg_locks in place of 1886156915, 1 and 2 in both queries. If its gauge has the label election,
# write that name into the column election. The statements name the schema of each function and use no operators, so
# that other roles cannot replace them.
# The name of a metric consists of a key at the top and the name of a column.
leader_lock:
  query: |
    SELECT 'default' AS target, 1.0 AS up
  metrics:
    - target: {usage: LABEL}
    - up: {usage: GAUGE, description: "1 if the server answers."}
leader:
  query: |
    SELECT 'default' AS target, d.datname::text AS datname, 'background-leader' AS lock, '' AS election,
      pg_catalog.count(l.mode)::float8 AS lock_held
    FROM pg_catalog.pg_database AS d LEFT JOIN pg_catalog.pg_locks AS l ON pg_catalog.oideq(l.database, d.oid)
      AND pg_catalog.texteq(l.locktype, 'advisory') AND pg_catalog.oideq(l.classid, 1886156915)
      AND pg_catalog.oideq(l.objid, 1) AND pg_catalog.int24eq(l.objsubid, 2)
      AND l.granted AND pg_catalog.texteq(l.mode, 'ExclusiveLock')
    WHERE pg_catalog.nameeq(d.datname, pg_catalog.current_database()) AND NOT pg_catalog.pg_is_in_recovery()
    GROUP BY d.datname
  metrics:
    - target: {usage: LABEL}
    - datname: {usage: LABEL}
    - lock: {usage: LABEL}
    - election: {usage: LABEL}
    - lock_held: {usage: GAUGE, description: "1 if a session holds the lock exclusively, 0 if none does."}
leader_lock_holder:
  query: |
    SELECT 'default' AS target, d.datname::text AS datname, 'background-leader' AS lock, '' AS election,
      COALESCE(a.application_name, '') AS application_name, COALESCE(a.usename::text, '') AS usename,
      COALESCE(pg_catalog.host(a.client_addr), '') AS client_addr, 1.0 AS info
    FROM pg_catalog.pg_database AS d JOIN pg_catalog.pg_locks AS l ON pg_catalog.oideq(l.database, d.oid)
      AND pg_catalog.texteq(l.locktype, 'advisory') AND pg_catalog.oideq(l.classid, 1886156915)
      AND pg_catalog.oideq(l.objid, 1) AND pg_catalog.int24eq(l.objsubid, 2)
      AND l.granted AND pg_catalog.texteq(l.mode, 'ExclusiveLock')
      LEFT JOIN pg_catalog.pg_stat_activity AS a ON pg_catalog.int4eq(a.pid, l.pid)
    WHERE pg_catalog.nameeq(d.datname, pg_catalog.current_database()) AND NOT pg_catalog.pg_is_in_recovery()
  metrics:
    - target: {usage: LABEL}
    - datname: {usage: LABEL}
    - lock: {usage: LABEL}
    - election: {usage: LABEL}
    - application_name: {usage: LABEL}
    - usename: {usage: LABEL}
    - client_addr: {usage: LABEL}
    - info: {usage: GAUGE, description: "Describes the session that holds the lock. Always 1."}
