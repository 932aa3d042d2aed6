# SPDX-License-Identifier: Apache-2.0
# The resources of Tessera's ClusterRole, by API group. Add a new workload kind here.

# Tessera lists and watches these.
read:
  "": [limitranges, namespaces, nodes, persistentvolumeclaims, persistentvolumes, pods]
  amlarc.azureml.com: [amljobs]
  apiextensions.k8s.io: [customresourcedefinitions]
  apps: [deployments, replicasets, statefulsets]
  argoproj.io: [workflows]
  batch: [cronjobs, jobs]
  batch.volcano.sh: [jobs]
  disaggregatedset.x-k8s.io: [disaggregatedsets]
  egx.nvidia.io: [spotrequests]
  grove.io: [clustertopologies, clustertopologybindings, podcliques, podcliquescalinggroups,
             podcliquesets, podgangsets]
  jobset.x-k8s.io: [jobsets]
  kai.scheduler: [resourceinterfaces, topologies]
  kubeflow.org: [jaxjobs, mpijobs, notebooks, paddlejobs, pytorchjobs, tfjobs, xgboostjobs]
  kueue.x-k8s.io: [admissionchecks, clusterqueues, cohorts, localqueues, resourceflavors,
                   topologies, workloadpriorityclasses, workloads]
  leaderworkerset.x-k8s.io: [leaderworkersets]
  node.k8s.io: [runtimeclasses]
  nvidia.com: [dynamographdeployments]
  policy: [poddisruptionbudgets]
  ray.io: [rayclusters, rayjobs, rayservices]
  resource.k8s.io: [deviceclasses, devicetaintrules, resourceclaims, resourceclaimtemplates, resourceslices]
  resource.nvidia.com: [computedomains]
  run.ai: [distributedinferenceworkloads, distributedworkloads, inferenceworkloads,
           interactiveworkloads, runaijobs, trainingworkloads]
  scheduler.grove.io: [podgangs]
  scheduling.k8s.io: [compositepodgroups, podgroups, priorityclasses, workloads]
  scheduling.run.ai: [podgroups, queues]
  scheduling.volcano.sh: [podgroups]
  scheduling.x-k8s.io: [podgroups]
  serving.knative.dev: [configurations, revisions, services]
  sparkoperator.k8s.io: [sparkapplications]
  storage.k8s.io: [storageclasses]
  tessera.dev: [gangs]
  topology.volcano.sh: [hypernodes]
  trainer.kubeflow.org: [clustertrainingruntimes, trainingruntimes, trainjobs]
  workload.codeflare.dev: [appwrappers]

# Tessera patches these to suspend and resume them.
suspend:
  batch: [jobs, jobs/status]
  jobset.x-k8s.io: [jobsets]
  kubeflow.org: [jaxjobs, mpijobs, paddlejobs, pytorchjobs, tfjobs, xgboostjobs]
  ray.io: [rayclusters, rayjobs, rayservices]
  sparkoperator.k8s.io: [sparkapplications]
  trainer.kubeflow.org: [trainjobs]
  workload.codeflare.dev: [appwrappers]
