route:
  receiver: "null"
  group_by: [deployment]
  group_wait: 0s
  group_interval: 1s
  routes:
    - {matchers: [deployment=unrouted]}
    - {matchers: [deployment=grouped], receiver: pager, group_interval: 6h}
    - {matchers: [deployment=delayed], group_wait: 30h, routes: [{receiver: pager}]}
    - {matchers: [deployment=timed], receiver: pager, mute_time_intervals: [sunday]}
    # Only a page that has passed each step in Prometheus has these labels.
    - {matchers: [severity=critical, owner=shop@lab, 'replica=""', 'zone=""', team=none], receiver: pager}
receivers:
  - name: "null"
  - {name: pager, webhook_configs: [{url: "http://$PAGER"}]}
time_intervals:
  - {name: sunday, time_intervals: [{weekdays: [sunday]}]}
inhibit_rules:
  - {source_matchers: ['alertname=~"Database\\w+"', team!=x], target_match: {deployment: inhibited}}
  # The kinds of rule that Debian and kube-prometheus-stack have by default. They cannot mute a page.
  - {source_match: {severity: critical}, target_match: {severity: warning}, equal: [alertname]}
  - {source_matchers: [severity = critical], target_matchers: [severity =~ warning|info], equal: [namespace]}
  - {target_matchers: [alertname = InfoInhibitor]}
