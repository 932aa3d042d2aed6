# SPDX-License-Identifier: Apache-2.0
# Alerts for Tessera in Kubernetes. The chart replaces the matcher on `job` with one for its release.
groups:
- name: tessera-replicas
  rules:
  - alert: TesseraReplicaDown
    expr: up{job="tessera"} == 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: Prometheus cannot reach a replica of Tessera.
  - alert: TesseraJournalReadOnly
    expr: tessera_store_writable{job="tessera"} == 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A replica cannot write its journal, so it cannot lead. Check its data volume.
  - alert: TesseraKindUnavailable
    expr: tessera_kubernetes_resource_unavailable{job="tessera"} == 1
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: Tessera cannot list {{ $labels.resource }}. Its log has the API server's message.
  - alert: TesseraWatchStale
    expr: tessera_kubernetes_watch_age_seconds{job="tessera"} > 120
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Changes of {{ $labels.resource }} do not reach Tessera.
- name: tessera-scheduling
  rules:
  - alert: TesseraNoLeader
    expr: absent(tessera_kubernetes_leader{job="tessera"} == 1)
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: No replica of Tessera leads, so no gang starts. Running pods are not affected.
  - alert: TesseraRequestsFail
    expr: >-
      sum(rate(tessera_kubernetes_requests_total{job="tessera",code=~"none|401|403|5.."}[5m]))
      / sum(rate(tessera_kubernetes_requests_total{job="tessera"}[5m])) > 0.2
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: More than a fifth of Tessera's requests to the API server fail.
  - alert: TesseraQueueMissing
    expr: sum(tessera_pending_workloads{job="tessera",reason="QueueMissing"}) > 0
    for: 30m
    labels: {severity: info}
    annotations:
      summary: Workloads name a queue that does not exist. Run kubectl get gangs -A.
  - alert: TesseraGangIdle
    expr: time() - tessera_kubernetes_idle_gang_since_timestamp_seconds{job="tessera"} > 1800
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A gang of queue {{ $labels.queue }} holds nodes without working. Run kubectl get gangs -A.
  - alert: TesseraQueueWaitsWithinQuota
    expr: time() - tessera_pending_within_quota_since_timestamp_seconds{job="tessera"} > 10800
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: A workload of queue {{ $labels.queue }} waits although the queue has the quota. Run tessera explain.
