apiVersion: tessera.dev/v1alpha1
kind: Configuration
threads: {solver: 0, actors: 0}
shards: {level: ''}
server:
  address: '127.0.0.1:7272'
  metricsAddress: '127.0.0.1:9272'
  socket: ''
  allowedHosts: ''
  livenessTimeout: 2m
  tls:
    certFile: ''
    keyFile: ''
    clientCAFile: ''
    cbcCiphers: false
  auth:
    tokensFile: ''
  limits:
    maxBodyBytes: 64Mi
    maxObjectBytes: 1Mi
    maxTotalBytes: 4Gi
    maxUndurableChanges: 16384
    maxUndurableBytes: 64Mi
    requestsPerSecond: 500
    maxConnections: 1024
    requestTimeout: 30s
    maxWatches: 256
    watchEvents: 65536
    watchBufferBytes: 1Mi
store:
  dataDir: /var/lib/tessera
  groupCommitDelay: 2ms
  snapshotInterval: 10m
  retainJournal: 720h
  maxJournalBytes: 16Gi
  retainFinished: 1h
  maxFinished: 100000
  onDiskFull: ReadOnly
effects:
  url: ''
  timeout: 10s
log:
  level: info
  format: auto
metrics:
  perDomain: false
kubernetes:
  mode: Schedule
  schedulerName: tessera
  suspendedJobs: Auto
  queueFiles: []
  bindTimeout: 2m
  reclaimIgnoresBudgets: false
  forceDeleteStuckPods: false
  unhealthyNodeConditions: []
  evictPodsBelowPriority: null
  enforceMaxExecTime: WhenBlocking
  podsReadyScope: All
  maxRequestsInFlight: 32
  leaderElection:
    namespace: tessera-system
    name: tessera
    leaseDuration: 15s
    retryPeriod: 2s
  provisioning:
    enabled: false
    joinTimeout: 15m
    podTemplateLabels: []
    settleTime: 30s
kinds:
  dialect: Auto
  defaultDialect: Kueue
  segmentMinimum: Whole
  kai:
    queueLabelKey: kai.scheduler/queue
    nodePoolLabelKey: kai.scheduler/node-pool
    gangKnative: true
profiles:
- name: default
  algorithm:
    required: BestFit
    preferred: BestFit
    unconstrained: LeastFreeCapacity
    trees: Tightest
  balancedPlacement: Off
  sliceRemainder: Reject
  elasticSlices: Whole
  preferredAffinity: true
  leaderFilters: Own
  toleratedCordons: true
  elasticTopology: true
  newerManifests: true
  replacement:
    nodes: All
    prefer: Same
    onFailure: Wait
    maxWait: 10m
    openSlots: Preempt
    protectedGpus: 0
    successorWindow: 0s
  preemption:
    victims: LeastAtRisk
    maxPatience: 0s
    patiencePercent: 100
    restartTime: 5m
    hold: true
    maxGrace: 10m
    steps: 2000
    kaiActions: []
  recomputeOnOverlap: true
  backfill:
    enabled: false
    limitWeight: 2
    workWeight: 20
    largeGpus: 64
    headStart: 48h
    noLimitDelay: 24h
    maxDelay: 0s
    maxOverrun: 1h
    maxGuess: 72h
  podUsage: All
  overlappingFlavors: true
  sharedLeavesAboveHost: true
  rounds: Sequential
  recomputeInCycle: true
  partialAdmission: true
  podConstraints: true
  computeDomainPlacement: true
  flavorWithoutRequests: true
  messages: Clear
  batch: 256
  search:
    maxSteps: 200000
    treeSteps: 800000
    stepNanoseconds: 50
  index:
    maxKeys: 32
    maxAgeCycles: 10000
- name: kueue-0.19
  algorithm:
    required: BestFit
    preferred: BestFit
    unconstrained: LeastFreeCapacity
    trees: Tightest
  balancedPlacement: Off
  sliceRemainder: Kueue
  elasticSlices: Whole
  preferredAffinity: false
  leaderFilters: Workers
  toleratedCordons: false
  elasticTopology: false
  newerManifests: false
  replacement:
    nodes: First
    prefer: Any
    onFailure: Evict
    maxWait: 10m
    openSlots: Move
    protectedGpus: 0
    successorWindow: 0s
  preemption:
    victims: Kueue
    maxPatience: 0s
    patiencePercent: 100
    restartTime: 5m
    hold: false
    maxGrace: 10m
    steps: 2000
    kaiActions: []
  recomputeOnOverlap: true
  backfill:
    enabled: false
    limitWeight: 2
    workWeight: 20
    largeGpus: 64
    headStart: 48h
    noLimitDelay: 24h
    maxDelay: 0s
    maxOverrun: 1h
    maxGuess: 72h
  podUsage: KueueNonTas
  overlappingFlavors: true
  sharedLeavesAboveHost: false
  rounds: Kueue
  recomputeInCycle: true
  partialAdmission: true
  podConstraints: false
  computeDomainPlacement: false
  flavorWithoutRequests: false
  messages: Kueue
  batch: 256
  search:
    maxSteps: 200000
    treeSteps: 800000
    stepNanoseconds: 50
  index:
    maxKeys: 32
    maxAgeCycles: 10000
