# Prometheus for one Holdall server on the same machine. Run it in this folder:
#
#     prometheus --config.file=prometheus.yml
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # The alerts and the dashboard look for `holdall` in this name.
  - job_name: holdall
    static_configs:
      - targets: ["127.0.0.1:9001"]
