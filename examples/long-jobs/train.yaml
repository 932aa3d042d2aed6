apiVersion: jobset.x-k8s.io/v1alpha2
kind: JobSet
metadata: {name: train, labels: {kueue.x-k8s.io/queue-name: team-0}}
spec:
  failurePolicy: {maxRestarts: 1000}   # All ranks restart when one fails.
  replicatedJobs:
  - name: worker
    template:
      spec:
        parallelism: 384
        completions: 384
        backoffLimit: 0
        template:
          metadata:
            annotations:   # A slice of 16 leaves two trays in each rack to replace lost ones.
              kueue.x-k8s.io/podset-slice-required-topology: nvidia.com/gpu.clique
              kueue.x-k8s.io/podset-slice-size: "16"
              kueue.x-k8s.io/safe-to-forcefully-delete: "true"   # A pod on a dead node would block the restart.
          spec:
            schedulingGates: [{name: tessera.dev/gang}]
            restartPolicy: Never
            tolerations:   # By default, the eviction from a dead node begins after 300 seconds.
            - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
            - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
            containers:
            - {name: trainer, image: registry.example.com/train:1, resources: {limits: {nvidia.com/gpu: "4"}}}
