# Three workloads that fill a rack of four nodes.
apiVersion: kueue.x-k8s.io/v1beta2
kind: Workload
metadata: {name: eval-a, namespace: default}
spec:
  queueName: gpu
  priority: -100
  podSets:
  - name: main
    count: 1
    template: {spec: {containers: [{name: main, resources: {limits: {nvidia.com/gpu: "4"}}}]}}
status:
  conditions:
  - {type: QuotaReserved, status: "True", reason: QuotaReserved, lastTransitionTime: "2026-01-01T02:00:00Z"}
  - {type: Admitted, status: "True", reason: Admitted, lastTransitionTime: "2026-01-01T02:00:00Z"}
  admission:
    clusterQueue: shared
    podSetAssignments:
    - name: main
      count: 1
      flavors: {nvidia.com/gpu: gb200}
      topologyAssignment:
        levels: [kubernetes.io/hostname]
        slices:
        - domainCount: 1
          podCounts: {universal: 1}
          valuesPerLevel: [{individual: {prefix: gb-r00000-n0, roots: ["0"]}}]
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: Workload
metadata: {name: eval-b, namespace: default}
spec:
  queueName: gpu
  priority: -100
  podSets:
  - name: main
    count: 1
    template: {spec: {containers: [{name: main, resources: {limits: {nvidia.com/gpu: "4"}}}]}}
status:
  conditions:
  - {type: QuotaReserved, status: "True", reason: QuotaReserved, lastTransitionTime: "2026-01-01T03:00:00Z"}
  - {type: Admitted, status: "True", reason: Admitted, lastTransitionTime: "2026-01-01T03:00:00Z"}
  admission:
    clusterQueue: shared
    podSetAssignments:
    - name: main
      count: 1
      flavors: {nvidia.com/gpu: gb200}
      topologyAssignment:
        levels: [kubernetes.io/hostname]
        slices:
        - domainCount: 1
          podCounts: {universal: 1}
          valuesPerLevel: [{individual: {prefix: gb-r00000-n0, roots: ["1"]}}]
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: Workload
metadata: {name: sweep, namespace: default}
spec:
  queueName: gpu
  priority: 0
  podSets:
  - name: main
    count: 2
    template: {spec: {containers: [{name: main, resources: {limits: {nvidia.com/gpu: "4"}}}]}}
status:
  conditions:
  - {type: QuotaReserved, status: "True", reason: QuotaReserved, lastTransitionTime: "2026-01-01T08:00:00Z"}
  - {type: Admitted, status: "True", reason: Admitted, lastTransitionTime: "2026-01-01T08:00:00Z"}
  admission:
    clusterQueue: shared
    podSetAssignments:
    - name: main
      count: 2
      flavors: {nvidia.com/gpu: gb200}
      topologyAssignment:
        levels: [kubernetes.io/hostname]
        slices:
        - domainCount: 2
          podCounts: {universal: 1}
          valuesPerLevel: [{individual: {prefix: gb-r00000-n0, roots: ["2", "3"]}}]
