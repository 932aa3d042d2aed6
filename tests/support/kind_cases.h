// SPDX-License-Identifier: Apache-2.0
// A spec of each workload kind, with its trees. tests/output/views/grouped.h has the notation.
#pragma once

namespace tessera::test {

struct KindCase {
  const char* kind;
  const char* spec;
  const char* kueue;
  const char* kai = nullptr;  // null: the same
};
inline constexpr KindCase kKindCases[] = {
    {"batch/v1 Job", "parallelism: 4, completions: 3, completionMode: Indexed, template: POD",
     "3/3", "1/3"},
    {"batch/v1 CronJob", "jobTemplate: {spec: {parallelism: 2, template: POD}}", "2/2", "1/2"},
    {"jobset.x-k8s.io/v1alpha2 JobSet",
     "startupPolicy: {startupPolicyOrder: InOrder}, replicatedJobs: [{name: a, replicas: 2, "
     "template: {spec: {parallelism: 4, completions: 3, template: POD}}}, {name: b, template: "
     "{spec: {template: POD}}}]",
     "2(a 6/6, b 1/1)", "2(a 2(a-replica-0 3/3, a-replica-1 3/3), b 1(b-replica-0 1/1))"},
    {"leaderworkerset.x-k8s.io/v1 LeaderWorkerSet",
     "replicas: 2, startupPolicy: LeaderReady, leaderWorkerTemplate: {size: 4, workerTemplate: "
     "POD}",
     "4/4; 4/4", "2(leader 1/1, workers 3/3); 2(leader 1/1, workers 3/3)"},
    {"leaderworkerset.x-k8s.io/v1 LeaderWorkerSet",
     "leaderWorkerTemplate: {size: 5, subGroupPolicy: {subGroupSize: 2}, leaderTemplate: POD, "
     "workerTemplate: POD}",
     "2(segment-0 2(leader 1/1, workers 2/2), segment-1 2/2)"},
    {"kubeflow.org/v2beta1 MPIJob",
     "runPolicy: {schedulingPolicy: {minAvailable: 3}}, mpiReplicaSpecs: {Launcher: {template: "
     "POD}, Worker: {replicas: 4, template: POD}}",
     "2(launcher 1/1, worker 4/4)", "3p(launcher 1/1, worker 0/4)"},
    {"kubeflow.org/v1 MPIJob",
     "mpiReplicaSpecs: {Launcher: {template: POD}, Worker: {template: POD}}", "1(launcher 1/1)"},
    {"kubeflow.org/v1 PyTorchJob",
     "elasticPolicy: {minReplicas: 3}, pytorchReplicaSpecs: {Worker: {replicas: 4, template: POD}, "
     "Master: {template: POD}}",
     "2(master 1/1, worker 4/4)", "2(master 1/1, worker 2/4)"},
    {"kubeflow.org/v1 TFJob",
     "tfReplicaSpecs: {Evaluator: {template: POD}, worker: {replicas: 2, template: POD}, PS: "
     "{template: POD}}",
     "3(ps 1/1, worker 2/2, evaluator 1/1)"},
    {"kubeflow.org/v1 XGBoostJob",
     "xgbReplicaSpecs: {Master: {template: POD}, Worker: {replicas: 0, template: POD}}",
     "1(master 1/1)"},
    {"kubeflow.org/v1 JAXJob", "jaxReplicaSpecs: {Worker: {replicas: 8, template: POD}}",
     "1(worker 8/8)"},
    {"kubeflow.org/v1 PaddleJob", "paddleReplicaSpecs: {Worker: {replicas: 2, template: POD}}",
     "1(worker 2/2)"},
    {"trainer.kubeflow.org/v1alpha1 TrainJob", "runtimeRef: {name: x}, trainer: {numNodes: 4}",
     "1(node 4/4)", "1(node 1(node-replica-0 4/4))"},
    {"ray.io/v1 RayCluster",
     "headGroupSpec: {template: POD}, workerGroupSpecs: [{groupName: A_b, replicas: 5, "
     "minReplicas: 1, maxReplicas: 3, numOfHosts: 2, template: POD}, {groupName: s, replicas: 2, "
     "suspend: true, template: POD}]",
     "2(headgroup 1/1, a-b 6/6)"},
    {"ray.io/v1 RayJob", "rayClusterSpec: {headGroupSpec: {template: POD}}",
     "2(headgroup 1/1, submitter 1/1)", "1(headgroup 1/1)"},
    {"ray.io/v1 RayService",
     "rayClusterConfig: {enableInTreeAutoscaling: true, headGroupSpec: {template: POD}, "
     "workerGroupSpecs: [{groupName: w, replicas: 3, minReplicas: 1, template: POD}]}",
     "2(headgroup 1/1, w 1/3)"},
    {"grove.io/v1alpha1 PodCliqueSet",
     "replicas: 1, template: {topologyConstraint: {pack: {required: block}}, cliques: [{name: a, "
     "spec: {replicas: 2, minAvailable: 1, podSpec: SPEC}}], podCliqueScalingGroups: [{name: g, "
     "replicas: 2, cliqueNames: [a], topologyConstraint: {packDomain: rack}}]}",
     "1(x-0-g-0 1(x-0-g-0-a 1/2)!rack)!block; 1(x-0-g-1-a 1/2)!rack"},
    {"scheduler.grove.io/v1alpha1 PodGang",
     "podgroups: [{name: a, minReplicas: 2, podReferences: []}], topologyConstraintGroupConfigs: "
     "[{name: g, podGroupNames: [a]}]",
     "1(g 1(a 2))"},
    {"apps/v1 StatefulSet", "replicas: 3, ordinals: {start: 1}, template: POD", "3/3", "1/3"},
    {"apps/v1 Deployment", "replicas: 2, template: POD", "1/1; 1/1"},
    {"apps/v1 ReplicaSet", "replicas: 2, template: POD", "1/1; 1/1", "1/2"},
    {"sparkoperator.k8s.io/v1beta2 SparkApplication", "executor: {instances: 2}",
     "2(driver 1/1, executor 2/2)"},
    {"workload.codeflare.dev/v1beta2 AppWrapper",
     "components: [{template: {apiVersion: apps/v1, kind: Deployment, spec: {replicas: 3, "
     "template: POD}}}, {podSets: [{path: 'template.l[1]', replicas: 2}], template: {l: [{}, "
     "POD]}}]",
     "2(component-0 3/3, component-1 1(component-1-pods-0 2/2))"},
    {"batch.volcano.sh/v1alpha1 Job",
     "minAvailable: 4, tasks: [{name: a, replicas: 2, minAvailable: 1, template: POD}, {name: b, "
     "replicas: 4, template: POD, partitionPolicy: {totalPartitions: 2, partitionSize: 2, "
     "minPartitions: 1, networkTopology: {highestTierName: rack}}}]",
     "4p(a 1/2, b 1(b-0 2/2!rack, b-1 2/2!rack))"},
    {"scheduling.volcano.sh/v1beta1 PodGroup", "minMember: 3, minTaskMember: {a: 2}", "3p(a 2)"},
    {"scheduling.x-k8s.io/v1alpha1 PodGroup", "minMember: 3", "3"},
    {"scheduling.k8s.io/v1beta1 PodGroup",
     "schedulingPolicy: {gang: {minCount: 2}}, schedulingConstraints: {topology: [{key: rack}]}",
     "2!rack"},
    {"scheduling.run.ai/v2alpha2 PodGroup", "subGroups: [{name: a, minMember: 2}]", "1(a 2)"},
    {"kueue.x-k8s.io/v1beta2 Workload",
     "podSets: [{name: a, count: 3, minCount: 2, topologyRequest: {required: rack}, template: "
     "POD}]",
     "2/3!rack"},
    {"v1 Pod", "schedulerName: kai-scheduler, containers: []", "1/1[x]"},
};

}  // namespace tessera::test
