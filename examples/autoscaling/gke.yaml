# SPDX-License-Identifier: Apache-2.0
# A queue for GKE's queued provisioning. Replace the name of the node pool with your own.
apiVersion: kueue.x-k8s.io/v1beta2
kind: ProvisioningRequestConfig
metadata: {name: queued}
spec:
  provisioningClassName: queued-provisioning.gke.io
  managedResources: [nvidia.com/gpu]
  podSetUpdates:   # This keeps the pods on the nodes that were created for their request.
    nodeSelector:
    - {key: autoscaling.gke.io/provisioning-request, valueFromProvisioningClassDetail: ResizeRequestName}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: AdmissionCheck
metadata: {name: queued}
spec:
  controllerName: kueue.x-k8s.io/provisioning-request
  parameters: {apiGroup: kueue.x-k8s.io, kind: ProvisioningRequestConfig, name: queued}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ResourceFlavor
metadata: {name: queued}
spec:
  nodeLabels: {cloud.google.com/gke-nodepool: queued}
  tolerations:
  - {key: cloud.google.com/gke-queued, operator: Equal, value: "true", effect: NoSchedule}
  - {key: nvidia.com/gpu, operator: Exists, effect: NoSchedule}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata: {name: queued}
spec:
  namespaceSelector: {}
  admissionChecksStrategy:
    admissionChecks:
    - {name: queued}
  resourceGroups:
  - coveredResources: [cpu, memory, nvidia.com/gpu]
    flavors:
    - name: queued
      resources:
      - {name: cpu, nominalQuota: "2400"}
      - {name: memory, nominalQuota: 16Ti}
      - {name: nvidia.com/gpu, nominalQuota: "64"}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata: {name: queued, namespace: ml}
spec: {clusterQueue: queued}
