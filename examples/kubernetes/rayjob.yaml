# A head and two worker replicas of four hosts, each replica in one rack. It needs KubeRay.
apiVersion: ray.io/v1
kind: RayJob
metadata:
  name: rollout
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
spec:
  entrypoint: python rollout.py
  suspend: true
  shutdownAfterJobFinishes: true  # KubeRay can suspend only such a job.
  submitterPodTemplate:  # Without a template, Tessera cannot add its gate to the submitter.
    spec:
      restartPolicy: Never
      containers:
      - name: submitter
        image: registry.example.com/ray:1
        resources:
          requests: {cpu: 500m}
  rayClusterSpec:
    headGroupSpec:
      template:
        spec:
          containers:
          - name: head
            image: registry.example.com/ray:1
            resources:
              requests: {cpu: "8", memory: 32Gi}
    workerGroupSpecs:
    - groupName: gpu
      replicas: 2
      minReplicas: 2
      maxReplicas: 2
      numOfHosts: 4
      template:
        metadata:
          annotations:
            kueue.x-k8s.io/podset-slice-required-topology: nvidia.com/gpu.clique
            kueue.x-k8s.io/podset-slice-size: "4"
        spec:
          containers:
          - name: worker
            image: registry.example.com/ray:1
            resources:
              requests: {cpu: "64", memory: 512Gi}
              limits: {nvidia.com/gpu: "4"}
