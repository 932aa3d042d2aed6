# One Job for each kind of topology request (docs/guide/topology.md).
apiVersion: batch/v1
kind: Job
metadata: {name: required, namespace: ml, labels: {kueue.x-k8s.io/queue-name: gpu}}
spec:
  parallelism: 8
  template:
    metadata:
      annotations:
        kueue.x-k8s.io/podset-required-topology: nvidia.com/gpu.clique
    spec:
      containers:
      - {name: trainer, image: registry.example.com/train:1, resources: {limits: {nvidia.com/gpu: "4"}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: preferred, namespace: ml, labels: {kueue.x-k8s.io/queue-name: gpu}}
spec:
  parallelism: 20
  template:
    metadata:
      annotations:
        kueue.x-k8s.io/podset-preferred-topology: nvidia.com/gpu.clique
    spec:
      containers:
      - {name: trainer, image: registry.example.com/train:1, resources: {limits: {nvidia.com/gpu: "4"}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: sliced, namespace: ml, labels: {kueue.x-k8s.io/queue-name: gpu}}
spec:
  parallelism: 24
  template:
    metadata:
      annotations:
        kueue.x-k8s.io/podset-slice-required-topology: nvidia.com/gpu.clique
        kueue.x-k8s.io/podset-slice-size: "12"
    spec:
      containers:
      - {name: trainer, image: registry.example.com/train:1, resources: {limits: {nvidia.com/gpu: "4"}}}
