# SPDX-License-Identifier: Apache-2.0
# `tessera install-crds` installs this. It is not part of the chart, because KAI may own the kind.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: podgroups.scheduling.run.ai
  labels: {app.kubernetes.io/managed-by: tessera}
spec:
  group: scheduling.run.ai
  scope: Namespaced
  names: {kind: PodGroup, listKind: PodGroupList, plural: podgroups, singular: podgroup}
  versions:
  - name: v2alpha2
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        description: Pods that start together. A pod joins with the annotation pod-group-name.
        type: object
        properties:
          spec:
            description: The queue, the minimum and the topology of the gang.
            type: object
            properties:
              queue:
                description: The name of a KAI Queue. For a LocalQueue, set the label kueue.x-k8s.io/queue-name instead.
                type: string
              priorityClassName:
                description: The PriorityClass of the gang.
                type: string
              minMember:
                description: The number of pods that must start, 1 by default. Beside topologyConstraints, it counts subgroups.
                type: integer
                format: int32
                minimum: 0
              minSubGroup:
                description: The number of direct subgroups that must start, all by default.
                type: integer
                format: int32
                minimum: 0
              topologyConstraint:
                description: The levels of the whole gang.
                type: object
                properties: &levels
                  topology:
                    description: The name of the Topology. It may be omitted if there is only one.
                    type: string
                  requiredTopologyLevel:
                    description: All pods run in one domain of this level. Name it by its node label or alias.
                    type: string
                  preferredTopologyLevel:
                    description: The pods run in one domain of this level if they fit there.
                    type: string
              subGroups:
                description: The nested groups. A pod joins a leaf with the label kai.scheduler/subgroup-name. The list may change while the gang runs.
                type: array
                items:
                  type: object
                  properties:
                    name:
                      description: A DNS label that is unique in the PodGroup.
                      type: string
                    parent:
                      description: The name of the enclosing subgroup, if there is one.
                      type: string
                    minMember:
                      description: The number of pods that a leaf needs. Beside topologyConstraints, that of a parent counts its children.
                      type: integer
                      format: int32
                      minimum: 0
                    minSubGroup:
                      description: The number of children that a parent needs, all by default.
                      type: integer
                      format: int32
                      minimum: 0
                    topologyConstraint:
                      description: The levels of this subgroup.
                      type: object
                      properties: *levels
              topologyConstraints:
                description: An alternative to topologyConstraint and minSubGroup, which KAI itself does not read.
                type: object
                properties:
                  global:
                    description: The levels of the pods that have no others.
                    type: object
                    properties: *levels
                  subGroups:
                    description: The levels of subgroups, as a map by name or as a list of entries that have a name.
                    x-kubernetes-preserve-unknown-fields: true
                  subGroupSets:
                    description: Sets of subgroups that share a domain.
                    type: array
                    items:
                      type: object
                      properties:
                        subGroups:
                          description: The names of the subgroups.
                          type: array
                          items: {type: string}
                        constraint:
                          description: The levels that they share.
                          type: object
                          properties: *levels
              preemptibility:
                description: Either preemptible or non-preemptible. By default, a gang of a KAI Queue is preemptible below priority 100.
                type: string
              preemptionDelay:
                description: The gang preempts nobody for this long after its creation, for example 30s.
                type: string
              stalenessGracePeriod:
                description: A running gang is evicted after this long below its minimum, for example 60s. A negative value means never.
                type: string
              markUnschedulable:
                description: Tessera accepts this field of KAI, and ignores it.
                type: boolean
              schedulingBackoff:
                description: Tessera accepts this field of KAI, and ignores it.
                type: integer
              backoffLimit:
                description: Tessera accepts this field of KAI, and ignores it.
                type: integer
              completions:
                description: Tessera accepts this field of KAI, and ignores it.
                type: integer
              parallelism:
                description: Tessera accepts this field of KAI, and ignores it.
                type: integer
          status:
            description: Tessera does not write this. The Gang shows the state of the PodGroup.
            type: object
            x-kubernetes-preserve-unknown-fields: true
