// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/declared/built_in.h"

#include <algorithm>
#include <stdexcept>

#include "ingest/kinds/declared/resolution.h"
#include "ingest/reader/reader.h"

namespace tessera::ingest {
namespace {

// v1beta1 has a list of components with pod templates. v1alpha1 has a map of services, whose main
// container is spread over several fields. packDomain holds for all pods of a single-node
// component, and for each replica of a multinode one. hostNetwork is named because the operator
// adds ports that the manifest does not show. No pods are classified: see built_in.h.
constexpr std::string_view kDynamoDocument = R"(apiVersion: kai.scheduler/v1
kind: ResourceInterface
spec:
  targetGVK: {group: nvidia.com, version: "*", kind: DynamoGraphDeployment}
  gangScheduling:
    podGroups:
    - name: graph
      queuePath: .metadata.annotations["nvidia.com/kai-scheduler-queue"]
      priorityClassPath: .spec.priorityClassName
      topologyPath: &topology
      - .spec.topologyConstraint.clusterTopologyName
      - .spec.topologyConstraint.topologyProfile
      requiredTopologyConstraintsPath: .spec.topologyConstraint.packDomain
      notHonoured:
      - path: .spec.providerOverride
      - path: .spec.experimental.componentGroups
      - path: .spec.labels["kueue.x-k8s.io/queue-name"]
      subgroups:
      - &single
        foreach: .spec.components[] as $c
        componentName: $c.name
        when:
        - &scaled {path: $c.replicas, operator: NotIn, values: [0]}
        - {path: $c.multinode, operator: DoesNotExist}
        notHonoured: &left
        - path: $c.providerOverride
        - path: $c.roles
        - path: [$c.experimental.gpuMemoryService, $c.gpuMemoryService]
        - path: [$c.experimental.failover, $c.failover]
        - path: [$c.podTemplate.spec.hostNetwork, $c.extraPodSpec.hostNetwork]
          operator: In
          values: ["true"]
        replicasPath: [$c.replicas, 1]
        minReplicasPath: [$c.minAvailable, $c.replicas, 1]
        <<: &pods
          podClassifier: {}
          topologyPath: *topology
          requiredTopologyConstraintsPath: $c.topologyConstraint.packDomain
          templatePath: [$c.podTemplate, $c.extraPodSpec]
          metadataPath: $c.extraPodMetadata
          requests:
          - {resourcePath: cpu, amountPath: $c.resources.limits.cpu}
          - {resourcePath: memory, amountPath: $c.resources.limits.memory}
          - resourcePath: [$c.resources.limits.gpuType, nvidia.com/gpu]
            amountPath: $c.resources.limits.gpu
          - &each
            foreach: $c.resources.limits.custom[] as $k, $v
            resourcePath: $k
            amountPath: $v
          - {<<: *each, foreach: "$c.extraPodSpec.mainContainer.resources.limits[] as $k, $v"}
          - {resourcePath: cpu, amountPath: $c.resources.requests.cpu}
          - {resourcePath: memory, amountPath: $c.resources.requests.memory}
          - resourcePath:
            - $c.resources.requests.gpuType
            - $c.resources.limits.gpuType
            - nvidia.com/gpu
            amountPath: $c.resources.requests.gpu
          - {<<: *each, foreach: "$c.resources.requests.custom[] as $k, $v"}
          - {<<: *each, foreach: "$c.extraPodSpec.mainContainer.resources.requests[] as $k, $v"}
      - &multinode
        foreach: .spec.components[] as $c
        componentName: $c.name
        when: [*scaled, {path: $c.multinode}]
        notHonoured: *left
        minSubGroupsPath: $c.minAvailable
        subgroups:
        - &replica
          <<: *pods
          repeatPath: $c.replicas
          componentName: "{$c.name}-replica-{$index}"
          replicasPath: [$c.multinode.nodeCount, 2]
      - <<: *single
        foreach: .spec.services[] as $name, $c
        componentName: $name
      - <<: *multinode
        foreach: .spec.services[] as $name, $c
        componentName: $name
        subgroups:
        - {<<: *replica, componentName: "{$name}-replica-{$index}"}
)";

// Each slice is a gang of all roles, and a role is the spec of a LeaderWorkerSet.
constexpr std::string_view kDisaggregatedSetDocument = R"(apiVersion: kai.scheduler/v1
kind: ResourceInterface
spec:
  targetGVK: {group: disaggregatedset.x-k8s.io, version: "*", kind: DisaggregatedSet}
  gangScheduling:
    podGroups:
    - &slice
      repeatPath: .spec.slices
      name: "{$index}"
      when:
      - path: .spec.placementPolicy.type
        operator: NotIn
        values: &exclusive [ExclusiveSlice, ExclusiveTopology]
      subgroups:
      - foreach: .spec.roles[] as $role
        componentName: $role.name
        notHonoured:
        - {path: $role.scaling.mode, operator: In, values: [External]}
        - path: $role.spec.leaderWorkerTemplate.subGroupPolicy
        - path: $role.metadata.labels["kueue.x-k8s.io/queue-name"]
        subgroups:
        - &replica
          repeatPath: $role.spec.replicas
          componentName: "{$role.name}-replica-{$index}"
          when: [{path: "$role.subRoles[0].name", operator: DoesNotExist}]
          exclusivePath:
          - $role.spec.placementPolicy.topology
          - $role.metadata.annotations["leaderworkerset.sigs.k8s.io/exclusive-topology"]
          requiredTopologyConstraintsPath:
          - $role.spec.scheduling.replica.schedulingConstraints.topology[0].key
          computeDomains:
          - &of_slice
            name: slice
            when:
            - path: .metadata.annotations["disaggregatedset.x-k8s.io/auto-compute-domain"]
              operator: In
              values: [enabled]
            - path: $role.metadata.annotations["disaggregatedset.x-k8s.io/auto-compute-domain"]
              operator: NotIn
              values: [disabled]
          - name: "{$role.name}-replica-{$index}"
            when: &of_replica
            - path: $role.metadata.annotations["leaderworkerset.sigs.k8s.io/auto-compute-domain"]
              operator: In
              values: [enabled]
          subgroups:
          - &leader
            componentName: "{$role.name}-replica-{$index}-leader"
            podClassifier: {}
            replicasPath: 1
            templatePath:
            - $role.spec.leaderWorkerTemplate.leaderTemplate
            - $role.spec.leaderWorkerTemplate.workerTemplate
          - &workers
            componentName: "{$role.name}-replica-{$index}-workers"
            when: [{path: [$role.spec.leaderWorkerTemplate.size, 1], operator: NotIn, values: [1]}]
            podClassifier: {}
            replicasPath: $role.spec.leaderWorkerTemplate.size
            without: 1
            templatePath: $role.spec.leaderWorkerTemplate.workerTemplate
        - <<: *replica
          foreach: $role.subRoles[] as $part
          repeatPath: $part.replicas
          componentName: "{$role.name}-{$part.name}-replica-{$index}"
          when: []
          notHonoured: [{path: $part.scaling.mode, operator: In, values: [External]}]
          computeDomains:
          - *of_slice
          - {name: "{$role.name}-{$part.name}-replica-{$index}", when: *of_replica}
          subgroups:
          - {<<: *leader, componentName: "{$role.name}-{$part.name}-replica-{$index}-leader"}
          - {<<: *workers, componentName: "{$role.name}-{$part.name}-replica-{$index}-workers"}
    - <<: *slice
      when: [{path: .spec.placementPolicy.type, operator: In, values: *exclusive}]
      exclusivePath: .spec.placementPolicy.topology
)";

