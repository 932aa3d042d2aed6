apiVersion: batch/v1
kind: Job
metadata:
  name: hello
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
spec:
  parallelism: 2
  completions: 2
  template:
    metadata:
      annotations: {kueue.x-k8s.io/podset-required-topology: nvidia.com/gpu.clique}
    spec:
      restartPolicy: Never
      containers:
      - name: main
        image: busybox
        command: [sh, -c, 'echo "rank $RANK runs on $NODE"']
        resources: {limits: {nvidia.com/gpu: 4}}
