# A workload that is admitted on 16 hosts of rack nvl-4. One of them, gb-r04-n10, is not ready.
apiVersion: kueue.x-k8s.io/v1beta2
kind: Workload
metadata: {name: long-run, namespace: ml}
spec:
  queueName: gpu
  priority: 0
  podSets:
  - name: main
    count: 16
    topologyRequest: {required: nvidia.com/gpu.clique}
    template:
      spec:
        containers:
        - name: main
          resources:
            limits: {nvidia.com/gpu: "4"}
status:
  conditions:
  - {type: QuotaReserved, status: "True", reason: QuotaReserved, lastTransitionTime: "2026-01-01T08:00:00Z"}
  - {type: Admitted, status: "True", reason: Admitted, lastTransitionTime: "2026-01-01T08:00:00Z"}
  admission:
    clusterQueue: research
    podSetAssignments:
    - name: main
      count: 16
      flavors: {nvidia.com/gpu: gb200}
      topologyAssignment:
        levels: [kubernetes.io/hostname]
        slices:
        - domainCount: 16
          podCounts: {universal: 1}
          valuesPerLevel:
          - individual:
              prefix: gb-r04-n
              roots: ["01", "02", "03", "04", "05", "06", "07", "08", "09", "10", "11", "12", "13", "14", "15", "16"]
