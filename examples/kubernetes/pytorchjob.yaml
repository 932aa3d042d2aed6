# 32 workers in two slices of 16, each in one rack. The job is created suspended, so it has no pods
# until Tessera admits it. It needs the Kubeflow Training Operator.
apiVersion: kubeflow.org/v1
kind: PyTorchJob
metadata:
  name: ddp
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
spec:
  runPolicy: {suspend: true}
  elasticPolicy: {rdzvBackend: c10d, minReplicas: 32, maxReplicas: 32}
  pytorchReplicaSpecs:
    Worker:
      replicas: 32
      restartPolicy: OnFailure
      template:
        metadata:
          annotations:
            kueue.x-k8s.io/podset-slice-required-topology: nvidia.com/gpu.clique
            kueue.x-k8s.io/podset-slice-size: "16"
        spec:
          containers:
          - name: pytorch
            image: registry.example.com/train:1
            resources:
              limits: {nvidia.com/gpu: "4"}
