# SPDX-License-Identifier: Apache-2.0
# values.schema.json refuses unknown keys, also below `config`.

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
    metricsAddress: "[::]:9272"  # This is IPv6 and IPv4.
  store:
    retainJournal: 6h  # The cluster holds the truth. The journal is only for diagnosis.
    maxJournalBytes: 1Gi  # Keep it well below dataVolume.sizeLimit.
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
  # DaemonSet pods, pods that name a node, and Tessera's own are exempt.
  # It needs the MutatingAdmissionPolicy API, which is off by default before Kubernetes 1.36.
  addGate: false
  # New pods that name one of these schedulers get the default scheduler and the scheduling gate.
  # It needs the same API.
  replaceSchedulers: []
  # Refuses pods that would start without Tessera in namespaces labelled tessera.dev/managed=true.
  guardPods: true

crd:
  # Before an upgrade, a Job applies the Gang CustomResourceDefinition of the new image.
  # Its permission exists only during the upgrade. `helm uninstall` keeps the definition.
  update: true
  resources:  # These are of that Job.
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 256Mi}

# A Service RELEASE-page that leads to the leader's page and read-only API, over TLS and with tokens.
page:
  enabled: false
  tlsSecret: ""  # A Secret of the type kubernetes.io/tls.
  tokensSecret: ""  # A Secret whose key `tokens` has the file that `tessera token create` writes.
  ingress:
    host: ""  # If it is set, the chart adds an Ingress. Its controller must use HTTPS to the Service.
    className: ""
    annotations: {}

# A ServiceMonitor and alerts for the Prometheus Operator, and a ConfigMap with a Grafana dashboard.
monitoring:
  enabled: false
  labels: {}  # The labels by which your Prometheus selects both, for example {release: prometheus}.
  dashboardLabels: {grafana_dashboard: "1"}

# Gives the requests for the Lease the API server's priority level `leader-election`,
# so that a busy API server does not delay them.
flowSchema:
  enabled: false

# Lets a drain evict only one replica at a time.
podDisruptionBudget:
  enabled: true

dataVolume:
  sizeLimit: 8Gi  # The kubelet evicts a replica that uses more.

resources:
  requests: {cpu: 500m, memory: 512Mi}

# If it is empty, the chart creates a class of the highest ordinary priority that never preempts.
priorityClassName: ""
# Set this or one of its keys to null, for example where the platform assigns the user.
podSecurityContext: {runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
# The replicas prefer different nodes, and different values of this node label.
spreadBy: topology.kubernetes.io/zone
nodeSelector: {}
tolerations: []
# Its keys are added to the preference for different nodes. A podAntiAffinity replaces that.
affinity: {}
podAnnotations: {}
podLabels: {}  # The Job that updates the definition gets them too.
serviceAccount:
  annotations: {}

# Admits connections only to the metrics and the page. It does not restrict outgoing ones.
networkPolicy:
  enabled: false
  # Lists of NetworkPolicy peers. An empty list admits every source.
  metricsFrom: []
  pageFrom: []
