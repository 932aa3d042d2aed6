# PyTorchJobs with exactly Master and Worker that need all their pods.
# The roles are written out: the keys of the spec and the labels of pods differ in case.
apiVersion: kai.scheduler/v1
kind: ResourceInterface
metadata:
  name: pytorchjob
spec:
  targetGVK: {group: kubeflow.org, version: v1, kind: PyTorchJob}
  gangScheduling:
    podGroups:
    - name: job
      subgroups:
      - componentName: master
        podClassifier:
          matchLabels: {training.kubeflow.org/replica-type: master}
        replicasPath: [.spec.pytorchReplicaSpecs.Master.replicas, 1]
        templatePath: .spec.pytorchReplicaSpecs.Master.template
      - componentName: worker
        podClassifier:
          matchLabels: {training.kubeflow.org/replica-type: worker}
        replicasPath: [.spec.pytorchReplicaSpecs.Worker.replicas, 1]
        templatePath: .spec.pytorchReplicaSpecs.Worker.template
        topologyPath: .spec.pytorchReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/topology"]
        segments:
          sizePath:
          - .spec.pytorchReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-size"]
          - .metadata.annotations["kai.scheduler/segment-size"]
          requiredTopologyConstraintsPath:
          - .spec.pytorchReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-topology-required-placement"]
          - .metadata.annotations["kai.scheduler/segment-topology-required-placement"]
          preferredTopologyConstraintsPath:
          - .spec.pytorchReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
          - .metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
