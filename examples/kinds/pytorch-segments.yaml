# 12 workers in segments of 4, each segment in one rack. The job starts with two segments.
#   tessera schedule -C examples/gb200/cluster -f examples/kinds/pytorch-segments.yaml -o pods
apiVersion: kubeflow.org/v1
kind: PyTorchJob
metadata:
  name: ddp
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
  annotations: {kai.scheduler/topology: nvl72}
spec:
  elasticPolicy: {minReplicas: 8, maxReplicas: 12}
  pytorchReplicaSpecs:
    Worker:
      replicas: 12
      template:
        metadata:
          annotations:
            kai.scheduler/segment-size: "4"
            kai.scheduler/segment-topology-required-placement: rack
        spec:
          tolerations: [{key: nvidia.com/gpu, operator: Exists}]
          containers:
          - {name: pytorch, image: registry.example.com/train:1, resources: {limits: {nvidia.com/gpu: 4}}}
