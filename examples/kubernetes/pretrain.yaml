# 32 pods in two slices of 16, each slice in one rack. Tessera restricts each pod to a node and
# removes the scheduling gate. kube-scheduler then binds the pod.
apiVersion: batch/v1
kind: Job
metadata:
  name: pretrain
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
spec:
  parallelism: 32
  completions: 32
  completionMode: Indexed
  template:
    metadata:
      labels: {app: pretrain}
      annotations:
        kueue.x-k8s.io/podset-required-topology: topology.kubernetes.io/zone
        kueue.x-k8s.io/podset-slice-required-topology: nvidia.com/gpu.clique
        kueue.x-k8s.io/podset-slice-size: "16"
    spec:
      schedulingGates:
      - name: tessera.dev/gang
      restartPolicy: Never
      containers:
      - name: main
        image: registry.example.com/pretrain:1
        resources:
          requests: {cpu: "64"}
          limits: {nvidia.com/gpu: "4"}
