# Two replicas of 8 pods. Each subgroup of 4 has a rack that no other subgroup uses.
#   tessera group -f examples/kinds/lws-subgroups.yaml --pods -o yaml
apiVersion: leaderworkerset.x-k8s.io/v1
kind: LeaderWorkerSet
metadata:
  name: llm
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
  annotations: {leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology: nvidia.com/gpu.clique}
spec:
  replicas: 2
  leaderWorkerTemplate:
    size: 8
    subGroupPolicy: {subGroupSize: 4}
    workerTemplate:
      spec:
        tolerations: [{key: nvidia.com/gpu, operator: Exists}]
        containers:
        - {name: engine, image: registry.example.com/engine:1, resources: {limits: {nvidia.com/gpu: 4}}}
