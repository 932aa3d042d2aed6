# SPDX-License-Identifier: Apache-2.0
# No groups, as before there were any: three of five pods must run, all that run in one rack. A rack holds four.
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata: {name: plain, namespace: team}
spec:
  queue: serve
  minMember: 3
  topologyConstraint: {topology: fabric, requiredTopologyLevel: rack}
---
apiVersion: v1
kind: Pod
metadata:
  name: plain-0
  namespace: team
  annotations: {pod-group-name: plain}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: plain-1
  namespace: team
  annotations: {pod-group-name: plain}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: plain-2
  namespace: team
  annotations: {pod-group-name: plain}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: plain-3
  namespace: team
  annotations: {pod-group-name: plain}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: plain-4
  namespace: team
  annotations: {pod-group-name: plain}
spec:
  schedulerName: kai-scheduler
  containers: [{name: main, image: "registry.example.com/serve:1", resources: {limits: {nvidia.com/gpu: "4"}}}]
