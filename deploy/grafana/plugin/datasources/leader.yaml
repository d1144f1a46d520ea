# The data source of the plugin. Install the plugin, set the url of your exporter, and copy this file to
# /etc/grafana/provisioning/datasources.
#
# Do not copy it if you already have a data source named "Leader" with another uid, because Grafana would then fail to
# start. Keep that data source, and set datasourceUid in ../alerting/leader.yaml to its uid.
apiVersion: 1
datasources:
  - name: Leader
    type: plexsphere-leader-datasource
    uid: leader
    access: proxy
    url: http://leader-exporter:18861
    # secureJsonData: {bearerToken: $LEADER_TOKEN} # $$ is a literal $
