# A JobSet on GB200 trays. Its pods claim the channel of a ComputeDomain, and name no topology level.
apiVersion: resource.nvidia.com/v1beta1
kind: ComputeDomain
metadata: {name: train, namespace: ml}
spec:
  numNodes: 0
  channel:
    resourceClaimTemplate: {name: train-channel}
---
apiVersion: jobset.x-k8s.io/v1alpha2
kind: JobSet
metadata:
  name: train
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
spec:
  replicatedJobs:
  - name: worker
    template:
      spec:
        parallelism: 16
        completions: 16
        template:
          spec:
            restartPolicy: Never
            resourceClaims:
            - {name: channel, resourceClaimTemplateName: train-channel}
            containers:
            - name: trainer
              image: registry.example.com/train:1
              resources:
                limits: {nvidia.com/gpu: "4"}
                claims: [{name: channel}]
