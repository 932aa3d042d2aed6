# SPDX-License-Identifier: Apache-2.0
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gangs.tessera.dev
spec:
  group: tessera.dev
  scope: Namespaced
  names: {kind: Gang, listKind: GangList, plural: gangs, singular: gang}
  versions:
  # There is no status subresource, so that one request creates a Gang with its admission.
  - name: v1alpha1
    served: true
    storage: true
    additionalPrinterColumns:
    - {name: Phase, type: string, jsonPath: .status.phase}
    - {name: Queue, type: string, jsonPath: .status.queue}
    - {name: Pods, type: integer, jsonPath: .status.pods}
    - {name: Ready, type: string, jsonPath: .status.ready}
    - {name: Racks, type: integer, jsonPath: .status.racks}
    - {name: Reason, type: string, jsonPath: .status.reason}
    - {name: Start, type: string, jsonPath: .status.requeueState.startsBy}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    - {name: Message, type: string, jsonPath: .status.message, priority: 1}
    schema:
      openAPIV3Schema:
        description: Tessera's record of pods that start together.
        type: object
        properties:
          spec:
            type: object
            default: {}
            properties:
              active:
                description: Set it to false to evict the gang and keep it waiting.
                type: boolean
                default: true
          status:
            description: Only Tessera writes the status.
            type: object
            properties:
              phase:
                description: Waiting, Admitted, Evicting or Finished.
                type: string
              reason:
                description: Why the gang waits or is evicted, in one word.
                type: string
              message:
                description: The reason in full.
                type: string
              queue:
                description: The queue that the workload names.
                type: string
              pods:
                description: The number of pods in the gang.
                type: integer
              ready:
                description: The number of ready pods and of pods that have not finished, as in 3/4.
                type: string
              racks:
                description: The number of racks that the admission uses.
                type: integer
              lostNode:
                description: The gang is in repair. It has lost a node or continues its predecessor, and has not run whole since.
                type: boolean
              recovering:
                description: The gang is in repair and has at least replacement.protectedGpus GPUs, so it goes first and may evict smaller gangs.
                type: boolean
              predecessor:
                description: The last job of the gang's run, if it ended recently.
                type: object
                properties:
                  name:
                    description: Its kind and name, as in job/train.
                    type: string
                  gpus:
                    description: The GPUs of its minimum size.
                    type: integer
                  endedAt:
                    description: When it ended.
                    type: string
                  outcome:
                    description: Continued if the gang gets its room back, and otherwise Expired or TooSmall.
                    type: string
                  priority:
                    description: Its priority. The gang displaces no gang of a higher one.
                    type: integer
                  displacesOlderFrom:
                    description: Before this time, the gang displaces only gangs that were admitted after endedAt. It may be "never".
                    type: string
                  yieldsUntil:
                    description: The gangs that are due until this time go first, because a protected one has waited for backfill.maxDelay.
                    type: string
              preemptor:
                description: The gang for which this one is evicted, or loses some pods.
                type: object
                properties:
                  name:
                    description: Its kind and name, as in job/train, if it is in the same namespace.
                    type: string
                  id:
                    description: Identifies that gang for a new leader.
                    type: string
                  reason:
                    description: Why it may evict this gang, as in InCohortReclamation.
                    type: string
              provisioning:
                description: The gang's attempts to get nodes through a ProvisioningRequest.
                type: object
                properties:
                  attempt:
                    description: The number of the latest attempt. It only rises.
                    type: integer
                  failures:
                    description: How many attempts have failed since the gang last started or was activated.
                    type: integer
                  lastFailure:
                    description: Why the last of them failed.
                    type: string
                  retryAt:
                    description: When the next attempt may begin after a failure.
                    type: string
                  request:
                    description: The name of the ProvisioningRequest, until it is deleted.
                    type: string
                  className:
                    description: Its provisioning class.
                    type: string
                  podTemplates:
                    description: The number of its PodTemplates.
                    type: integer
                  managedResources:
                    description: Nodes are requested for the pods that use one of these. Without the list, they are requested for all pods.
                    type: array
                    items: {type: string}
                  nodeSelector:
                    description: The labels of the provisioned nodes.
                    type: object
                    additionalProperties: {type: string}
              restarts:
                description: The time that the admitted gang has spent without a running pod. Its restarts share one replacement.maxWait.
                type: object
                properties:
                  since:
                    description: When the present restart began.
                    type: string
                  usedSeconds:
                    description: How long the earlier restarts have taken.
                    type: integer
                  backoffSince:
                    description: Since when the controller of its Job may be waiting before it replaces failed pods. No deadline runs meanwhile.
                    type: string
                  backoffSeconds:
                    description: How long the earlier waits of that controller have taken.
                    type: integer
                  wholeSince:
                    description: Since when the gang has run whole. After replacement.maxWait, the earlier restarts no longer count.
                    type: string
              selectorHashes:
                description: For each pod set, a hash of the node selectors with which its pods last ran. It tells a changed pod from a changed node.
                type: object
                additionalProperties: {type: integer, format: int64}
              term:
                description: The leaseTransitions of the Lease when this status was written.
                type: integer
              admission:
                description: The booked quota and nodes. While the gang waits, it is absent or has only the quota for a ProvisioningRequest.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              requeueState:
                description: The back-off after an eviction, the nodes to avoid, the state of a preemption, the start of a reservation, and the deadlines of an admission.
                type: object
                x-kubernetes-preserve-unknown-fields: true
