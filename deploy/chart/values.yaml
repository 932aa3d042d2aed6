# SPDX-License-Identifier: Apache-2.0

# No image is published. Build one from the Containerfile and push it to your own registry.
image:
  repository: tessera
  tag: ""  # The default is the chart's appVersion.
  pullPolicy: IfNotPresent
  pullSecrets: []  # For example [{name: my-registry}].

# "schedule" or "observe". An observer may only read, and installs no admission policy.
mode: schedule

# One replica leads and the others stand by.
replicas: 2

# The configuration file (docs/reference/configuration.md). The chart fills in
# kubernetes.queueFiles, and names the Lease after the release unless you name it here.
config:
  server:
    metricsAddress: 0.0.0.0:9272
  store:
    retainJournal: 6h  # The cluster holds the truth. The journal is only for diagnosis.
  kubernetes:
    schedulerName: tessera

# A batch job whose pods are not ready this long after its admission is evicted and queued again.
# Set it to "" to wait for ever. It has no effect if you set config.waitForPodsReady.
podsReadyTimeout: 30m

# File names and their text: queues, flavors, topologies, priority classes and ResourceInterfaces.
# Objects in the cluster win over these. Example: --set-file 'queueFiles.queues\.yaml=queues.yaml'
queueFiles: {}

rbac:
  # Further ClusterRole rules, for the kinds that ResourceInterfaces declare. For example:
  # - {apiGroups: [example.com], resources: [modelservers], verbs: [get, list, watch]}
  extraRules: []

admissionPolicies:
  # Only Tessera may write a Gang's status. Without this, whoever may patch a Gang can book nodes.
  protectStatus: true
  # Adds the scheduling gate to new pods in namespaces labelled tessera.dev/managed=true.
  # It needs the MutatingAdmissionPolicy API, which is off by default before Kubernetes 1.36.
  addGate: false
  # New pods that name one of these schedulers get the default scheduler and the scheduling gate.
  # It needs the same API.
  replaceSchedulers: []

resources:
  requests: {cpu: 500m, memory: 512Mi}

priorityClassName: ""
nodeSelector: {}
tolerations: []
podAnnotations: {}
