apiVersion: kai.scheduler/v1alpha1
kind: Topology
metadata: {name: t}
spec: {levels: [{nodeLabel: b, alias: block}, {nodeLabel: r}]}
---
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata: {name: g}
spec:
  queue: q
  minSubGroup: 1
  topologyConstraint: {topology: t, requiredTopologyLevel: block}
  subGroups:
  - {name: d, minSubGroup: 2}
  - {name: l, parent: d, minMember: 1}
  - {name: w, parent: d, minMember: 2, topologyConstraint: {preferredTopologyLevel: r}}
---
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata: {name: h}
spec:
  minMember: 1
  subGroups: [{name: a, minMember: 2}, {name: b, minMember: 1}, {name: c}]
  topologyConstraints:
    global: {requiredTopologyLevel: b}
    subGroups: {c: {requiredTopologyLevel: r}}
    subGroupSets: [{subGroups: [a, b, c], constraint: {requiredTopologyLevel: b}}]
---
apiVersion: v1
kind: Pod
metadata: {name: p, annotations: {pod-group-name: g}, labels: {kai.scheduler/subgroup-name: w, kai.scheduler/task-priority: "3"}}
spec: {schedulerName: kai-scheduler, containers: [{name: c, resources: {requests: {cpu: 1}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: q, annotations: {pod-group-name: g}, labels: {kai.scheduler/subgroup-name: d}}
spec: {schedulerName: kai-scheduler, nodeName: n, containers: [{name: c}]}
