# SPDX-License-Identifier: Apache-2.0
# Workers in one rack, their leader in the same block. In the form of KAI's design.
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata: {name: roles, namespace: team}
spec:
  queue: serve
  minMember: 2
  subGroups:
  - {name: decode, minMember: 2}
  - {name: decode-workers, parent: decode, minMember: 4}
  - {name: decode-leaders, parent: decode, minMember: 1}
  - {name: prefill, minMember: 2}
  - {name: prefill-workers, parent: prefill, minMember: 4}
  - {name: prefill-leaders, parent: prefill, minMember: 1}
  topologyConstraints:
    subGroups:
      decode-workers: {requiredTopologyLevel: rack}
      decode-leaders: {requiredTopologyLevel: rack}
      prefill-workers: {requiredTopologyLevel: rack}
      prefill-leaders: {requiredTopologyLevel: rack}
    subGroupSets:
    - subGroups: [decode-workers, decode-leaders]
      constraint: {requiredTopologyLevel: block}
    - subGroups: [prefill-workers, prefill-leaders]
      constraint: {requiredTopologyLevel: block}
---
apiVersion: v1
kind: Pod
metadata:
  name: decode-worker-0
  namespace: team
  annotations: {pod-group-name: roles}
  labels: {kai.scheduler/subgroup-name: decode-workers}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: decode-worker-1
  namespace: team
  annotations: {pod-group-name: roles}
  labels: {kai.scheduler/subgroup-name: decode-workers}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: decode-worker-2
  namespace: team
  annotations: {pod-group-name: roles}
  labels: {kai.scheduler/subgroup-name: decode-workers}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: decode-worker-3
  namespace: team
  annotations: {pod-group-name: roles}
  labels: {kai.scheduler/subgroup-name: decode-workers}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: prefill-worker-0
  namespace: team
  annotations: {pod-group-name: roles}
  labels: {kai.scheduler/subgroup-name: prefill-workers}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: prefill-worker-1
  namespace: team
  annotations: {pod-group-name: roles}
  labels: {kai.scheduler/subgroup-name: prefill-workers}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: prefill-worker-2
  namespace: team
  annotations: {pod-group-name: roles}
  labels: {kai.scheduler/subgroup-name: prefill-workers}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: prefill-worker-3
  namespace: team
  annotations: {pod-group-name: roles}
  labels: {kai.scheduler/subgroup-name: prefill-workers}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: decode-leader
  namespace: team
  annotations: {pod-group-name: roles}
  labels: {kai.scheduler/subgroup-name: decode-leaders}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "2"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: prefill-leader
  namespace: team
  annotations: {pod-group-name: roles}
  labels: {kai.scheduler/subgroup-name: prefill-leaders}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "2"}}}]
