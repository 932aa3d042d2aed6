# SPDX-License-Identifier: Apache-2.0
# Two replicas that would fit one node. They lie in different blocks, and the first has a rack to itself.
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata:
  name: zonal
  namespace: team
  annotations:
    tessera.dev/spread: block
    exclusive.tessera.dev/replica-1: rack:Everyone
spec:
  queue: serve
  subGroups:
  - {name: replica-1, minMember: 2}
  - {name: replica-2, minMember: 2}
---
apiVersion: v1
kind: Pod
metadata:
  name: zonal-replica-1-0
  namespace: team
  annotations: {pod-group-name: zonal}
  labels: {kai.scheduler/subgroup-name: replica-1}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "2"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: zonal-replica-1-1
  namespace: team
  annotations: {pod-group-name: zonal}
  labels: {kai.scheduler/subgroup-name: replica-1}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "2"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: zonal-replica-2-0
  namespace: team
  annotations: {pod-group-name: zonal}
  labels: {kai.scheduler/subgroup-name: replica-2}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "2"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: zonal-replica-2-1
  namespace: team
  annotations: {pod-group-name: zonal}
  labels: {kai.scheduler/subgroup-name: replica-2}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "2"}}}]
