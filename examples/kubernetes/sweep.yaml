# Another 16 pods in one rack. After the other three Jobs no rack has room, so this one waits.
apiVersion: batch/v1
kind: Job
metadata:
  name: sweep
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
spec:
  suspend: true
  parallelism: 16
  completions: 16
  completionMode: Indexed
  template:
    metadata:
      labels: {app: sweep}
      annotations:
        kueue.x-k8s.io/podset-required-topology: nvidia.com/gpu.clique
    spec:
      restartPolicy: Never
      containers:
      - name: main
        image: registry.example.com/sweep:1
        resources:
          requests: {cpu: "64"}
          limits: {nvidia.com/gpu: "4"}
