# SPDX-License-Identifier: Apache-2.0
# `tessera install-crds` installs this. It is not part of the chart, because KAI may own the kind.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: resourceinterfaces.kai.scheduler
  labels: {app.kubernetes.io/managed-by: tessera}
spec:
  group: kai.scheduler
  scope: Cluster
  names: {kind: ResourceInterface, listKind: ResourceInterfaceList, plural: resourceinterfaces, singular: resourceinterface}
  versions:
  - name: v1
    served: true
    storage: true
    additionalPrinterColumns:
    - {name: Group, type: string, jsonPath: .spec.targetGVK.group}
    - {name: Kind, type: string, jsonPath: .spec.targetGVK.kind}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    # Groups nest to any depth, which a schema cannot describe. Tessera checks their fields.
    schema:
      openAPIV3Schema:
        description: Describes how the objects of one kind become gangs.
        type: object
        properties:
          spec:
            description: Tessera reports an error in it as an Event. Check it first with tessera validate.
            type: object
            x-kubernetes-preserve-unknown-fields: true
            properties:
              targetGVK:
                description: The kind that owns the pods.
                type: object
                properties:
                  group:
                    description: Its API group.
                    type: string
                  version:
                    description: Its version, or "*" for all.
                    type: string
                  kind:
                    description: Its kind.
                    type: string
              priority:
                description: Among the documents for one kind, a higher priority comes first.
                type: integer
              mode:
                description: Enforce, the default, comes before the built-in rule, and Fallback after it. Default uses the default gang, and Disabled has no effect.
                type: string
              gangScheduling:
                description: The gangs of each owner.
                type: object
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  firstMatch:
                    description: A pod that matches several leaf groups joins the first.
                    type: boolean
                  unclassified:
                    description: For a pod that matches no leaf, hold reports an error, handoff tries the next rule, and default uses the default gang.
                    type: string
                  podGroups:
                    description: Each entry is a gang. The guide to custom workload kinds lists all fields.
                    type: array
                    items:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        name:
                          description: Text, a path, or text with embedded paths in braces.
                          x-kubernetes-preserve-unknown-fields: true
                        groupBy:
                          description: Paths into the pod. Each combination of their values forms a gang.
                          x-kubernetes-preserve-unknown-fields: true
                        foreach:
                          description: Repeats the entry, for example ".spec.roles[] as $role".
                          x-kubernetes-preserve-unknown-fields: true
                        podClassifier:
                          description: Selects the pods by matchLabels, matchExpressions and index.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        replicasPath:
                          description: The path to the number of pods that the owner wants.
                          x-kubernetes-preserve-unknown-fields: true
                        minReplicasPath:
                          description: The path to the number of pods that must start.
                          x-kubernetes-preserve-unknown-fields: true
                        templatePath:
                          description: The path to the pod template.
                          x-kubernetes-preserve-unknown-fields: true
                        required:
                          description: All pods of the group run in one domain of this level.
                          type: string
                        preferred:
                          description: The pods run in one domain of this level if they fit there.
                          type: string
                        subgroups:
                          description: The child groups. Each has a componentName in place of name, and the fields of a group, including subgroups.
                          type: array
                          items: {type: object, x-kubernetes-preserve-unknown-fields: true}
