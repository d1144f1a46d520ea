# Two servers in one exporter, with two elections on the first one.
secrets: [databases, billing-db]
config:
  check_interval: 10s
  targets:
    - name: prod-eu
      dsn_file: /run/secrets/databases/prod-eu
      labels: {deployment: "$(POD_NAMESPACE)/api"}
      locks:
        - {election: "", expected_application_names: ["api*"]}
        - {election: reports}
    - name: billing
      dsn: >-
        host=billing-db.prod.svc dbname=billing user=leader-exporter
        sslmode=verify-full sslrootcert=/run/secrets/billing-db/ca.crt
      password_file: /run/secrets/billing-db/password
      labels: {deployment: "$(POD_NAMESPACE)/billing"}
