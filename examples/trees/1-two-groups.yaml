# SPDX-License-Identifier: Apache-2.0
# Each group in one rack, wherever the other is. In the form of KAI's design: minMember counts groups.
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata: {name: disagg, namespace: team}
spec:
  queue: serve
  minMember: 2
  subGroups:
  - {name: decode, minMember: 4}
  - {name: prefill, minMember: 1}
  topologyConstraints:
    subGroups:
      decode: {requiredTopologyLevel: rack}
      prefill: {requiredTopologyLevel: rack}
---
apiVersion: v1
kind: Pod
metadata:
  name: decode-0
  namespace: team
  annotations: {pod-group-name: disagg}
  labels: {kai.scheduler/subgroup-name: decode}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: decode-1
  namespace: team
  annotations: {pod-group-name: disagg}
  labels: {kai.scheduler/subgroup-name: decode}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: decode-2
  namespace: team
  annotations: {pod-group-name: disagg}
  labels: {kai.scheduler/subgroup-name: decode}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: decode-3
  namespace: team
  annotations: {pod-group-name: disagg}
  labels: {kai.scheduler/subgroup-name: decode}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: prefill-0
  namespace: team
  annotations: {pod-group-name: disagg}
  labels: {kai.scheduler/subgroup-name: prefill}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
