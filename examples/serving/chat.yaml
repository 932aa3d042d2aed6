# Eight replicas of two trays, of which a rack gets no further one while it has more than 30 %
# (docs/guide/serving.md).
apiVersion: leaderworkerset.x-k8s.io/v1
kind: LeaderWorkerSet
metadata:
  name: chat
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
spec:
  replicas: 8
  leaderWorkerTemplate:
    size: 2
    workerTemplate:
      metadata:
        annotations:
          kueue.x-k8s.io/podset-required-topology: nvidia.com/gpu.clique
          kueue.x-k8s.io/podset-topology-spreading: |
            {"rules": [{"topologyKey": "nvidia.com/gpu.clique", "maxShareAllowingPlacement": "0.3"}]}
      spec:
        schedulingGates:
        - name: tessera.dev/gang
        containers:
        - name: server
          image: registry.example.com/serve:1
          resources:
            limits: {nvidia.com/gpu: "4"}
