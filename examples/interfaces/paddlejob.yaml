# PaddleJobs with exactly Master and Worker that need all their pods.
# The roles are written out: the keys of the spec and the labels of pods differ in case.
apiVersion: kai.scheduler/v1
kind: ResourceInterface
metadata:
  name: paddlejob
spec:
  targetGVK: {group: kubeflow.org, version: v1, kind: PaddleJob}
  gangScheduling:
    podGroups:
    - name: job
      subgroups:
      - componentName: master
        podClassifier:
          matchLabels: {training.kubeflow.org/replica-type: master}
        replicasPath: [.spec.paddleReplicaSpecs.Master.replicas, 1]
        templatePath: .spec.paddleReplicaSpecs.Master.template
      - componentName: worker
        podClassifier:
          matchLabels: {training.kubeflow.org/replica-type: worker}
        replicasPath: [.spec.paddleReplicaSpecs.Worker.replicas, 1]
        templatePath: .spec.paddleReplicaSpecs.Worker.template
        topologyPath: .spec.paddleReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/topology"]
        segments:
          sizePath:
          - .spec.paddleReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-size"]
          - .metadata.annotations["kai.scheduler/segment-size"]
          requiredTopologyConstraintsPath:
          - .spec.paddleReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-topology-required-placement"]
          - .metadata.annotations["kai.scheduler/segment-topology-required-placement"]
          preferredTopologyConstraintsPath:
          - .spec.paddleReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
          - .metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
