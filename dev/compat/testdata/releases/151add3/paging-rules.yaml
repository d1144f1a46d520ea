groups:
  - rules:
      - alert: BackgroundLeaderMissing
        expr: |
          (max by (deployment, election) (
            (
              # There should be a leader, because replicas are scraped. The value is their number.
              count by (deployment, election) (count by (deployment, election, instance) (plexsphere_background_leader))
              # Or because all replicas have vanished within six hours.
              or 0 * count_over_time(plexsphere_background_leader[6h]) unless on (deployment) plexsphere_background_leader
              # Or because the exporter watches the lock. Not if it reaches the primary and last saw a leader in a database there.
              or 0 * last_over_time(leader_lock_terms_total{lock="background-leader"}[2m10s]) unless on (deployment, election) (
                (
                  last_over_time(leader_lock_led{lock="background-leader"}[1h])
                  or last_over_time(leader_lock_held{lock="background-leader"}[1h])
                ) == 1
                and last_over_time(leader_lock_terms_total{lock="background-leader"}[2m10s])
                and on (deployment, instance, target) last_over_time(leader_lock_up[2m10s]) == 1
                unless on (deployment, instance, target) last_over_time(leader_lock_database_in_recovery[2m10s]) == 1
              )
              # Or because it did within six hours. An exporter that has restarted without a server has no series of any lock.
              or 0 * last_over_time(leader_lock_terms_total{lock="background-leader"}[6h])
                unless on (deployment, target) last_over_time(leader_lock_terms_total[2m10s])
                unless on (deployment) plexsphere_background_leader
                # Only while no target answers. During a reboot, the exporter's last word counts.
                and on (deployment) (
                  max by (deployment) (last_over_time(leader_lock_up[2m10s]))
                  or max by (deployment) (last_over_time(leader_lock_up[10m]))
                ) == 0
            )
            # Not if a replica claims to lead in its latest scrape.
            unless on (deployment, election)
              (plexsphere_background_leader == 1 and time() - timestamp(plexsphere_background_leader) < 70)
            # Not if the exporter sees a leader and two new terms: scrapes can miss the leaders of a rollout.
            unless on (deployment, election) (
              leader_lock_terms_total{lock="background-leader"} - leader_lock_terms_total{lock="background-leader"} offset 2m10s > 1
              and leader_lock_led{lock="background-leader"} == 1
            )
            # Or leaders keep crashing: none has lasted 1m within the last 4m. The value is -1.
            or (
              0 * (max by (deployment, election) (
                # How long the leaders have lasted, by their own account and by that of the exporter.
                max_over_time((
                  plexsphere_background_leader_term_end_timestamp_seconds{ago="0"}
                  - plexsphere_background_leader_term_start_timestamp_seconds{ago="0"}
                  and ignoring (ago) plexsphere_background_leader == 1
                )[4m:15s])
                or max_over_time(leader_lock_term_age_seconds{lock="background-leader"}[4m])
                # A leader that is too new for those samples counts as 0 seconds. So do three terms that no scrape has met.
                or 0 * plexsphere_background_leader_term_start_timestamp_seconds{ago="0"}
                  and ignoring (ago) plexsphere_background_leader == 1
                or 0 * leader_lock_led{lock="background-leader"} and delta(leader_lock_terms_total{lock="background-leader"}[15m]) > 2.5
              ) < 60) - 1
              # Only if the deployment is not new. Not if one process keeps regaining the lock: it has not crashed.
              and on (deployment, election) (
                last_over_time(plexsphere_background_leader[1h] offset 4m)
                or last_over_time(leader_lock_terms_total{lock="background-leader"}[2m10s] offset 4m)
              )
              unless on (deployment, election)
                changes(plexsphere_background_leader_term_start_timestamp_seconds{ago="1"}[4m]) > 0
            )
          )
          # Or no replica is scraped, and one of several databases has lost its leader. Only this case has the label datname.
          or (
            max by (deployment, election, datname) (
              leader_lock_led{lock="background-leader"}
              # A server that does not answer counts as having no leader. After a failed scrape, the last value counts.
              or 0 * last_over_time(leader_lock_terms_total{lock="background-leader"}[2m10s])
                and on (deployment, instance, target) last_over_time(leader_lock_up[2m10s]) == 0
              or last_over_time(leader_lock_led{lock="background-leader"}[2m10s])
                unless on (deployment, instance, target) leader_lock_up
            ) == 0
            # Only if this database has had a leader, and so has another. An old exporter only counts the holders.
            and on (deployment, election, datname) (
              last_over_time(leader_lock_led_seconds_total{lock="background-leader"}[2m10s])
              or last_over_time(leader_lock_terms_total{lock="background-leader"}[2m10s])
            ) > 0
            and on (deployment, election) count by (deployment, election) (max by (deployment, election, datname) (
              last_over_time(leader_lock_led_seconds_total{lock="background-leader"}[10m])
              or last_over_time(leader_lock_terms_total{lock="background-leader"}[10m])
            ) > 0) > 1
            unless on (deployment, election) plexsphere_background_leader
          ))
          # Not during planned downtime, or for 2m after it.
          unless on (deployment) max_over_time(background_leader_planned_downtime[2m:15s]) == 1
        labels:
          severity: critical
      - alert: BackgroundLeaderMultiple
        expr: |
          count by (deployment, election) (max by (deployment, election, instance) (
            min_over_time(plexsphere_background_leader[2m]) == 1
            and last_over_time(plexsphere_background_leader[2m] offset 2m) == 1
          )) > 1
          # Not if no term has lasted 1m: then the scrapes have met different terms of leaders that crash.
          unless max by (deployment, election) (
            max_over_time(leader_lock_term_age_seconds{lock="background-leader"}[2m])
            or last_over_time(plexsphere_background_leader_term_end_timestamp_seconds[2m])
              - last_over_time(plexsphere_background_leader_term_start_timestamp_seconds[2m])
          ) < 60
        labels:
          severity: critical
      - alert: BackgroundLeaderPhantom
        expr: |
          max by (deployment, election) (last_over_time(plexsphere_background_leader[2m10s])) == 1
          and max by (deployment, election) (last_over_time(leader_lock_held{lock="background-leader"}[2m10s])) == 0
          # Not if somebody has taken the lock between two scrapes.
          unless on (deployment, election)
            leader_lock_terms_total{lock="background-leader"} > leader_lock_terms_total{lock="background-leader"} offset 1m10s
        labels:
          severity: critical
