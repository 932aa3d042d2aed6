# A RoleInstance is one replica of a role of a RoleBasedGroup. Its pods start together in one rack
# (docs/guide/serving.md).
apiVersion: kai.scheduler/v1
kind: ResourceInterface
metadata:
  name: roleinstance
spec:
  targetGVK: {group: workloads.x-k8s.io, version: "*", kind: RoleInstance}
  gangScheduling:
    podGroups:
    - name: replica
      required: rack
      subgroups:
      - foreach: .spec.components[] as $part
        componentName: $part.name
        podClassifier:
          matchExpressions:
          - {key: rbg.workloads.x-k8s.io/component-name, operator: Equals, valuePath: $part.name}
        replicasPath: $part.size
        templatePath: $part.template
