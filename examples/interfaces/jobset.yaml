# A JobSet whose jobs start in any order and have one replica each: the language cannot count up to a number.
apiVersion: kai.scheduler/v1
kind: ResourceInterface
metadata:
  name: jobset
spec:
  targetGVK: {group: jobset.x-k8s.io, version: v1alpha2, kind: JobSet}
  gangScheduling:
    podGroups:
    - name: set
      subgroups:
      - foreach: .spec.replicatedJobs[] as $job
        componentName: $job.name
        subgroups:
        - componentName: "{$job.name}-replica-0"
          podClassifier:
            matchLabels: {jobset.sigs.k8s.io/job-index: "0"}
            matchExpressions:
            - {key: jobset.sigs.k8s.io/replicatedjob-name, operator: Equals, valuePath: $job.name}
          replicasPath: [$job.template.spec.parallelism, 1]
          templatePath: $job.template.spec.template
          topologyPath: $job.template.metadata.annotations["kai.scheduler/topology"]
          requiredTopologyConstraintsPath: $job.template.metadata.annotations["kai.scheduler/topology-required-placement"]
          preferredTopologyConstraintsPath: $job.template.metadata.annotations["kai.scheduler/topology-preferred-placement"]
