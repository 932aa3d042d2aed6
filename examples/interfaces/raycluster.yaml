# A RayCluster without autoscaling, whose worker groups have replicas or are suspended.
apiVersion: kai.scheduler/v1
kind: ResourceInterface
metadata:
  name: raycluster
spec:
  targetGVK: {group: ray.io, version: v1, kind: RayCluster}
  gangScheduling:
    podGroups:
    - name: cluster
      subgroups:
      - componentName: headgroup
        podClassifier:
          matchLabels: {ray.io/group: headgroup}
        replicasPath: [1]
        templatePath: .spec.headGroupSpec.template
        topologyPath: .spec.headGroupSpec.template.metadata.annotations["kai.scheduler/topology"]
        requiredTopologyConstraintsPath: .spec.headGroupSpec.template.metadata.annotations["kai.scheduler/topology-required-placement"]
        preferredTopologyConstraintsPath: .spec.headGroupSpec.template.metadata.annotations["kai.scheduler/topology-preferred-placement"]
      - foreach: .spec.workerGroupSpecs[] as $group
        componentName: $group.groupName
        skipIfPath: $group.suspend
        podClassifier:
          matchExpressions:
          - {key: ray.io/group, operator: Equals, valuePath: $group.groupName}
        replicasPath: [$group.replicas, $group.minReplicas]
        multiplierPath: $group.numOfHosts
        templatePath: $group.template
        topologyPath: $group.template.metadata.annotations["kai.scheduler/topology"]
        requiredTopologyConstraintsPath: $group.template.metadata.annotations["kai.scheduler/topology-required-placement"]
        preferredTopologyConstraintsPath: $group.template.metadata.annotations["kai.scheduler/topology-preferred-placement"]
