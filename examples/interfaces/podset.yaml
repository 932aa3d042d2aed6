# AIBrix's PodSet is one replica of a role. Its pods start together (docs/guide/serving.md).
apiVersion: kai.scheduler/v1
kind: ResourceInterface
metadata:
  name: podset
spec:
  targetGVK: {group: orchestration.aibrix.ai, version: "*", kind: PodSet}
  gangScheduling:
    podGroups:
    - {name: replica, replicasPath: .spec.podGroupSize, templatePath: .spec.template}