- name: backfill
  algorithm:
    required: BestFit
    preferred: BestFit
    unconstrained: LeastFreeCapacity
    trees: Tightest
  balancedPlacement: Off
  sliceRemainder: Reject
  elasticSlices: Whole
  preferredAffinity: true
  leaderFilters: Own
  toleratedCordons: true
  elasticTopology: true
  newerManifests: true
  replacement:
    nodes: All
    prefer: Same
    onFailure: Wait
    maxWait: 10m
    openSlots: Preempt
    protectedGpus: 0
    successorWindow: 0s
  preemption:
    victims: LeastAtRisk
    maxPatience: 0s
    patiencePercent: 100
    restartTime: 5m
    hold: true
    maxGrace: 10m
    steps: 2000
    kaiActions: []
  recomputeOnOverlap: true
  backfill:
    enabled: true
    limitWeight: 2
    workWeight: 20
    largeGpus: 64
    headStart: 48h
    noLimitDelay: 24h
    maxDelay: 0s
    maxOverrun: 1h
    maxGuess: 72h
  podUsage: All
  overlappingFlavors: true
  sharedLeavesAboveHost: true
  rounds: Sequential
  recomputeInCycle: true
  partialAdmission: true
  podConstraints: true
  computeDomainPlacement: true
  flavorWithoutRequests: true
  messages: Clear
  batch: 256
  search:
    maxSteps: 200000
    treeSteps: 800000
    stepNanoseconds: 50
  index:
    maxKeys: 32
    maxAgeCycles: 10000
- name: goodput
  algorithm:
    required: BestFit
    preferred: BestFit
    unconstrained: LeastFreeCapacity
    trees: Tightest
  balancedPlacement: Off
  sliceRemainder: Reject
  elasticSlices: Whole
  preferredAffinity: true
  leaderFilters: Own
  toleratedCordons: true
  elasticTopology: true
  newerManifests: true
  replacement:
    nodes: All
    prefer: Same
    onFailure: Wait
    maxWait: 10m
    openSlots: Preempt
    protectedGpus: 0
    successorWindow: 0s
  preemption:
    victims: LeastAtRisk
    maxPatience: 2h
    patiencePercent: 100
    restartTime: 5m
    hold: true
    maxGrace: 10m
    steps: 2000
    kaiActions: []
  recomputeOnOverlap: true
  backfill:
    enabled: true
    limitWeight: 1
    workWeight: 100
    largeGpus: 64
    headStart: 192h
    noLimitDelay: 24h
    maxDelay: 0s
    maxOverrun: 1h
    maxGuess: 72h
  podUsage: All
  overlappingFlavors: true
  sharedLeavesAboveHost: true
  rounds: Sequential
  recomputeInCycle: true
  partialAdmission: true
  podConstraints: true
  computeDomainPlacement: true
  flavorWithoutRequests: true
  messages: Clear
  batch: 256
  search:
    maxSteps: 200000
    treeSteps: 800000
    stepNanoseconds: 50
  index:
    maxKeys: 32
    maxAgeCycles: 10000
- name: long-jobs
  algorithm:
    required: BestFit
    preferred: BestFit
    unconstrained: LeastFreeCapacity
    trees: Tightest
  balancedPlacement: Off
  sliceRemainder: Reject
  elasticSlices: Whole
  preferredAffinity: true
  leaderFilters: Own
  toleratedCordons: true
  elasticTopology: true
  newerManifests: true
  replacement:
    nodes: All
    prefer: Same
    onFailure: Wait
    maxWait: 10m
    openSlots: Preempt
    protectedGpus: 512
    successorWindow: 0s
  preemption:
    victims: LeastAtRisk
    maxPatience: 2h
    patiencePercent: 100
    restartTime: 5m
    hold: true
    maxGrace: 10m
    steps: 2000
    kaiActions: []
  recomputeOnOverlap: true
  backfill:
    enabled: true
    limitWeight: 1
    workWeight: 100
    largeGpus: 64
    headStart: 192h
    noLimitDelay: 24h
    maxDelay: 0s
    maxOverrun: 1h
    maxGuess: 72h
  podUsage: All
  overlappingFlavors: true
  sharedLeavesAboveHost: true
  rounds: Sequential
  recomputeInCycle: true
  partialAdmission: true
  podConstraints: true
  computeDomainPlacement: true
  flavorWithoutRequests: true
  messages: Clear
  batch: 256
  search:
    maxSteps: 200000
    treeSteps: 800000
    stepNanoseconds: 50
  index:
    maxKeys: 32
    maxAgeCycles: 10000
- name: general
  algorithm:
    required: BestFit
    preferred: BestFit
    unconstrained: LeastFreeCapacity
    trees: Tightest
  balancedPlacement: Off
  sliceRemainder: Reject
  elasticSlices: Whole
  preferredAffinity: true
  leaderFilters: Own
  toleratedCordons: true
  elasticTopology: true
  newerManifests: true
  replacement:
    nodes: All
    prefer: Same
    onFailure: Wait
    maxWait: 10m
    openSlots: Preempt
    protectedGpus: 512
    successorWindow: 1h
  preemption:
    victims: LeastAtRisk
    maxPatience: 2h
    patiencePercent: 100
    restartTime: 5m
    hold: true
    maxGrace: 10m
    steps: 2000
    kaiActions: []
  recomputeOnOverlap: true
  backfill:
    enabled: true
    limitWeight: 1
    workWeight: 100
    largeGpus: 64
    headStart: 192h
    noLimitDelay: 168h
    maxDelay: 168h
    maxOverrun: 1h
    maxGuess: 72h
  podUsage: All
  overlappingFlavors: true
  sharedLeavesAboveHost: true
  rounds: Sequential
  recomputeInCycle: true
  partialAdmission: true
  podConstraints: true
  computeDomainPlacement: true
  flavorWithoutRequests: true
  messages: Clear
  batch: 256
  search:
    maxSteps: 200000
    treeSteps: 800000
    stepNanoseconds: 50
  index:
    maxKeys: 32
    maxAgeCycles: 10000
