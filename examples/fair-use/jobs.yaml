# Each Job needs all four nodes. The team `speech` has submitted first.
apiVersion: batch/v1
kind: Job
metadata:
  name: speech
  namespace: ml
  creationTimestamp: "2026-01-01T09:00:00Z"
  labels: {kueue.x-k8s.io/queue-name: speech}
spec:
  parallelism: 4
  completions: 4
  suspend: true
  activeDeadlineSeconds: 7200
  template:
    spec:
      restartPolicy: Never
      containers:
      - name: main
        image: trainer
        resources:
          limits: {nvidia.com/gpu: 4}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: vision
  namespace: ml
  creationTimestamp: "2026-01-01T10:00:00Z"
  labels: {kueue.x-k8s.io/queue-name: vision}
spec:
  parallelism: 4
  completions: 4
  suspend: true
  activeDeadlineSeconds: 7200
  template:
    spec:
      restartPolicy: Never
      containers:
      - name: main
        image: trainer
        resources:
          limits: {nvidia.com/gpu: 4}
