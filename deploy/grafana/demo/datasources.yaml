# The data sources of "make demo-grafana", which starts the demo with --port-base=20000.
apiVersion: 1
datasources:
  - name: Prometheus
    type: prometheus
    uid: prometheus
    access: proxy
    url: http://127.0.0.1:20001
    isDefault: true
    jsonData: {timeInterval: 1s}
  - name: Leader
    type: plexsphere-leader-datasource
    uid: leader
    access: proxy
    url: http://127.0.0.1:20000
