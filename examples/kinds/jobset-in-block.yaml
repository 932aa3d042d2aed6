# SPDX-License-Identifier: Apache-2.0
# The workers share a rack, and all pods share a block. The nodes are in examples/trees/cluster.yaml.
apiVersion: jobset.x-k8s.io/v1alpha2
kind: JobSet
metadata:
  name: in-block
  namespace: team
  labels: {kai.scheduler/queue: serve}
  annotations:
    kai.scheduler/topology: fabric
    kai.scheduler/topology-required-placement: block
spec:
  replicatedJobs:
  - name: workers
    template:
      metadata:
        annotations:
          kai.scheduler/topology: fabric
          kai.scheduler/topology-required-placement: rack
      spec:
        parallelism: 2
        completions: 2
        template:
          spec:
            restartPolicy: Never
            containers:
            - {name: main, image: train, resources: {limits: {nvidia.com/gpu: "8"}}}
  - name: evaluator
    template:
      spec:
        template:
          spec:
            restartPolicy: Never
            containers:
            - {name: main, image: train, resources: {limits: {nvidia.com/gpu: "8"}}}
