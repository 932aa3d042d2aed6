{apiVersion: v1, kind: Node, metadata: {name: a, labels: {kubernetes.io/hostname: a, nvidia.com/gpu.clique: c}}, status: {allocatable: {pods: 9}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: resource.k8s.io/v1, kind: ResourceSlice, metadata: {name: s}, spec: {driver: gpu.nvidia.com, nodeName: a, pool: {name: a, generation: 1}, devices: [{name: x}, {name: y}]}}
---
{apiVersion: resource.nvidia.com/v1beta1, kind: ComputeDomain, metadata: {name: d}, spec: {channel: {resourceClaimTemplate: {name: d}}}}
---
{apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: g}, spec: {spec: {devices: {requests: [{name: r, exactly: {deviceClassName: gpu.nvidia.com, count: 2}}]}}}}
---
apiVersion: kubeflow.org/v1
kind: PyTorchJob
metadata: {name: t}
spec:
  pytorchReplicaSpecs:
    Master:
      template: &pod
        spec:
          resourceClaims: [{name: c, resourceClaimTemplateName: d}, {name: g, resourceClaimTemplateName: g}]
          affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{labelSelector: {}, topologyKey: kubernetes.io/hostname}]}}
          containers: [{name: pytorch, ports: [{hostPort: 22}]}]
    Worker: {replicas: 2, template: *pod}
