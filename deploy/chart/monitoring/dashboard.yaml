# SPDX-License-Identifier: Apache-2.0
# A Grafana dashboard. The chart converts it to JSON.
title: Tessera
uid: tessera
schemaVersion: 39
refresh: 1m
time: {from: now-6h, to: now}
templating:
  list:
  - {name: datasource, type: datasource, query: prometheus}
  - name: job
    type: query
    datasource: &source {type: prometheus, uid: "${datasource}"}
    query: label_values(tessera_build_info, job)
    refresh: 1
panels:
- title: Leaders
  type: stat
  gridPos: {x: 0, "y": 0, w: 12, h: 4}
  datasource: *source
  targets:
  - refId: A
    expr: sum(tessera_kubernetes_leader{job=~"$job"})
    legendFormat: "leaders"
- title: Free hosts
  type: stat
  gridPos: {x: 12, "y": 0, w: 12, h: 4}
  datasource: *source
  targets:
  - refId: A
    expr: sum by (topology) (tessera_free_slots{job=~"$job"})
    legendFormat: "{{topology}}"
- title: GPUs and quota by queue
  type: timeseries
  gridPos: {x: 0, "y": 4, w: 12, h: 8}
  datasource: *source
  targets:
  - refId: A
    expr: sum by (queue) (tessera_resource_reserved{job=~"$job",resource="nvidia.com/gpu"})
    legendFormat: "{{queue}} in use"
  - refId: B
    expr: sum by (queue) (tessera_resource_nominal_quota{job=~"$job",resource="nvidia.com/gpu"})
    legendFormat: "{{queue}} quota"
- title: Waiting workloads
  type: timeseries
  gridPos: {x: 12, "y": 4, w: 12, h: 8}
  datasource: *source
  targets:
  - refId: A
    expr: sum by (queue, reason) (tessera_pending_workloads{job=~"$job"}) > 0
    legendFormat: "{{queue}}: {{reason}}"
- title: Wait before admission, p95
  type: timeseries
  gridPos: {x: 0, "y": 12, w: 12, h: 8}
  datasource: *source
  fieldConfig: {defaults: {unit: s}}
  targets:
  - refId: A
    expr: histogram_quantile(0.95, sum by (queue, le) (rate(tessera_admission_wait_seconds_bucket{job=~"$job"}[1h])))
    legendFormat: "{{queue}}"
- title: Admissions and evictions per hour
  type: timeseries
  gridPos: {x: 12, "y": 12, w: 12, h: 8}
  datasource: *source
  targets:
  - refId: A
    expr: sum(increase(tessera_admitted_workloads_total{job=~"$job"}[1h]))
    legendFormat: "admitted"
  - refId: B
    expr: sum by (reason) (increase(tessera_evicted_workloads_total{job=~"$job"}[1h]))
    legendFormat: "evicted: {{reason}}"
- title: Segments of free hosts that could start
  type: timeseries
  gridPos: {x: 0, "y": 20, w: 12, h: 8}
  datasource: *source
  targets:
  - refId: A
    expr: sum by (size) (tessera_startable_segments{job=~"$job",size!="1"})
    legendFormat: "{{size}} hosts"
- title: Latency, p99
  type: timeseries
  gridPos: {x: 12, "y": 20, w: 12, h: 8}
  datasource: *source
  fieldConfig: {defaults: {unit: s}}
  targets:
  - refId: A
    expr: histogram_quantile(0.99, sum by (le) (rate(tessera_cycle_seconds_bucket{job=~"$job"}[5m])))
    legendFormat: "scheduling turn"
  - refId: B
    expr: histogram_quantile(0.99, sum by (le) (rate(tessera_kubernetes_release_seconds_bucket{job=~"$job"}[5m])))
    legendFormat: "release of pods"
- title: Recent use by queue
  type: timeseries
  gridPos: {x: 0, "y": 28, w: 12, h: 8}
  datasource: *source
  targets:
  - refId: A
    expr: max by (kind, queue) (tessera_queue_recent_use{job=~"$job"})
    legendFormat: "{{kind}} {{queue}}"
- title: GPU-hours by queue
  type: timeseries
  gridPos: {x: 12, "y": 28, w: 12, h: 8}
  datasource: *source
  targets:
  - refId: A
    expr: max by (kind, queue) (tessera_queue_gpu_seconds_total{job=~"$job"}) / 3600
    legendFormat: "{{kind}} {{queue}}"
- title: GPUs that stand still for a lost node
  type: timeseries
  gridPos: {x: 0, "y": 36, w: 12, h: 8}
  datasource: *source
  targets:
  - refId: A
    expr: sum by (queue) (rate(tessera_stalled_gpu_seconds_total{job=~"$job"}[5m]))
    legendFormat: "{{queue}}"
- title: Displaced gangs per hour
  type: timeseries
  gridPos: {x: 12, "y": 36, w: 12, h: 8}
  datasource: *source
  targets:
  - refId: A
    expr: sum by (queue) (increase(tessera_displaced_workloads_total{job=~"$job"}[1h]))
    legendFormat: "{{queue}}"
