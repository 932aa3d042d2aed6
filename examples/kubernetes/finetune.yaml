# 16 pods in one rack. They name Tessera as their scheduler, so Tessera binds them itself.
apiVersion: batch/v1
kind: Job
metadata:
  name: finetune
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
spec:
  parallelism: 16
  completions: 16
  completionMode: Indexed
  template:
    metadata:
      labels: {app: finetune}
      annotations:
        kueue.x-k8s.io/podset-required-topology: nvidia.com/gpu.clique
    spec:
      schedulerName: tessera
      restartPolicy: Never
      containers:
      - name: main
        image: registry.example.com/finetune:1
        resources:
          requests: {cpu: "64"}
          limits: {nvidia.com/gpu: "4"}
