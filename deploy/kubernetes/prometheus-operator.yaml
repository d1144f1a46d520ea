# Made from deploy/helm/leader-exporter by make golden.
---
# Source: leader-exporter/templates/servicemonitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: leader-exporter
  labels:
    release: kube-prometheus-stack
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: leader-exporter, app.kubernetes.io/instance: "leader-exporter"}
  endpoints:
    - port: http
      interval: 30s

---
# Source: leader-exporter/templates/prometheusrule.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: leader-exporter
  labels:
    release: kube-prometheus-stack
spec:
  # Alert rules for the background leader. If your intervals or labels differ, generate your own:
  #   leader-exporter rules --check-interval=5s --scrape-interval=30s --scrape-timeout=10s \
  #     --evaluation-interval=30s --group-by=deployment
  # CI is the check interval, S the scrape interval, T the scrape timeout and E the evaluation interval.
  groups:
    - name: background-leader
      interval: 30s
      rules:
        # 1 while exactly one replica leads, else 0. Its avg_over_time is the share of time with one leader.
        - record: background_leader:exactly_one:bool
          expr: |
            (
            max by (deployment, election) (max_over_time(plexsphere_background_leader[1m10s])) == 1
            unless
            sum by (deployment, election) (max by (deployment, election, instance) (min_over_time(plexsphere_background_leader[1m10s]) * (plexsphere_background_leader offset 1m10s))) > 1
            or
            0 * (
            count by (deployment, election) (count by (deployment, election, instance) (last_over_time(plexsphere_background_leader[1m10s])))
            or
            0 * count by (deployment, election) (count_over_time(plexsphere_background_leader[6h]))
            unless on (deployment)
            last_over_time(plexsphere_background_leader[1m10s])
            or
            0 * max by (deployment, election) (last_over_time(leader_lock_terms_total{lock="background-leader"}[1m10s]))
            unless
            max by (deployment, election) (max_over_time(leader_lock_held{lock="background-leader"}[1m10s])) == 1
            )
            )
            unless on (deployment)
            max_over_time(background_leader_planned_downtime[1m35s:30s]) == 1
        # 5 CI + S + T + E: A new leader takes over within 5 check intervals. After planned downtime, replicas also have the window to start.
        - alert: BackgroundLeaderMissing
          expr: |
            (
            count by (deployment, election) (count by (deployment, election, instance) (last_over_time(plexsphere_background_leader[1m10s])))
            or
            0 * count by (deployment, election) (count_over_time(plexsphere_background_leader[6h]))
            unless on (deployment)
            last_over_time(plexsphere_background_leader[1m10s])
            or
            0 * max by (deployment, election) (last_over_time(leader_lock_terms_total{lock="background-leader"}[1m10s]))
            unless
            max by (deployment, election) (max_over_time(leader_lock_held{lock="background-leader"}[1m10s])) == 1
            )
            unless
            max by (deployment, election) (max_over_time(plexsphere_background_leader[1m10s])) == 1
            unless on (deployment)
            max_over_time(background_leader_planned_downtime[1m35s:30s]) == 1
          for: 1m35s
          labels:
            severity: critical
          annotations:
            summary: No replica leads the background work of deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }}.
            description: 'For at least 1m35s, no replica of deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }} has led. Replicas that Prometheus scrapes: {{ $value }}.{{ with printf `leader_lock_holder_info{lock="background-leader",deployment=%[1]q,election=%[2]q} or leader_lock_held{lock="background-leader",deployment=%[1]q,election=%[2]q} == 0` $labels.deployment $labels.election | query }}{{ with first . }}{{ if value . }} The lock is held by {{ label `application_name` . }}, user {{ label `usename` . }}{{ with label `client_addr` . }}, from {{ . }}{{ end }}.{{ else }} The lock is free.{{ end }}{{ end }}{{ end }}{{ with printf `plexsphere_background_leader_waiting{deployment=%[1]q,election=%[2]q} == 1` $labels.deployment $labels.election | query }}{{ with first . }} {{ label `instance` . }} has the lock, but waits for a transaction of an earlier leader.{{ end }}{{ end }}{{ with printf `topk(1, increase(leader_exporter_poll_failures_total{deployment=%[1]q}[5m]) > 0 and on (target) leader_lock_up{deployment=%[1]q} == 0)` $labels.deployment | query }}{{ with first . }} The exporter cannot ask the database (reason: {{ label `reason` . }}).{{ end }}{{ end }}'
            runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
        # max(2 CI + S + T + E, 2 S + T + E): A leader that loses its connection steps down within 2 check intervals. The last value of a replica that is gone counts for 2 S + T.
        - alert: BackgroundLeaderMultiple
          expr: |
            sum by (deployment, election) (max by (deployment, election, instance) (min_over_time(plexsphere_background_leader[1m10s]))) > 1
          for: 1m40s
          labels:
            severity: critical
          annotations:
            summary: Several replicas lead the background work of deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }}.
            description: For at least 1m40s, {{ $value }} replicas of deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }} have claimed to lead at the same time. Background work may run twice.{{ with printf `leader_lock_holder_info{lock="background-leader",deployment=%[1]q,election=%[2]q} or leader_lock_held{lock="background-leader",deployment=%[1]q,election=%[2]q} == 0` $labels.deployment $labels.election | query }}{{ with first . }}{{ if value . }} The lock is held by {{ label `application_name` . }}, user {{ label `usename` . }}{{ with label `client_addr` . }}, from {{ . }}{{ end }}.{{ else }} The lock is free.{{ end }}{{ end }}{{ end }}
            runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMultiple.md
        # max(2 CI + S + T + E, 2 S + T + E): See BackgroundLeaderMultiple.
        - alert: BackgroundLeaderPhantom
          expr: |
            max by (deployment, election) (last_over_time(plexsphere_background_leader[1m10s])) == 1
            and
            max by (deployment, election) (last_over_time(leader_lock_held{lock="background-leader"}[1m10s])) == 0
          for: 1m40s
          labels:
            severity: critical
          annotations:
            summary: A replica of deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }} claims to lead without the lock.
            description: For at least 1m40s, {{ $value }} replica of deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }} has claimed to lead, but no session has held the lock. Either a second replica can become leader at any moment, or the exporter watches the wrong database.
            runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderPhantom.md
        # max(240 CI, 20 S): A rolling restart changes the leader about once per replica. More changes have another cause.
        - alert: BackgroundLeaderFlapping
          expr: |
            max by (deployment, election) (
              increase(leader_lock_terms_total{lock="background-leader"}[20m])
              -
              resets(leader_lock_terms_total{lock="background-leader"}[20m])
            )
            >
            1.5 + max_over_time(count by (deployment, election) (max by (deployment, election, instance) (plexsphere_background_leader))[20m:30s])
          labels:
            severity: warning
          annotations:
            summary: The leader of deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }} changes too often.
            description: Within the last 20m, {{ $value | printf "%.0f" }} terms have started in deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }}. A rolling restart causes fewer. Each handover interrupts background work.
            runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderFlapping.md
        # max(60 CI, 20 S): After an outage of the database, the share of failed attempts falls within the window.
        - alert: BackgroundLeaderStandbyFailing
          expr: |
            count by (deployment, election) (
              max by (deployment, election, instance) (rate(plexsphere_background_leader_failed_attempts_total[10m])) * 5 > 0.5
            )
            and
            max by (deployment, election) (last_over_time(plexsphere_background_leader[1m10s])) == 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: Standby replicas of deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }} cannot get the leader lock.
            description: For at least 10m, most attempts of {{ $value }} replicas of deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }} to get the leader lock have failed. They cannot take over when the leader stops. Their logs say why.
            runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderStandbyFailing.md
        # 2 S + T + E: The server ends the session of a silent leader after 4 check intervals.
        - alert: BackgroundLeaderHeartbeatStale
          expr: |
            max by (deployment, election, target, datname) (last_over_time(leader_lock_holder_heartbeat_age_seconds{lock="background-leader"}[1m10s])) > 25
            and on (deployment, election)
            max by (deployment, election) (last_over_time(plexsphere_background_leader[1m10s])) == 1
          for: 1m40s
          labels:
            severity: warning
          annotations:
            summary: The session that holds the leader lock of deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }} sends no heartbeats.
            description: The session that holds the lock in database {{ $labels.datname }} of target {{ $labels.target }}, deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }}, sent its last heartbeat {{ $value | humanizeDuration }} ago. Its heartbeat has been overdue for at least 1m40s. The server should have ended the session.{{ with printf `leader_lock_holder_info{lock="background-leader",deployment=%[1]q,election=%[2]q,target=%[3]q,datname=%[4]q} or leader_lock_held{lock="background-leader",deployment=%[1]q,election=%[2]q,target=%[3]q,datname=%[4]q} == 0` $labels.deployment $labels.election $labels.target $labels.datname | query }}{{ with first . }}{{ if value . }} The lock is held by {{ label `application_name` . }}, user {{ label `usename` . }}{{ with label `client_addr` . }}, from {{ . }}{{ end }}.{{ else }} The lock is free.{{ end }}{{ end }}{{ end }}
            runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderHeartbeatStale.md
        # 2 S + T + E: A new leader replaces the value with the next scrape.
        - alert: BackgroundLeaderForeignHolder
          expr: |
            max by (deployment, election, target, datname) (last_over_time(leader_lock_foreign_holder{lock="background-leader"}[1m10s])) == 1
            and on (deployment, election)
            max by (deployment, election) (last_over_time(plexsphere_background_leader[1m10s])) == 1
          for: 1m40s
          labels:
            severity: warning
          annotations:
            summary: A replica of deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }} leads, but an unexpected session holds the lock.
            description: For at least 1m40s, {{ $value }} session with an unexpected application_name has held the lock in database {{ $labels.datname }} of target {{ $labels.target }}, deployment {{ $labels.deployment }}{{ with $labels.election }}, election {{ . }}{{ end }}. Either this session belongs to the leader, or the exporter watches the wrong database.{{ with printf `leader_lock_holder_info{lock="background-leader",deployment=%[1]q,election=%[2]q,target=%[3]q,datname=%[4]q} or leader_lock_held{lock="background-leader",deployment=%[1]q,election=%[2]q,target=%[3]q,datname=%[4]q} == 0` $labels.deployment $labels.election $labels.target $labels.datname | query }}{{ with first . }}{{ if value . }} The lock is held by {{ label `application_name` . }}, user {{ label `usename` . }}{{ with label `client_addr` . }}, from {{ . }}{{ end }}.{{ else }} The lock is free.{{ end }}{{ end }}{{ end }}
            runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderForeignHolder.md
        # 5 CI + S + T + E: A restart of the exporter takes less time.
        - alert: LeaderExporterDown
          expr: |
            max by (deployment) (last_over_time(plexsphere_background_leader[1m10s])) == 1
            unless
            count by (deployment) (leader_lock_up)
          for: 1m35s
          labels:
            severity: warning
          annotations:
            summary: No exporter reports on deployment {{ $labels.deployment }}.
            description: For at least 1m35s, Prometheus has not scraped an exporter that watches deployment {{ $labels.deployment }}. A replica leads, but nothing verifies it.
            runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/LeaderExporterDown.md
        # 5 CI + S + T + E: A restart of the server takes less time.
        - alert: LeaderExporterTargetDown
          expr: |
            max by (deployment, target) (last_over_time(leader_lock_up[1m10s])) == 0
            and on (deployment)
            max by (deployment, election) (last_over_time(plexsphere_background_leader[1m10s])) == 1
          for: 1m35s
          labels:
            severity: warning
          annotations:
            summary: The exporter cannot ask the database of deployment {{ $labels.deployment }} who leads.
            description: 'For at least 1m35s, leader_lock_up has been {{ $value }} for target {{ $labels.target }}, deployment {{ $labels.deployment }}. A replica leads, but nothing verifies it.{{ with printf `topk(1, increase(leader_exporter_poll_failures_total{deployment=%[1]q,target=%[2]q}[5m]) > 0 and on (target) leader_lock_up{deployment=%[1]q,target=%[2]q} == 0)` $labels.deployment $labels.target | query }}{{ with first . }} The exporter cannot ask the database (reason: {{ label `reason` . }}).{{ end }}{{ end }}'
            runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/LeaderExporterTargetDown.md
        # 5 CI + S + T + E: A promotion to primary takes less time.
        - alert: LeaderExporterOnStandby
          expr: |
            max by (deployment, target) (last_over_time(leader_lock_database_in_recovery[1m10s])) == 1
            and on (deployment)
            max by (deployment, election) (last_over_time(plexsphere_background_leader[1m10s])) == 1
          for: 1m35s
          labels:
            severity: warning
          annotations:
            summary: The exporter watches a hot standby of deployment {{ $labels.deployment }}.
            description: For at least 1m35s, leader_lock_database_in_recovery has been {{ $value }} for target {{ $labels.target }}, deployment {{ $labels.deployment }}. A standby does not show the locks of the primary, so nothing verifies who leads.
            runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/LeaderExporterOnStandby.md
        # max(60 CI, 20 S): A single failed pass is outside the window before the alert fires.
        - alert: BackgroundLoopFailing
          expr: |
            sum by (deployment, loop) (max by (deployment, instance, loop, result) (increase(plexsphere_background_loop_ticks_total{result=~"error|panic"}[10m])))
            >
            sum by (deployment, loop) (max by (deployment, instance, loop, result) (increase(plexsphere_background_loop_ticks_total{result="ok"}[10m])))
            or
            sum by (deployment, loop) (max by (deployment, instance, loop, result) (increase(plexsphere_background_loop_ticks_total{result=~"error|panic"}[6h]))) > 1.5
            and
            sum by (deployment, loop) (max by (deployment, instance, loop, result) (increase(plexsphere_background_loop_ticks_total{result="ok"}[6h]))) == 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: The background loop {{ $labels.loop }} of deployment {{ $labels.deployment }} fails.
            description: 'For at least 10m, more passes of the loop {{ $labels.loop }} of deployment {{ $labels.deployment }} have failed than succeeded. Recently failed passes: {{ $value | printf "%.0f" }}.'
            runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLoopFailing.md
        # max(180 CI, 60 S): A healthy pass takes less time.
        - alert: BackgroundLoopStalled
          expr: |
            max by (deployment, instance, loop) (last_over_time(plexsphere_background_loop_running[1m10s])) == 1
            and
            max by (deployment, instance, loop) (increase(plexsphere_background_loop_ticks_total[2m])) == 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: A pass of the background loop {{ $labels.loop }} of deployment {{ $labels.deployment }} hangs.
            description: For at least 30m, {{ $value }} pass of the loop {{ $labels.loop }} has been running on {{ $labels.instance }}, deployment {{ $labels.deployment }}, and no pass has ended.
            runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLoopStalled.md
        # 2 S + T + E: The last value of a replica that is gone counts for 2 S + T.
        - alert: BackgroundWorkerExhausted
          expr: |
            max by (deployment, instance, worker) (last_over_time(plexsphere_worker_exhausted[1m10s])) == 1
          for: 1m40s
          labels:
            severity: warning
          annotations:
            summary: The worker {{ $labels.worker }} of deployment {{ $labels.deployment }} has used up its restarts.
            description: For at least 1m40s, plexsphere_worker_exhausted has been {{ $value }} for the worker {{ $labels.worker }} on {{ $labels.instance }}, deployment {{ $labels.deployment }}. The worker does not run again until you restart its process.
            runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundWorkerExhausted.md
  


