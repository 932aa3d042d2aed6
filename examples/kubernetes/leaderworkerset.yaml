# Two replicas of eight pods. Each replica is a gang in one rack. A LeaderWorkerSet cannot be
# suspended, so its template has the gate. It needs the LeaderWorkerSet controller.
apiVersion: leaderworkerset.x-k8s.io/v1
kind: LeaderWorkerSet
metadata:
  name: llm
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
spec:
  replicas: 2
  leaderWorkerTemplate:
    size: 8
    restartPolicy: RecreateGroupOnPodRestart
    workerTemplate:
      metadata:
        annotations:
          kueue.x-k8s.io/podset-required-topology: nvidia.com/gpu.clique
      spec:
        schedulingGates:
        - name: tessera.dev/gang
        containers:
        - name: server
          image: registry.example.com/serve:1
          resources:
            limits: {nvidia.com/gpu: "4"}
