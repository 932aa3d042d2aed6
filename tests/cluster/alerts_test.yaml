# SPDX-License-Identifier: Apache-2.0
# For `promtool test rules`. Each alert stays quiet at first, and then fires.
rule_files: [../../deploy/chart/monitoring/alerts.yaml]
tests:
# A failover of one minute raises nothing. Ten minutes later, nobody leads.
- interval: 1m
  input_series:
  - {series: 'tessera_kubernetes_leader{job="tessera",pod="a"}', values: 1x4 0x20}
  - {series: 'tessera_kubernetes_leader{job="tessera",pod="b"}', values: 0x5 1x9 0x9}
  alert_rule_test:
  - {alertname: TesseraNoLeader, eval_time: 7m}
  - alertname: TesseraNoLeader
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: No replica of Tessera leads, so no gang starts. Running pods are not affected.
# No replica exists at all.
- interval: 1m
  input_series:
  - {series: 'up{job="other"}', values: 1x10}
  alert_rule_test:
  - alertname: TesseraNoLeader
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: No replica of Tessera leads, so no gang starts. Running pods are not affected.
- interval: 1m
  input_series:
  - {series: 'up{job="tessera",pod="a"}', values: 1x10 0x50}
  - {series: 'tessera_store_writable{job="tessera",pod="a"}', values: 1x10 0x50}
  - {series: 'tessera_kubernetes_resource_unavailable{job="tessera",pod="a",resource="pods"}', values: 0x10 1x50}
  - {series: 'tessera_kubernetes_watch_age_seconds{job="tessera",pod="a",resource="pods"}', values: 35x10 60+60x50}
  - {series: 'tessera_kubernetes_requests_total{job="tessera",pod="a",code="409"}', values: 0+30x60}
  - {series: 'tessera_kubernetes_requests_total{job="tessera",pod="a",code="503"}', values: 0x10 0+30x50}
  - {series: 'tessera_pending_workloads{job="tessera",pod="a",reason="QueueMissing"}', values: 0x10 2x50}
  alert_rule_test:
  - {alertname: TesseraReplicaDown, eval_time: 12m}
  - {alertname: TesseraJournalReadOnly, eval_time: 12m}
  - {alertname: TesseraKindUnavailable, eval_time: 12m}
  - {alertname: TesseraWatchStale, eval_time: 12m}
  - {alertname: TesseraRequestsFail, eval_time: 12m}
  - {alertname: TesseraQueueMissing, eval_time: 12m}
  - alertname: TesseraReplicaDown
    eval_time: 50m
    exp_alerts:
    - exp_labels: {severity: warning, job: tessera, pod: a}
      exp_annotations:
        summary: Prometheus cannot reach a replica of Tessera.
  - alertname: TesseraJournalReadOnly
    eval_time: 50m
    exp_alerts:
    - exp_labels: {severity: warning, job: tessera, pod: a}
      exp_annotations:
        summary: A replica cannot write its journal, so it cannot lead. Check its data volume.
  - alertname: TesseraKindUnavailable
    eval_time: 50m
    exp_alerts:
    - exp_labels: {severity: warning, job: tessera, pod: a, resource: pods}
      exp_annotations:
        summary: Tessera cannot list pods. Its log has the API server's message.
  - alertname: TesseraWatchStale
    eval_time: 50m
    exp_alerts:
    - exp_labels: {severity: warning, job: tessera, pod: a, resource: pods}
      exp_annotations:
        summary: Changes of pods do not reach Tessera.
  - alertname: TesseraRequestsFail
    eval_time: 50m
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: More than a fifth of Tessera's requests to the API server fail.
  - alertname: TesseraQueueMissing
    eval_time: 50m
    exp_alerts:
    - exp_labels: {severity: info}
      exp_annotations:
        summary: Workloads name a queue that does not exist. Run kubectl get gangs -A.
# Gangs that start one after the other raise nothing, but one that stays idle does.
- interval: 1m
  input_series:
  - {series: 'tessera_kubernetes_idle_gang_since_timestamp_seconds{job="tessera",queue="busy"}', values: 0+60x300}
  - {series: 'tessera_kubernetes_idle_gang_since_timestamp_seconds{job="tessera",queue="a"}', values: 0x300}
  - {series: 'tessera_pending_within_quota_since_timestamp_seconds{job="tessera",queue="b"}', values: 0x300}
  alert_rule_test:
  - {alertname: TesseraGangIdle, eval_time: 30m}
  - {alertname: TesseraQueueWaitsWithinQuota, eval_time: 3h}
  - alertname: TesseraGangIdle
    eval_time: 40m
    exp_alerts:
    - exp_labels: {severity: warning, job: tessera, queue: a}
      exp_annotations:
        summary: A gang of queue a holds nodes without working. Run kubectl get gangs -A.
  - alertname: TesseraQueueWaitsWithinQuota
    eval_time: 4h
    exp_alerts:
    - exp_labels: {severity: warning, job: tessera, queue: b}
      exp_annotations:
        summary: A workload of queue b waits although the queue has the quota. Run tessera explain.
