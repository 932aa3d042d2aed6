apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata:
  name: g
  annotations: {tessera.dev/spread: "rack:2", tessera.dev/min-pods: "2", exclusive.tessera.dev/a: "rack:Everyone", balance.tessera.dev/b: rack}
spec: {subGroups: [{name: a, minMember: 1}, {name: b}]}
---
apiVersion: kai.scheduler/v1alpha1
kind: Topology
metadata: {name: t}
spec: {levels: [{nodeLabel: rack}]}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: Workload
metadata:
  name: w
  annotations:
    tessera.dev/groups: '{"minChildren":1,"spread":"rack","children":[{"name":"a","podSets":["a"],"pods":{"a":["p"]},"running":["n"],"exclusive":"rack"},{"name":"b","minPods":0,"topology":"t","required":"rack"}]}'
spec:
  podSets: [{name: a, count: 1, template: {spec: {containers: [{name: m}]}}}]
