# Two teams share four nodes. The status of each LocalQueue has the use that Kueue has recorded.
apiVersion: kueue.x-k8s.io/v1beta2
kind: Topology
metadata: {name: nvl}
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
  topologyName: nvl
  nodeLabels: {kubernetes.io/os: linux}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata: {name: shared}
spec:
  namespaceSelector: {}
  admissionScope: {admissionMode: UsageBasedAdmissionFairSharing}
  resourceGroups:
  - coveredResources: [nvidia.com/gpu]
    flavors:
    - name: gb200
      resources:
      - {name: nvidia.com/gpu, nominalQuota: 16}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata: {name: speech, namespace: ml}
spec:
  clusterQueue: shared
  fairSharing: {weight: 1}
status:
  fairSharing:
    admissionFairSharingStatus:
      consumedResources: {nvidia.com/gpu: 10}
      lastUpdate: "2026-01-01T10:00:00Z"
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata: {name: vision, namespace: ml}
spec:
  clusterQueue: shared
  fairSharing: {weight: 3}
status:
  fairSharing:
    admissionFairSharingStatus:
      consumedResources: {nvidia.com/gpu: 6}
      lastUpdate: "2026-01-01T10:00:00Z"
