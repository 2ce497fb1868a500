# A Prometheus job that scrapes the nodes. Create its token with "coppice token create --cluster --label prometheus".
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: coppice
    scrape_interval: 30s
    metrics_path: /v1/metrics
    authorization: { credentials_file: /etc/prometheus/coppice.token }
    static_configs:
      - targets: ["127.0.0.1:7475"]
