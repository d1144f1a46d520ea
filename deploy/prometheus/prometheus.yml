# An example configuration: Prometheus scrapes the replicas and the exporter, evaluates the rules, and sends alerts to
# Alertmanager. Replace the targets with your own. The shipped rules work with intervals of up to a minute.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - background-leader.rules.yaml

alerting:
  alertmanagers:
    - static_configs: [{targets: ["127.0.0.1:9093"]}]

# Both jobs need the same label deployment. The rules use it to compare the replicas with the lock holder.
scrape_configs:
  - job_name: plexsphere
    scrape_interval: 15s
    static_configs:
      - {targets: ["api-1:8081", "api-2:8081", "api-3:8081"], labels: {deployment: prod}}
  - job_name: leader-exporter
    scrape_interval: 15s
    static_configs:
      - {targets: ["leader-exporter:18861"], labels: {deployment: prod}}
