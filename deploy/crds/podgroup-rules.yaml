# SPDX-License-Identifier: Apache-2.0
# `tessera install-crds` installs this with the definition of PodGroup. The definition itself could
# have such rules only if it limited the number of subgroups of all PodGroups.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tessera-podgroup-rules
  labels: {app.kubernetes.io/managed-by: tessera}
spec:
  # A PodGroup with hundreds of subgroups exceeds the cost limit. Tessera still finds its faults.
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
    - apiGroups: [scheduling.run.ai]
      apiVersions: [v2alpha2]
      resources: [podgroups]
      operations: [CREATE]
  matchConditions:
  - name: has-topology-constraints
    expression: has(object.spec) && has(object.spec.topologyConstraints)
  variables:
  - name: groups
    expression: object.spec.?subGroups.orValue([])
  - name: sets
    expression: object.spec.topologyConstraints.?subGroupSets.orValue([]).map(s, s.?subGroups.orValue([]))
  validations:
  - expression: variables.groups.all(a, variables.groups.exists_one(b, b.name == a.name))
    message: "spec.subGroups: each subgroup needs a name of its own"
  - expression: >-
      size(variables.groups) == 0 ||
      object.spec.?minMember.orValue(0) <= size(variables.groups.filter(g, g.?parent.orValue("") == ""))
    message: "spec.minMember: beside topologyConstraints it counts subgroups, and there are fewer"
  - expression: >-
      variables.groups.all(a, !has(a.minMember) ||
        !variables.groups.exists(b, b.?parent.orValue("") == a.name) ||
        a.minMember <= size(variables.groups.filter(b, b.?parent.orValue("") == a.name)))
    message: "spec.subGroups: the minMember of a parent counts its child groups, and there are fewer"
  - expression: variables.sets.all(s, s.all(name, variables.sets.exists_one(t, name in t)))
    message: "spec.topologyConstraints.subGroupSets: a subgroup may be in only one set"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: tessera-podgroup-rules
  labels: {app.kubernetes.io/managed-by: tessera}
spec:
  policyName: tessera-podgroup-rules
  validationActions: [Deny]
