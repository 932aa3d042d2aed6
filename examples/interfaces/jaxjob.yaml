# JAXJobs with exactly Worker that need all their pods.
# The roles are written out: the keys of the spec and the labels of pods differ in case.
apiVersion: kai.scheduler/v1
kind: ResourceInterface
metadata:
  name: jaxjob
spec:
  targetGVK: {group: kubeflow.org, version: v1, kind: JAXJob}
  gangScheduling:
    podGroups:
    - name: job
      subgroups:
      - componentName: worker
        podClassifier:
          matchLabels: {training.kubeflow.org/replica-type: worker}
        replicasPath: [.spec.jaxReplicaSpecs.Worker.replicas, 1]
        templatePath: .spec.jaxReplicaSpecs.Worker.template
        topologyPath: .spec.jaxReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/topology"]
        segments:
          sizePath:
          - .spec.jaxReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-size"]
          - .metadata.annotations["kai.scheduler/segment-size"]
          requiredTopologyConstraintsPath:
          - .spec.jaxReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-topology-required-placement"]
          - .metadata.annotations["kai.scheduler/segment-topology-required-placement"]
          preferredTopologyConstraintsPath:
          - .spec.jaxReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
          - .metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
