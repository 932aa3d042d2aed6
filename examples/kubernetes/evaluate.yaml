# 8 pods in one rack. The Job is suspended, so it has no pods until Tessera admits and resumes it.
apiVersion: batch/v1
kind: Job
metadata:
  name: evaluate
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
spec:
  suspend: true
  parallelism: 8
  completions: 8
  completionMode: Indexed
  template:
    metadata:
      labels: {app: evaluate}
      annotations:
        kueue.x-k8s.io/podset-required-topology: nvidia.com/gpu.clique
    spec:
      restartPolicy: Never
      containers:
      - name: main
        image: registry.example.com/evaluate:1
        resources:
          requests: {cpu: "64"}
          limits: {nvidia.com/gpu: "4"}
