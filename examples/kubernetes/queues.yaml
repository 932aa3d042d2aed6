# One queue over the four racks of `make cluster-demo`. Give this file to the chart's queueFiles,
# or apply it if the cluster has Kueue's CRDs. Without any queue, Tessera applies no quota.
apiVersion: kueue.x-k8s.io/v1beta2
kind: Topology
metadata: {name: nvl72}
spec:
  levels:
  - nodeLabel: topology.kubernetes.io/zone
  - nodeLabel: nvidia.com/gpu.clique
  - nodeLabel: kubernetes.io/hostname
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ResourceFlavor
metadata: {name: gb200}
spec:
  topologyName: nvl72
  nodeLabels: {topology.kubernetes.io/zone: zone-a}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata: {name: research}
spec:
  namespaceSelector: {}
  resourceGroups:
  - coveredResources: [cpu, memory, nvidia.com/gpu]
    flavors:
    - name: gb200
      resources:
      - {name: cpu, nominalQuota: "10000"}
      - {name: memory, nominalQuota: 64Ti}
      - {name: nvidia.com/gpu, nominalQuota: "288"}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata: {name: gpu, namespace: ml}
spec: {clusterQueue: research}
