# Deprecated and frozen: the recorded series of release 3, for queries of your own that read them. No alert and no
# dashboard needs them. Load this file beside background-leader.rules.yaml, which has background_leader:exactly_one:bool.
# These rules are right only for a check interval of 5s and scrapes every 15s.
groups:
  - name: background-leader-deprecated
    interval: 15s
    rules:
      # Present while an election has no leader. Warnings that would only repeat the page use it.
      - record: background_leader:unled:replicas
        expr: |
          (
            # Replicas are scraped. The value is their number.
            count by (deployment, election) (
              count by (deployment, election, instance) (last_over_time(plexsphere_background_leader[40s]))
            )
            or (
              # All replicas of the deployment have vanished. "0 *" makes their number 0.
              0 * count by (deployment, election) (count_over_time(plexsphere_background_leader[6h]))
              unless on (deployment) last_over_time(plexsphere_background_leader[40s])
            )
            or (
              # Only the exporter is scraped, and it sees no leader. Older exporters only say whether the lock is held.
              0 * max by (deployment, election) (last_over_time(leader_lock_terms_total{lock="background-leader"}[40s]))
              unless max by (deployment, election) (
                max_over_time(leader_lock_led{lock="background-leader"}[40s])
                or max_over_time(leader_lock_held{lock="background-leader"}[40s])
              ) == 1
            )
          )
          # No replica has claimed to lead in a recent scrape.
          unless max by (deployment, election) (max_over_time(plexsphere_background_leader[40s])) == 1
      # For how long the leader has led.
      - record: background_leader:term_age:seconds
        expr: |
          max by (deployment, election) (
            (
              # The replica that leads says it.
              last_over_time(plexsphere_background_leader_term_end_timestamp_seconds{ago="0"}[40s])
              - last_over_time(plexsphere_background_leader_term_start_timestamp_seconds{ago="0"}[40s])
              and ignoring (ago) max_over_time(plexsphere_background_leader[40s]) == 1
            )
            # The exporter says it.
            or max_over_time(leader_lock_term_age_seconds{lock="background-leader"}[40s])
            or 0 * (
              # A term has begun that no scrape of the exporter has met.
              (
                changes(leader_lock_terms_total{lock="background-leader"}[1m10s]) > 0
                or (
                  max_over_time(plexsphere_background_leader[40s]) == 1
                  unless plexsphere_background_leader offset 40s == 1
                )
              )
              and on (deployment, election) leader_lock_led{lock="background-leader"}
            )
          )
      # Present while leaders keep crashing. The value is the number of recent terms.
      - record: background_leader:crashing:terms
        expr: |
          (
            # More terms have begun than a rolling restart explains.
            max by (deployment, election) (
              (
                increase(leader_lock_terms_total{lock="background-leader"}[8m])
                - resets(leader_lock_terms_total{lock="background-leader"}[8m])
              )
              or sum by (deployment, election) (max by (deployment, election, instance) (
                # A new series is one term more.
                (
                  changes(plexsphere_background_leader_term_start_timestamp_seconds{ago="0"}[8m]) + 1
                  unless plexsphere_background_leader_term_start_timestamp_seconds{ago="0"} offset 8m
                )
                or changes(plexsphere_background_leader_term_start_timestamp_seconds{ago="0"}[8m])
              ))
            )
            > 1.5 + (
              max_over_time(count by (deployment, election) (max by (deployment, election, instance) (plexsphere_background_leader))[8m:15s])
              # Without the replicas' metrics, each holder counts as one replica, up to ten.
              or clamp_max(count by (deployment, election) (count by (deployment, election, application_name, client_addr) (
                count_over_time(leader_lock_holder_info{lock="background-leader"}[8m])
              )), 10)
            )
          )
          # No leader has survived.
          and on (deployment, election)
            max_over_time(background_leader:term_age:seconds[4m]) < 60
          # A process that leads again has not crashed.
          unless on (deployment, election)
            changes(plexsphere_background_leader_term_start_timestamp_seconds{ago="1"}[4m]) > 0
      # The last handover: when the new term began.
      - record: background_leader:successor_start:timestamp
        expr: |
          min by (deployment, election) (topk by (deployment, election) (1, max by (deployment, election, instance, ago) (
            last_over_time(plexsphere_background_leader_term_start_timestamp_seconds[1m25s])
          )))
        labels:
          handover: "1"
      # The last handover: when the old term ended.
      - record: background_leader:predecessor_end:timestamp
        expr: |
          min by (deployment, election) (topk by (deployment, election) (2, max by (deployment, election, instance, ago) (
            last_over_time(plexsphere_background_leader_term_end_timestamp_seconds[1m25s])
          )))
          and count by (deployment, election) (max by (deployment, election, instance, ago) (
            last_over_time(plexsphere_background_leader_term_end_timestamp_seconds[1m25s])
          )) > 1
        labels:
          handover: "1"
      # The handover before: when the new term began.
      - record: background_leader:successor_start:timestamp
        expr: |
          min by (deployment, election) (topk by (deployment, election) (2, max by (deployment, election, instance, ago) (
            last_over_time(plexsphere_background_leader_term_start_timestamp_seconds[1m25s])
          )))
        labels:
          handover: "2"
      # The handover before: when the old term ended.
      - record: background_leader:predecessor_end:timestamp
        expr: |
          min by (deployment, election) (topk by (deployment, election) (3, max by (deployment, election, instance, ago) (
            last_over_time(plexsphere_background_leader_term_end_timestamp_seconds[1m25s])
          )))
          and count by (deployment, election) (max by (deployment, election, instance, ago) (
            last_over_time(plexsphere_background_leader_term_end_timestamp_seconds[1m25s])
          )) > 2
        labels:
          handover: "2"
      # Since this time, no replica can have led without Prometheus knowing its term.
      - record: background_leader:terms_known_since:timestamp
        expr: |
          max by (deployment, election) (
            # A replica forgets its terms when it restarts.
            last_over_time(plexsphere_background_leader_joined_timestamp_seconds[40s])
            # A replica that has vanished may have led after its last scrape.
            or last_over_time(plexsphere_background_leader_clock_timestamp_seconds[1h]) + 40
            # This rule looks back one hour.
            or max by (deployment, election) (plexsphere_background_leader_clock_timestamp_seconds) - 3600
          )
          # All replicas publish their terms.
          unless on (deployment, election) (
            count_over_time(plexsphere_background_leader[1h])
            unless count_over_time(plexsphere_background_leader_clock_timestamp_seconds[1h])
              >= count_over_time(plexsphere_background_leader[1h])
          )
      # Every replica was scraped at this time or later.
      - record: background_leader:terms_known_until:timestamp
        expr: |
          min by (deployment, election) (last_over_time(plexsphere_background_leader_clock_timestamp_seconds[40s]))
          # The replicas agree on the database's clock. A failover can change it.
          unless (
            max by (deployment, election) (
              plexsphere_background_leader_clock_timestamp_seconds - timestamp(plexsphere_background_leader_clock_timestamp_seconds)
            )
            - min by (deployment, election) (
              plexsphere_background_leader_clock_timestamp_seconds - timestamp(plexsphere_background_leader_clock_timestamp_seconds)
            )
          ) > 5
      # The length of a gap that has just ended, as the exporter saw it.
      - record: background_leader:episode:seconds
        expr: |
          max by (deployment, election) (
            last_over_time(leader_lock_last_gap_seconds{lock="background-leader"}[40s]) > 5.5
            and last_over_time(leader_lock_last_gap_end_timestamp_seconds{lock="background-leader"}[40s])
              > time() - 85
          )
        labels:
          kind: gap
          witness: exporter
      # The same, as the replicas saw it. They see it while the database is down too.
      - record: background_leader:episode:seconds
        expr: |
          (background_leader:successor_start:timestamp - background_leader:predecessor_end:timestamp > 5.5)
          # It has just ended, and every replica was scraped since.
          and (
            background_leader:terms_known_until:timestamp
            - ignoring (handover) group_right () background_leader:successor_start:timestamp
          ) > 0 < 85
          # No term is missing in between.
          and background_leader:predecessor_end:timestamp
            > ignoring (handover) group_left () background_leader:terms_known_since:timestamp
        labels:
          kind: gap
          witness: replicas
      # The length of an overlap that has just ended.
      - record: background_leader:episode:seconds
        expr: |
          (background_leader:predecessor_end:timestamp - background_leader:successor_start:timestamp > 5.5)
          # It has just ended, and every replica was scraped since.
          and (
            background_leader:terms_known_until:timestamp
            - ignoring (handover) group_right () background_leader:predecessor_end:timestamp
          ) > 0 < 85
          # Two terms with the same start are one term whose label instance has changed.
          unless ignoring (handover) (
            background_leader:successor_start:timestamp{handover="1"}
            == ignoring (handover) background_leader:successor_start:timestamp{handover="2"}
          )
        labels:
          kind: overlap
          witness: replicas
      # What the next rule recorded in earlier evaluations.
      - record: background_leader:earlier_episode_end:timestamp
        expr: |
          max_over_time(background_leader:episode_end:timestamp[3m5s])
      # When each of these episodes ended, by the clock of Prometheus.
      - record: background_leader:episode_end:timestamp
        expr: |
          (
            # "0 *" keeps only the labels of the episode.
            0 * background_leader:episode:seconds{witness="exporter"} + on (deployment, election) group_left ()
            max by (deployment, election) (
              leader_lock_last_gap_end_timestamp_seconds{lock="background-leader"}
              and leader_lock_last_gap_seconds{lock="background-leader"} > 5.5
            )
          )
          or (
            0 * background_leader:episode:seconds{witness="replicas"} + on (deployment, election, handover) group_left () (
              # The later of both times.
              background_leader:successor_start:timestamp > background_leader:predecessor_end:timestamp
              or background_leader:predecessor_end:timestamp
            )
            - on (deployment, election) group_left () min by (deployment, election) (
              plexsphere_background_leader_clock_timestamp_seconds - timestamp(plexsphere_background_leader_clock_timestamp_seconds)
            )
          )
      # For the dashboards: one sample per episode and witness.
      - record: background_leader:new_episode:seconds
        expr: |
          sum by (deployment, election, kind, witness) (
            background_leader:episode:seconds and background_leader:episode_end:timestamp
            unless background_leader:episode_end:timestamp < on (deployment, election, kind, witness) group_left ()
              max by (deployment, election, kind, witness) (background_leader:earlier_episode_end:timestamp) + 5
          )
      # For the dashboards: episodes that no witness has reported before.
      - record: background_leader:new_episodes:count
        expr: |
          max by (deployment, election, kind) (count by (deployment, election, kind, witness) (
            background_leader:episode_end:timestamp
            unless background_leader:episode_end:timestamp < on (deployment, election, kind) group_left ()
              max by (deployment, election, kind) (background_leader:earlier_episode_end:timestamp) + 5
          ))
      # The length of a gap that needs a warning.
      - record: background_leader:unpaged_gap:seconds
        expr: |
          max by (deployment, election) (background_leader:episode:seconds{kind="gap"})
          # It has not paged. A page that is resolved within the group_wait of Alertmanager reaches nobody.
          unless on (deployment, election) (
            ALERTS{alertname=~"BackgroundLeaderMissing|BackgroundLeaderPhantom",alertstate="firing"}
            or (
              count_over_time(ALERTS{alertname=~"BackgroundLeaderMissing|BackgroundLeaderPhantom",alertstate="firing"}[3m5s]) > 2
              # An episode that ends after the page is another one.
              unless on (deployment, election)
                max by (deployment, election) (background_leader:episode_end:timestamp{kind="gap"}) - 30
                > max by (deployment, election) (max_over_time(
                  timestamp(ALERTS{alertname=~"BackgroundLeaderMissing|BackgroundLeaderPhantom",alertstate="firing"})[3m5s:15s]
                ))
            )
          )
          # It was no planned downtime.
          unless on (deployment)
            max_over_time(background_leader_planned_downtime[2m30s:15s]) == 1
      # The length of an overlap that needs a warning.
      - record: background_leader:unpaged_overlap:seconds
        expr: |
          max by (deployment, election) (
            background_leader:episode:seconds{kind="overlap"}
            or (
              # Not all replicas publish their terms. Two claimed to lead in the same 3 scrapes, which takes 15 seconds.
              15 + 0 * max_over_time((
                count by (deployment, election) (max by (deployment, election, instance) (
                  min_over_time(plexsphere_background_leader[45s]) == 1
                  and count_over_time(plexsphere_background_leader[45s]) >= 3
                )) > 1
                and on (deployment, election)
                  (plexsphere_background_leader unless plexsphere_background_leader_clock_timestamp_seconds)
              )[1m25s:15s])
              # It has ended.
              unless sum by (deployment, election) (
                max by (deployment, election, instance) (min_over_time(plexsphere_background_leader[40s]))
              ) > 1
            )
          )
          # It has not paged. A page that is resolved within the group_wait of Alertmanager reaches nobody.
          unless on (deployment, election) (
            ALERTS{alertname=~"BackgroundLeaderMultiple",alertstate="firing"}
            or (
              count_over_time(ALERTS{alertname=~"BackgroundLeaderMultiple",alertstate="firing"}[3m5s]) > 2
              # An episode that ends after the page is another one.
              unless on (deployment, election)
                max by (deployment, election) (background_leader:episode_end:timestamp{kind="overlap"}) - 30
                > max by (deployment, election) (max_over_time(
                  timestamp(ALERTS{alertname=~"BackgroundLeaderMultiple",alertstate="firing"})[3m5s:15s]
                ))
            )
          )
  - name: background-leader-deprecated-loops
    interval: 15s
    rules:
      # Since when a Ticker has had no success on any replica. No process knows this.
      - record: background_leader:loop_waiting_since:timestamp
        expr: |
          max by (deployment, loop) (
            label_replace(
              last_over_time(plexsphere_background_loop_last_success_timestamp_seconds[1m15s]),
              "reason", "1", "", ""
            ) or label_replace(
              # The rule remembers its result. It starts anew after an hour without one.
              last_over_time(background_leader:loop_waiting_since:timestamp[1h])
              or on (deployment, loop) time() + 0 * max by (deployment, loop) (last_over_time(plexsphere_background_loop_interval_seconds[40s])),
              "reason", "2", "", ""
            ) or label_replace(
              # Time without a leader does not count.
              last_over_time(background_leader:loop_waiting_since:timestamp[1h]) + 15
              and on (deployment) (
                background_leader:unled:replicas or background_leader:crashing:terms
                or max_over_time(background_leader_planned_downtime[1m5s:15s]) == 1
              ),
              "reason", "3", "", ""
            ) or label_replace(
              # A tick may have succeeded while Prometheus was down, on a replica that is gone.
              last_over_time(plexsphere_background_loop_due_timestamp_seconds[1h]) < time()
              unless on (deployment, loop) last_over_time(background_leader:loop_waiting_since:timestamp[1m25s]),
              "reason", "4", "", ""
            )
          )
          # Forget a Ticker that was removed.
          and on (deployment, loop) (
            max by (deployment, loop) (last_over_time(plexsphere_background_loop_interval_seconds[40s]))
            or last_over_time(background_leader:loop_waiting_since:timestamp[1h]) and on (deployment) (
              background_leader:unled:replicas or background_leader:crashing:terms
              or max_over_time(background_leader_planned_downtime[1m5s:15s]) == 1
            )
          )
      # Present while work is due and a replica leads: for how long it has been due.
      - record: background_leader:loop_late:seconds
        expr: |
          time() - min by (deployment, loop) (
            label_replace(
              # The leader says it.
              last_over_time(plexsphere_background_loop_due_timestamp_seconds[40s])
              unless on (deployment, instance)
                max by (deployment, instance) (last_over_time(plexsphere_background_leader[40s])) == 0,
              "reason", "1", "", ""
            ) or label_replace(
              # A handover delays a Ticker by up to one period. Up to an hour of that is tolerated.
              background_leader:loop_waiting_since:timestamp
              + on (deployment, loop) max by (deployment, loop) (last_over_time(plexsphere_background_loop_interval_seconds[40s]))
              + clamp_max(max by (deployment, loop) (last_over_time(plexsphere_background_loop_interval_seconds[40s])), 3600),
              "reason", "2", "", ""
            )
          ) > 0
          unless on (deployment) (
            background_leader:unled:replicas or background_leader:crashing:terms
            or max_over_time(background_leader_planned_downtime[1m5s:15s]) == 1
          )
      # When the rules last saw a failed pass.
      - record: background_leader:loop_failure:timestamp
        expr: |
          time() + 0 * (
            sum by (deployment, loop) (max by (deployment, instance, loop, result) (increase(plexsphere_background_loop_ticks_total{result=~"error|panic"}[1m15s]))) > 0
          )
          or max by (deployment, loop) (last_over_time(background_leader:loop_failure:timestamp[1h]))
            and on (deployment, loop) last_over_time(plexsphere_background_loop_running[40s])
      # Present if a Ticker has failed since its last success, or a job since its due time.
      - record: background_leader:loop_unrepaired:timestamp
        expr: |
          background_leader:loop_failure:timestamp > on (deployment, loop) (
            background_leader:loop_waiting_since:timestamp + 75
            or on (deployment, loop) max by (deployment, loop) (last_over_time(plexsphere_background_loop_due_timestamp_seconds[40s]))
          )
      # For a loop with a time limit: its pass, if one runs, began before this time.
      - record: background_leader:loop_pass_start:timestamp
        expr: |
          time() + 0 * (
            max by (deployment, instance, loop) (last_over_time(plexsphere_background_loop_timeout_seconds[40s]))
            unless on (deployment, instance, loop) (
              max by (deployment, instance, loop) (increase(plexsphere_background_loop_ticks_total[1m15s])) == 0
              and on (deployment, instance, loop)
                last_over_time(plexsphere_background_loop_running[40s] offset 1m15s) == 1
            )
          )
          or max by (deployment, instance, loop) (last_over_time(background_leader:loop_pass_start:timestamp[1h]))
            and on (deployment, instance, loop) last_over_time(plexsphere_background_loop_timeout_seconds[40s])
      # Present while a loop has a time limit, and no pass has exceeded it.
      - record: background_leader:loop_within_limit:seconds
        expr: |
          time() - background_leader:loop_pass_start:timestamp
          < on (deployment, instance, loop) max by (deployment, instance, loop) (last_over_time(plexsphere_background_loop_timeout_seconds[40s]))
      # Since when work has been late while a replica leads, without a success or an alert that it hangs.
      - record: background_leader:loop_trying_since:timestamp
        expr: |
          max by (deployment, loop) (
            last_over_time(background_leader:loop_trying_since:timestamp[1m25s])
          )
            and on (deployment, loop) background_leader:loop_late:seconds
            unless on (deployment, loop) sum by (deployment, loop) (max by (deployment, instance, loop, result) (increase(plexsphere_background_loop_ticks_total{result="ok"}[1m15s]))) > 0
            unless on (deployment, loop) ALERTS{alertname="BackgroundLoopStalled",alertstate="firing"}
          or time() + 0 * max by (deployment, loop) (background_leader:loop_late:seconds)
      # Present if that has lasted twice as long as a pass needs to count as stalled.
      - record: background_leader:loop_cut_short:seconds
        expr: |
          time() - max by (deployment, loop) (background_leader:loop_trying_since:timestamp)
          > 2 * 900 + 2 * (
            max by (deployment, loop) (last_over_time(plexsphere_background_loop_timeout_seconds[40s]))
            or 0 * max by (deployment, loop) (background_leader:loop_late:seconds)
          )
