# SPDX-License-Identifier: Apache-2.0
# What a new installation should consider. Each setting gives Tessera a further power, so none is a default.

config:
  kubernetes:
    # A job restarts after a tray has died, if its pods have the annotation kueue.x-k8s.io/safe-to-forcefully-delete.
    # The price: a node that is only cut off may still run such a pod beside its successor. Tessera may delete pods.
    forceDeleteStuckPods: true
  profileRules:
  # Jobs are ordered by their time limits, so large gangs wait less.
  # The price: mid-size gangs, and jobs without a limit, wait longer.
  # Patience: a gang waits a while before it evicts others, so less work is lost.
  # The price: gangs of the highest priority can wait for up to two hours.
  # A job of at least 512 GPUs gets its racks back after a failure, or if it is submitted again within an hour.
  # The price: quota does not protect a smaller gang from that. In simulations, such a job evicted 2 to 13 gangs a day.
  - profile: general

flowSchema:
  # The leader keeps its Lease while the API server is overloaded.
  # The price: whoever installs the chart needs the permission to create a FlowSchema.
  enabled: true
