# Pages without Prometheus. It needs the plugin and its data source. Fill in the three names below, which are those of
# the demo, and copy this file to /etc/grafana/provisioning/alerting. "leader-exporter check" prints yours as TARGET,
# DATNAME and LOCK. With a name that the exporter does not have, the rule fires and never resolves. Give each list one
# name, because a longer list ignores a name that matches nothing. For a further lock, copy the rule with another uid
# and title.
apiVersion: 1
groups:
  - name: leader
    folder: Leaders
    interval: 30s
    rules:
      - uid: leader-missing
        title: No leader
        condition: B
        for: 2m
        noDataState: Alerting # the exporter cannot see the lock
        execErrState: Alerting # Grafana cannot ask the exporter
        labels: {severity: critical}
        annotations:
          summary: Nobody leads, or it is unknown who does
          description: >-
            For two minutes, no replica has led, or the exporter could not tell. The dashboard "Leaders" shows the
            cause. This rule sees only the lock, so it cannot see a second leader.
        data:
          - refId: A
            # This is the uid in ../datasources/leader.yaml. If you already have a data source, do not copy that file.
            # Enter your own uid here: it is the end of the URL of the data source's settings page.
            datasourceUid: leader
            relativeTimeRange: {from: 60, to: 0}
            model:
              refId: A
              queryType: stats
              stat: leaders
              targets: [demo] # the primary, not a hot standby; "default" if the exporter has no configuration file
              databases: [plexsphere] # the database of your replicas, also if the exporter watches all databases
              locks: [background-leader] # the lock that a leader keeps, not one that is taken for each run
          - refId: B
            datasourceUid: __expr__
            model: {refId: B, type: math, expression: $A < 1}
