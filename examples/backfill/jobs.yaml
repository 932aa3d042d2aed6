# A Job that needs the whole rack, and two later Jobs of one node. Their limits are 5 minutes, 6 hours and 1 hour.
apiVersion: batch/v1
kind: Job
metadata:
  name: wide
  creationTimestamp: "2025-12-25T08:05:00Z"
  labels: {kueue.x-k8s.io/queue-name: gpu}
spec:
  parallelism: 4
  completions: 4
  activeDeadlineSeconds: 300
  template:
    metadata:
      annotations: {kueue.x-k8s.io/podset-required-topology: nvidia.com/gpu.clique}
    spec:
      restartPolicy: Never
      containers:
      - name: main
        image: registry.example.com/train:1
        resources:
          limits: {nvidia.com/gpu: "4"}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: long
  creationTimestamp: "2026-01-01T09:50:00Z"
  labels: {kueue.x-k8s.io/queue-name: gpu}
spec:
  parallelism: 1
  completions: 1
  activeDeadlineSeconds: 21600
  template:
    metadata:
      annotations: {kueue.x-k8s.io/podset-required-topology: nvidia.com/gpu.clique}
    spec:
      restartPolicy: Never
      containers:
      - name: main
        image: registry.example.com/train:1
        resources:
          limits: {nvidia.com/gpu: "4"}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: short
  creationTimestamp: "2026-01-01T10:00:00Z"
  labels: {kueue.x-k8s.io/queue-name: gpu}
spec:
  parallelism: 1
  completions: 1
  activeDeadlineSeconds: 3600
  template:
    metadata:
      annotations: {kueue.x-k8s.io/podset-required-topology: nvidia.com/gpu.clique}
    spec:
      restartPolicy: Never
      containers:
      - name: main
        image: registry.example.com/train:1
        resources:
          limits: {nvidia.com/gpu: "4"}
