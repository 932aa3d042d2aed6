# SPDX-License-Identifier: Apache-2.0
# A rack takes four of these pods. Six go as 3 + 3, not as 4 + 2.
apiVersion: batch/v1
kind: Job
metadata:
  name: even
  namespace: team
  labels: {kai.scheduler/queue: serve}
spec:
  parallelism: 6
  completions: 6
  completionMode: Indexed
  template:
    metadata:
      annotations: {tessera.dev/balance: rack}
    spec:
      containers: [{name: main, resources: {requests: {nvidia.com/gpu: "4"}}}]
