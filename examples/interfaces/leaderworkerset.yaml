# A LeaderWorkerSet of size 4: the language cannot subtract, so the 3 workers are written out.
# A gang appears with its first pod.
apiVersion: kai.scheduler/v1
kind: ResourceInterface
metadata:
  name: leaderworkerset
spec:
  targetGVK: {group: leaderworkerset.x-k8s.io, version: v1, kind: LeaderWorkerSet}
  gangScheduling:
    podGroups:
    - name: group
      groupBy: $pod.metadata.labels["leaderworkerset.sigs.k8s.io/group-index"]
      subgroups:
      - componentName: leader
        podClassifier:
          matchLabels: {leaderworkerset.sigs.k8s.io/worker-index: "0"}
        replicasPath: [1]
      - componentName: workers
        podClassifier:
          index: {label: leaderworkerset.sigs.k8s.io/worker-index, from: 1, to: 3}
        replicasPath: [3]
