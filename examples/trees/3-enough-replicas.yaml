# SPDX-License-Identifier: Apache-2.0
# Two of three replicas are enough, and the third has pods that fit nowhere. In the form that KAI has.
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata: {name: replicas, namespace: team}
spec:
  queue: serve
  minSubGroup: 2
  subGroups:
  - name: replica-1
    minMember: 3
    topologyConstraint: {requiredTopologyLevel: rack}
  - name: replica-2
    minMember: 3
    topologyConstraint: {requiredTopologyLevel: rack}
  - name: replica-3
    minMember: 3
    topologyConstraint: {requiredTopologyLevel: rack}
---
apiVersion: v1
kind: Pod
metadata:
  name: replica-1-0
  namespace: team
  annotations: {pod-group-name: replicas}
  labels: {kai.scheduler/subgroup-name: replica-1}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "16"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: replica-1-1
  namespace: team
  annotations: {pod-group-name: replicas}
  labels: {kai.scheduler/subgroup-name: replica-1}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "16"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: replica-1-2
  namespace: team
  annotations: {pod-group-name: replicas}
  labels: {kai.scheduler/subgroup-name: replica-1}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "16"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: replica-2-0
  namespace: team
  annotations: {pod-group-name: replicas}
  labels: {kai.scheduler/subgroup-name: replica-2}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: replica-2-1
  namespace: team
  annotations: {pod-group-name: replicas}
  labels: {kai.scheduler/subgroup-name: replica-2}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: replica-2-2
  namespace: team
  annotations: {pod-group-name: replicas}
  labels: {kai.scheduler/subgroup-name: replica-2}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: replica-3-0
  namespace: team
  annotations: {pod-group-name: replicas}
  labels: {kai.scheduler/subgroup-name: replica-3}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: replica-3-1
  namespace: team
  annotations: {pod-group-name: replicas}
  labels: {kai.scheduler/subgroup-name: replica-3}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: replica-3-2
  namespace: team
  annotations: {pod-group-name: replicas}
  labels: {kai.scheduler/subgroup-name: replica-3}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
