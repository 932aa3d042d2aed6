groups:
- name: tessera
  rules:
  - alert: TesseraDown
    expr: up{job="tessera"} == 0
    for: 2m
    annotations: {summary: Tessera does not answer. Nothing is admitted.}
  - alert: TesseraReadOnly
    expr: tessera_store_writable == 0
    for: 1m
    annotations: {summary: The journal cannot be written. Look at the disk of store.dataDir.}
  - alert: TesseraSlowDisk
    expr: histogram_quantile(0.99, rate(tessera_fsync_seconds_bucket[10m])) > 0.25
    for: 15m
    annotations: {summary: Commits take more than 250 ms. Every write waits for one.}
  - alert: TesseraReloadRefused
    expr: tessera_config_last_reload_successful == 0
    for: 10m
    annotations: {summary: The configuration file has an error. The next start will fail.}
  - alert: TesseraEffectsFail
    expr: rate(tessera_effect_posts_total{result="failed"}[10m]) > 0
    for: 15m
    annotations: {summary: The receiver of effects fails. Admitted jobs may not start.}
  - alert: TesseraQueueMissing
    expr: tessera_pending_workloads{reason="QueueMissing"} > 0
    for: 30m
    annotations: {summary: Workloads name a queue that does not exist. See tessera get wl -A.}
