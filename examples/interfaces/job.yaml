# A Job as KAI reads it: one pod is enough, unless an annotation asks for more.
# For Jobs whose completions are not below their parallelism.
apiVersion: kai.scheduler/v1
kind: ResourceInterface
metadata:
  name: job
spec:
  targetGVK: {group: batch, version: v1, kind: Job}
  gangScheduling:
    podGroups:
    - name: job
      minReplicasPath: .metadata.annotations["kai.scheduler/batch-min-member"]
      minReplicas: 1
      replicasPath: [.spec.parallelism, 1]
      templatePath: .spec.template
      topologyPath: .spec.template.metadata.annotations["kai.scheduler/topology"]
      segments:
        sizePath:
        - .spec.template.metadata.annotations["kai.scheduler/segment-size"]
        - .metadata.annotations["kai.scheduler/segment-size"]
        requiredTopologyConstraintsPath:
        - .spec.template.metadata.annotations["kai.scheduler/segment-topology-required-placement"]
        - .metadata.annotations["kai.scheduler/segment-topology-required-placement"]
        preferredTopologyConstraintsPath:
        - .spec.template.metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
        - .metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
