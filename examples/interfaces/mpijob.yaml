# MPIJobs with exactly Launcher and Worker that need all their pods.
# The roles are written out: the keys of the spec and the labels of pods differ in case.
apiVersion: kai.scheduler/v1
kind: ResourceInterface
metadata:
  name: mpijob
spec:
  targetGVK: {group: kubeflow.org, version: "*", kind: MPIJob}
  gangScheduling:
    podGroups:
    - name: job
      subgroups:
      - componentName: launcher
        podClassifier:
          matchLabels: {training.kubeflow.org/job-role: launcher}
        replicasPath: [.spec.mpiReplicaSpecs.Launcher.replicas, 1]
        templatePath: .spec.mpiReplicaSpecs.Launcher.template
      - componentName: worker
        podClassifier:
          matchLabels: {training.kubeflow.org/job-role: worker}
        replicasPath: [.spec.mpiReplicaSpecs.Worker.replicas, 1]
        templatePath: .spec.mpiReplicaSpecs.Worker.template
        topologyPath: .spec.mpiReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/topology"]
        segments:
          sizePath:
          - .spec.mpiReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-size"]
          - .metadata.annotations["kai.scheduler/segment-size"]
          requiredTopologyConstraintsPath:
          - .spec.mpiReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-topology-required-placement"]
          - .metadata.annotations["kai.scheduler/segment-topology-required-placement"]
          preferredTopologyConstraintsPath:
          - .spec.mpiReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
          - .metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
