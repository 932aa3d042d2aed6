# An object of the kind that examples/interfaces/modelserver.yaml teaches.
apiVersion: example.com/v1
kind: ModelServer
metadata:
  name: chat
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
  annotations: {kai.scheduler/topology: nvl72}
spec:
  roles:
  - {name: prefill, replicas: 4}
  - {name: decode, replicas: 12, minReplicas: 8}
  template:
    spec:
      containers:
      - name: server
        resources:
          limits: {nvidia.com/gpu: 4}
