# A workload that holds two of the four nodes of examples/preemption, and has a limit of four hours.
apiVersion: kueue.x-k8s.io/v1beta2
kind: Workload
metadata: {name: sweep, namespace: default}
spec:
  queueName: gpu
  maximumExecutionTimeSeconds: 14400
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
          valuesPerLevel: [{individual: {prefix: gb-r00000-n0, roots: ["0", "1"]}}]
