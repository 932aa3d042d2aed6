# Every choice of the built-in profile `default`, to copy and change.
# `tessera config view --effective` prints the built-in profiles; a test keeps this file equal to them.
apiVersion: tessera.dev/v1alpha1
kind: Configuration
profiles:
- name: my-default
  algorithm:                        # how domains are chosen, by kind of topology request
    required: BestFit               # BestFit | LeastFreeCapacity | MostFreeCapacity
    preferred: Compact              # the same, or Compact: the fewest domains
    unconstrained: LeastFreeCapacity
    trees: Compact                  # Tightest | Loosest | FewestDomains | WholePrice | LowestId | Compact: for groups of a gang tree
  localityWait: 0s                  # how long a new gang accepts only the fewest domains of its preferred level
  balancedPlacement: Off            # Off | WhenFewer | Kueue: even shares over the chosen domains
  sliceRemainder: SmallerLast       # Reject | Kueue | SmallerLast: what happens if a slice size does not divide the pods
  elasticSlices: Whole              # Whole | Partial: how a slice beyond the minimum of a gang tree starts
  preferredAffinity: true           # true: preferred node affinity ranks domains
  leaderFilters: Own                # Own | Workers: which tolerations and selectors a leader obeys
  toleratedCordons: true            # true: a toleration that names the key of a cordon opens cordoned nodes
  podUsage: All                     # All | KueueNonTas: with KueueNonTas, pods with topology annotations do not count as use
  overlappingFlavors: true          # true: flavors over the same nodes share their room
  sharedLeavesAboveHost: true       # true: domains above the host see all flavors' bookings
  rounds: Sequential                # Sequential | Kueue: all queues in one order, or rounds with one head of each queue
  recomputeInCycle: true            # true: a placement that is lost within its round is made again
  partialAdmission: true            # true: a workload with a minimum may get fewer pods
  podConstraints: true              # true: resource claims, host ports and required pod affinity count
  computeDomainPlacement: true      # true: the pods of a ComputeDomain take one NVLink domain, or few
  elasticTopology: true             # true: an elastic Job may require or prefer a level
  newerManifests: true              # true: manifests are read as by Kueue 0.20
  replacement:                      # of the lost nodes of an admitted gang
    nodes: All                      # All | First: any number, or one by Kueue's rules
    prefer: Same                    # Same | Any: the rack of the lost node first, or the best fit
    onFailure: Wait                 # Wait | Evict
    maxWait: 10m                    # the limit of Wait; 0s means no limit
    openSlots: Preempt              # Preempt | Hold | Move
    protectedGpus: 0                # a gang of this size displaces smaller ones for a lost node; 0 means none
    successorWindow: 0s             # a protected gang that is submitted again this soon gets its room back
  preemption:                       # where the queues' policies allow it
    victims: LeastAtRisk            # LeastAtRisk | Fewest | Kueue
    maxPatience: 0s                 # a gang waits at most this long for free room before it evicts
    patiencePercent: 100            # it waits until that has cost this percentage of its victims' loss
    restartTime: 5m                 # the restart of a victim is assumed to take this long
    hold: true                      # true: room is held for a preemptor until its victims are gone
    maxGrace: 10m                   # the longest grace period of a simulated victim
    steps: 2000                     # sets that Fewest may test among more than 16 candidates
    kaiActions: []                  # any of Allocate, Reclaim, Preempt, Consolidate
  recomputeOnOverlap: true          # true: victims chosen twice in a round are chosen anew
  backfill:                         # only with rounds: Sequential
    enabled: false                  # true: gangs are ordered by due time, and the first blocked one reserves hosts
    limitWeight: 2                  # a gang is due this many times its limit after its arrival
    workWeight: 20                  # and later by this many times its limit, times its share of all GPUs
    largeGpus: 64                   # a gang with more GPUs is large
    headStart: 48h                  # a large gang with a limit is due this much earlier
    noLimitDelay: 24h               # a gang without a limit is due this long after its arrival
    maxDelay: 168h                  # any gang reserves after this wait, also without enabled; 0s turns that off
    maxOverrun: 1h                  # this long after its limit, a gang counts as having none
    maxGuess: 72h                   # no reservation waits for a gang without a limit that has run this long
  flavorWithoutRequests: true       # true: a pod set without requests takes a flavor of its gang or queue
  messages: Clear                   # Clear | Kueue: words of refusals
  batch: 256                        # 1..4096 workloads planned in one cycle of rounds: Sequential
  search:                           # long searches, with rounds: Sequential and while time goes on
    treeSteps: 800000               # steps for a gang tree in all; a refusal after so many is no proof
  index:                            # counts kept between decisions; the answers do not depend on them
    maxKeys: 32                     # 0..4096 shapes of requests; 0 counts every leaf each time
    maxAgeCycles: 10000             # cycles without use after which the counts of a shape are dropped
