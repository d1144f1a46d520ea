groups:
  - name: own
    rules:
      - {record: background_leader_planned_downtime, expr: vector(1), labels: {deployment: planned}}
      - {alert: LockHeldTooLong, expr: 'leader_lock_term_age_seconds{lock="import"} > 300'}
      - {alert: DatabaseDown, expr: vector(1), labels: {deployment: grouped}}
