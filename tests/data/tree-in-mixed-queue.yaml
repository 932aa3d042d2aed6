# Only the subgroup names a level, and its pod does not.
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata: {name: serve, namespace: ml, labels: {kueue.x-k8s.io/queue-name: main}}
spec:
  subGroups:
  - name: decode
    minMember: 1
    topologyConstraint: {topology: racks, requiredTopologyLevel: nvidia.com/gpu.clique}
---
apiVersion: v1
kind: Pod
metadata:
  name: decode-0
  namespace: ml
  labels: {kai.scheduler/subgroup-name: decode}
  annotations: {pod-group-name: serve}
spec:
  schedulerName: kai-scheduler
  tolerations: [{operator: Exists}]
  containers: [{name: main, resources: {limits: {nvidia.com/gpu: 4}}}]