constexpr BuiltInKind kBuiltInKinds[] = {
    {"nvidia.com", "DynamoGraphDeployment", "nvidia.com/dynamo-graph-deployment-name",
     kDynamoDocument},
    {"disaggregatedset.x-k8s.io", "DisaggregatedSet", "disaggregatedset.x-k8s.io/name",
     kDisaggregatedSetDocument},
};

/// In the order of kBuiltInKinds.
class CompiledBuiltIns : public reader::Sink {
 public:
  CompiledBuiltIns() {
    for (const BuiltInKind& each : kBuiltInKinds) {
      header_.name = each.kind;
      header_.where.file = "built-in";
      reader::read_text(each.document, header_.where.file, {}, *this);
    }
    if (!context_.errors.empty()) throw std::logic_error(context_.errors[0].text());
  }
  void object(const reader::Object& object) override {
    read_resource_interface(context_, header_, object.root);
  }
  void error(Error error) override { context_.errors.push_back(std::move(error)); }
  const ResourceInterface* at(std::size_t position) const {
    return context_.interfaces.at(position).get();
  }

 private:
  ReadContext context_;
  ObjectHeader header_;
};

const CompiledBuiltIns& compiled_built_ins() {
  static const CompiledBuiltIns kCompiled;
  return kCompiled;
}

}  // namespace

std::span<const BuiltInKind> built_in_kinds() { return kBuiltInKinds; }

DeclaredFields built_in_fields() {
  DeclaredFields all;
  for (std::size_t i = 0; i < std::size(kBuiltInKinds); ++i)
    all.add(compiled_built_ins().at(i)->fields);
  return all;
}

const ResourceInterface* BuiltInInterfaces::of(OwnerForest::Node node) {
  const JobObject* job = owners_.job(node);
  if (job == nullptr || owners_.below(node).size() > 1) return nullptr;
  const ObjectHeader& header = job->header;
  const auto* const found = std::find_if(
      std::begin(kBuiltInKinds), std::end(kBuiltInKinds),
      [&](const auto& each) { return each.kind == header.kind && each.group == header.group; });
  if (found == std::end(kBuiltInKinds) || is_declared(context_, header.api_version, header.kind))
    return nullptr;
  // The status shows that the operator has made its objects, though the dump lacks them.
  const bool deployed = header.role == Role::kState && job->root()["status"].size() > 0;
  if (deployed || is_named_by_label(header)) return nullptr;
  return compiled_built_ins().at(static_cast<std::size_t>(found - std::begin(kBuiltInKinds)));
}

/// Owner references do not suffice: a dump may lack the objects between the owner and its pods.
bool BuiltInInterfaces::is_named_by_label(const ObjectHeader& owner) {
  if (!named_) {
    named_.emplace();
    for (OwnerForest::Node node = 0; node < owners_.trees().size(); ++node) {
      const ObjectHeader& header = owners_.header(node);
      if (owners_.job(node) == nullptr && owners_.pod(node).ended) continue;
      for (const BuiltInKind& each : kBuiltInKinds) {
        const std::string_view name = header.label(each.name_label);
        if (!name.empty() && header.kind != each.kind)
          named_->emplace(each.kind, header.namespace_name, name);
      }
    }
  }
  return named_->contains(Owner(owner.kind, owner.namespace_name, owner.name));
}

}  // namespace tessera::ingest
