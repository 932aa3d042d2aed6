# TFJobs with exactly PS and Worker that need all their pods.
# The roles are written out: the keys of the spec and the labels of pods differ in case.
apiVersion: kai.scheduler/v1
kind: ResourceInterface
metadata:
  name: tfjob
spec:
  targetGVK: {group: kubeflow.org, version: v1, kind: TFJob}
  gangScheduling:
    podGroups:
    - name: job
      subgroups:
      - componentName: ps
        podClassifier:
          matchLabels: {training.kubeflow.org/replica-type: ps}
        replicasPath: [.spec.tfReplicaSpecs.PS.replicas, 1]
        templatePath: .spec.tfReplicaSpecs.PS.template
      - componentName: worker
        podClassifier:
          matchLabels: {training.kubeflow.org/replica-type: worker}
        replicasPath: [.spec.tfReplicaSpecs.Worker.replicas, 1]
        templatePath: .spec.tfReplicaSpecs.Worker.template
        topologyPath: .spec.tfReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/topology"]
        segments:
          sizePath:
          - .spec.tfReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-size"]
          - .metadata.annotations["kai.scheduler/segment-size"]
          requiredTopologyConstraintsPath:
          - .spec.tfReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-topology-required-placement"]
          - .metadata.annotations["kai.scheduler/segment-topology-required-placement"]
          preferredTopologyConstraintsPath:
          - .spec.tfReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
          - .metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
