# Scrapes a Tessera on this machine. On loopback, its metrics address needs no token.
rule_files: [alerts.yml]
scrape_configs:
- job_name: tessera
  scrape_interval: 30s
  static_configs:
  - targets: [127.0.0.1:9272]
