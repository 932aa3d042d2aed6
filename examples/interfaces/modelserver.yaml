# A kind that Tessera does not know: see docs/guide/custom-kinds.md and examples/kinds/modelserver.yaml.
apiVersion: kai.scheduler/v1
kind: ResourceInterface
metadata:
  name: modelserver
spec:
  targetGVK: {group: example.com, version: "*", kind: ModelServer}
  gangScheduling:
    podGroups:
    - name: serve
      subgroups:
      - foreach: .spec.roles[] as $role
        componentName: $role.name
        podClassifier:
          matchExpressions:
          - {key: example.com/role, operator: Equals, valuePath: $role.name}
        replicasPath: $role.replicas
        minReplicasPath: [$role.minReplicas, $role.replicas]
        templatePath: .spec.template
        required: rack
