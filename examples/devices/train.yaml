apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: two-h100, namespace: ml}
spec:
  spec:
    devices:
      requests:
      - name: gpus
        exactly:
          deviceClassName: gpu.nvidia.com
          count: 2
          selectors:
          - cel: {expression: "device.attributes['gpu.nvidia.com'].productName.matches('H100')"}
---
apiVersion: batch/v1
kind: Job
metadata: {name: train, namespace: ml}
spec:
  template:
    spec:
      restartPolicy: Never
      resourceClaims: [{name: gpus, resourceClaimTemplateName: two-h100}]
      containers:
      - {name: main, image: trainer, resources: {claims: [{name: gpus}]}}
