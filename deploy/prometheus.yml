global:
  scrape_interval: 5s
  evaluation_interval: 15s

# Relative to this file.
rule_files: [alerts.yml]

scrape_configs:
  - job_name: tailrace
    metrics_path: /metrics
    static_configs:
      - targets: ["engine:9464"]
        labels: {part: engine}
      - targets: ["router:9464"]
        labels: {part: router}
      - targets: ["executor:9464"]
        labels: {part: executor}
