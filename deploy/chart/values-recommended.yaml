# SPDX-License-Identifier: Apache-2.0
# What a new installation should turn on. The defaults in values.yaml stay as they were released.

config:
  kubernetes:
    # Idle checks and placeholders make room for gangs.
    # The price: Tessera evicts pods of other schedulers if their priority is negative.
    evictPodsBelowPriority: 0
    # A job restarts after a tray has died, if its pods have the annotation kueue.x-k8s.io/safe-to-forcefully-delete.
    # The price: a node that is only cut off may still run such a pod beside its successor. Tessera may delete pods.
    forceDeleteStuckPods: true
  profileRules:
  # Small jobs cannot starve a gang that needs a whole rack.
  # The price: reserved nodes are idle for a while, above all if jobs declare no time limit.
  # Patience: a gang waits a while before it evicts others, so less work is lost.
  # The price: gangs of the highest priority can wait for up to two hours. To avoid that, use `backfill`.
  # If jobs train for weeks on many racks, consider `long-jobs`, with which they get their racks back after a failure.
  # The price: quota no longer protects a small gang from the repair of a large one.
  - profile: goodput

admissionPolicies:
  # Tenants cannot bypass their quota.
  # The price: a namespace labelled tessera.dev/managed=true refuses pods that avoid Tessera.
  guardPods: true

flowSchema:
  # The leader keeps its Lease while the API server is overloaded.
  # The price: whoever installs the chart needs the permission to create a FlowSchema.
  enabled: true
