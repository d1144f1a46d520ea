# The Prometheus that scrapes the replicas and the exporter. Only if Grafana has no such data source, copy this file to
# /etc/grafana/provisioning/datasources/leader-exporter.yaml.
apiVersion: 1
datasources:
  - name: Prometheus
    type: prometheus
    uid: prometheus
    access: proxy
    url: http://prometheus:9090
    jsonData:
      timeInterval: 15s # the scrape interval, from which Grafana computes $__rate_interval
