# SPDX-License-Identifier: Apache-2.0
# Four pods in one rack, which does not exist yet.
apiVersion: batch/v1
kind: Job
metadata:
  name: burst
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: overflow}
spec:
  suspend: true
  completionMode: Indexed
  parallelism: 4
  completions: 4
  template:
    metadata:
      annotations: {kueue.x-k8s.io/podset-required-topology: nvidia.com/gpu.clique}
    spec:
      restartPolicy: Never
      containers:
      - {name: main, image: train, resources: {limits: {nvidia.com/gpu: "4"}}}
