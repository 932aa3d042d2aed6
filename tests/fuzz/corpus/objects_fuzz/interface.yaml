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
---
# An object of the kind that examples/interfaces/modelserver.yaml teaches.
apiVersion: example.com/v1
kind: ModelServer
metadata:
  name: chat
  namespace: ml
  labels: {kueue.x-k8s.io/queue-name: gpu}
  annotations: {kai.scheduler/topology: nvl72}
spec:
  roles:
  - {name: prefill, replicas: 4}
  - {name: decode, replicas: 16, minReplicas: 8}
  template:
    spec:
      containers:
      - name: server
        resources:
          limits: {nvidia.com/gpu: 4}
