# SPDX-License-Identifier: Apache-2.0
# A replica is a leader with its workers. One replica is enough; the second one follows. In the form of KAI's design.
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata: {name: scaled, namespace: team}
spec:
  queue: serve
  minMember: 1
  subGroups:
  - {name: replica-1, minMember: 2}
  - {name: leaders-1, parent: replica-1, minMember: 1}
  - {name: workers-1, parent: replica-1, minMember: 3}
  - {name: replica-2, minMember: 2}
  - {name: leaders-2, parent: replica-2, minMember: 1}
  - {name: workers-2, parent: replica-2, minMember: 3}
---
apiVersion: v1
kind: Pod
metadata:
  name: leader-1
  namespace: team
  annotations: {pod-group-name: scaled}
  labels: {kai.scheduler/subgroup-name: leaders-1}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "1"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: leader-2
  namespace: team
  annotations: {pod-group-name: scaled}
  labels: {kai.scheduler/subgroup-name: leaders-2}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "1"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: worker-1-0
  namespace: team
  annotations: {pod-group-name: scaled}
  labels: {kai.scheduler/subgroup-name: workers-1}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "8"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: worker-1-1
  namespace: team
  annotations: {pod-group-name: scaled}
  labels: {kai.scheduler/subgroup-name: workers-1}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "8"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: worker-1-2
  namespace: team
  annotations: {pod-group-name: scaled}
  labels: {kai.scheduler/subgroup-name: workers-1}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "8"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: worker-2-0
  namespace: team
  annotations: {pod-group-name: scaled}
  labels: {kai.scheduler/subgroup-name: workers-2}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "8"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: worker-2-1
  namespace: team
  annotations: {pod-group-name: scaled}
  labels: {kai.scheduler/subgroup-name: workers-2}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "8"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: worker-2-2
  namespace: team
  annotations: {pod-group-name: scaled}
  labels: {kai.scheduler/subgroup-name: workers-2}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "8"}}}]
