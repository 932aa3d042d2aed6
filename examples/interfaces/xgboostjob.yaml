# XGBoostJobs with exactly Master and Worker that need all their pods.
# The roles are written out: the keys of the spec and the labels of pods differ in case.
apiVersion: kai.scheduler/v1
kind: ResourceInterface
metadata:
  name: xgboostjob
spec:
  targetGVK: {group: kubeflow.org, version: v1, kind: XGBoostJob}
  gangScheduling:
    podGroups:
    - name: job
      subgroups:
      - componentName: master
        podClassifier:
          matchLabels: {training.kubeflow.org/replica-type: master}
        replicasPath: [.spec.xgbReplicaSpecs.Master.replicas, 1]
        templatePath: .spec.xgbReplicaSpecs.Master.template
      - componentName: worker
        podClassifier:
          matchLabels: {training.kubeflow.org/replica-type: worker}
        replicasPath: [.spec.xgbReplicaSpecs.Worker.replicas, 1]
        templatePath: .spec.xgbReplicaSpecs.Worker.template
        topologyPath: .spec.xgbReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/topology"]
        segments:
          sizePath:
          - .spec.xgbReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-size"]
          - .metadata.annotations["kai.scheduler/segment-size"]
          requiredTopologyConstraintsPath:
          - .spec.xgbReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-topology-required-placement"]
          - .metadata.annotations["kai.scheduler/segment-topology-required-placement"]
          preferredTopologyConstraintsPath:
          - .spec.xgbReplicaSpecs.Worker.template.metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
          - .metadata.annotations["kai.scheduler/segment-topology-preferred-placement"]
