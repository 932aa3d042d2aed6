// SPDX-License-Identifier: Apache-2.0
#include "ingest/fields/field_tables.h"

#include <mutex>

#include "ingest/fields/field_groups.h"

namespace tessera::ingest {
namespace {

struct KindTable {
  std::string_view group, kind, fields;
};

constexpr std::string_view kKueueGroup = "kueue.x-k8s.io";

// Each table has the fields of all versions of its kind.
const KindTable kTables[] = {
    {"", "Node", "@object spec{@nodeSpec} status{@nodeStatus}"},
    {"", "Pod", "@object spec{@podSpec} status{@podStatus}"},
    {"", "Namespace", R"(@object spec{finalizers}
        status{conditions[lastTransitionTime message reason status type] phase})"},
    {"", "LimitRange",
     "@object spec{limits[default defaultRequest max maxLimitRequestRatio min type]} status"},
    {"", "PersistentVolumeClaim", "@object spec status"},
    {"", "PersistentVolume", "@object spec status"},
    {"storage.k8s.io", "StorageClass", R"(@object allowVolumeExpansion allowedTopologies
        mountOptions parameters provisioner reclaimPolicy status volumeBindingMode)"},
    {"node.k8s.io", "RuntimeClass", R"(@object handler overhead{podFixed}
        scheduling{nodeSelector=labels tolerations[@toleration]} status)"},
    {"resource.nvidia.com", "ComputeDomain", R"(@object
        spec{channel{allocationMode resourceClaimTemplate{name}} numNodes} status)"},
    {"resource.k8s.io", "ResourceClaim", R"(@object spec{@deviceClaim}
        status{
          +allocation{
            -allocationTimestamp *nodeSelector
            +devices{
              -config
              +results[
                +adminAccess +bindingConditions -bindingFailureConditions +consumedCapacity
                -consumedCounters +device +driver +pool +request -shareID -skipNodeOperations -tolerations]}}
          -devices *reservedFor})"},
    {"resource.k8s.io", "ResourceClaimTemplate",
     "@object spec{metadata spec{@deviceClaim}} status"},
    {"resource.k8s.io", "DeviceTaintRule",
     "@object status spec{deviceSelector{device deviceClassName driver pool selectors} taint}"},
    {"resource.k8s.io", "DeviceClass",
     "@object spec{config extendedResourceName selectors[cel{expression}]} status"},
    {"resource.k8s.io", "ResourceSlice", R"(@object status
        spec{
          !allNodes +devices[+basic{@device} +name @device] +driver +nodeName !nodeSelector
          -partitionTypeAttribute !perDeviceNodeSelection *pool{generation name resourceSliceCount}
          *sharedCounters[counters name] -skipNodeOperations})"},
    {"scheduling.k8s.io", "PriorityClass",
     "@object description globalDefault preemptionPolicy value status"},
    {kKueueGroup, "Workload", R"(@object
        *spec{
          active maximumExecutionTimeSeconds
          podSets[
            count minCount name !partialPreemption{minRetainedCount} +template{@podTemplate}
            topologyRequest{
              podIndexLabel podSetGroupName podSetSliceRequiredTopology podSetSliceSize
              podsetSliceRequiredTopologyConstraints[size topology] preferred required
              subGroupCount subGroupIndexLabel unconstrained}]
          !preemptionGates[name] priority !priorityBoost priorityClassName
          priorityClassRef{group kind name} priorityClassSource queueName
          !waitForPodsReady{recoveryTimeoutSeconds timeoutSeconds}}
        status{
          accumulatedPastExecutionTimeSeconds accumulatedPastExexcutionTimeSeconds
          admission{
            clusterQueue
            podSetAssignments[
              count delayedTopologyRequest flavors name partialPreemption resourceUsage
              topologyAssignment{
                domains[count values] levels
                slices[
                  domainCount podCounts{individual universal}
                  valuesPerLevel[individual{prefix roots suffix} universal]]}]}
          admissionChecks[
            lastTransitionTime message name
            podSetUpdates[annotations labels name nodeSelector tolerations[@toleration]]
            requeueAfterSeconds retryCount state]
          clusterName @conditions nominatedClusterNames
          preemptionGates[lastTransitionTime name position] reclaimablePods[count name]
          requeueState{count requeueAt} resourceRequests[name resources]
          schedulingStats{evictions[count reason underlyingCause]} unhealthyNodes[name]})"},
    {kKueueGroup, "Topology", "@object *spec{levels[nodeLabel]} status"},
    {kKueueGroup, "ResourceFlavor", R"(@object
        *spec{nodeLabels=labels nodeTaints[@taint] tolerations[@toleration] topologyName} status)"},
    {kKueueGroup, "ClusterQueue", R"(@object
        *spec{
          admissionChecks admissionChecksStrategy{admissionChecks[name onFlavors]}
          admissionScope{admissionMode} cohort cohortName
          !concurrentAdmissionPolicy{migration{constraints{lastAcceptableFlavorName} mode}}
          fairSharing{weight} flavorFungibility{preference whenCanBorrow whenCanPreempt}
          namespaceSelector{@selector}
          preemption{
            borrowWithinCohort{maxPriorityThreshold policy} reclaimWithinCohort
            withinClusterQueue}
          queueingStrategy resourceGroups[@quotas] stopPolicy}
        status{
          admittedWorkloads @conditions @effectiveQuotas fairSharing{@share} flavorsReservation[@use]
          flavorsUsage[@use] pendingWorkloads
          pendingWorkloadsStatus{clusterQueuePendingWorkload[name namespace] lastChangeTime}
          reservingWorkloads})"},
    {kKueueGroup, "LocalQueue", R"(@object
        *spec{clusterQueue fairSharing{weight} stopPolicy}
        status{
          admittedWorkloads @conditions fairSharing{@share} flavorUsage[@use]
          flavors[name nodeLabels nodeTaints[@taint] resources topology{levels name}]
          flavorsReservation[@use] flavorsUsage[@use] pendingWorkloads reservingWorkloads})"},
    {kKueueGroup, "Cohort", R"(@object
        *spec{fairSharing{weight} parent parentName resourceGroups[@quotas]}
        status{@conditions @effectiveQuotas fairSharing{@share}})"},
    {kKueueGroup, "AdmissionCheck", R"(@object
        *spec{controllerName parameters{apiGroup kind name} -retryDelayMinutes}
        status{@conditions})"},
    {kKueueGroup, "WorkloadPriorityClass", "@object description value status"},
    {"kai.scheduler", "Topology", "@object *spec{levels[alias nodeLabel]} status"},
    {"scheduling.run.ai", "PodGroup", R"(@object
        *spec{
          backoffLimit completions markUnschedulable minMember minSubGroup parallelism
          preemptibility preemptionDelay priorityClassName queue schedulingBackoff
          stalenessGracePeriod
          subGroups[minMember minSubGroup name parent topologyConstraint{@kaiLevels}]
          topologyConstraint{@kaiLevels}
          topologyConstraints{
            global{@kaiLevels} subGroups[name @kaiLevels]
            subGroupSets[constraint{@kaiLevels} subGroups]}}
        status)"},
    {"scheduling.run.ai", "Queue", R"(@object
        *spec{
          !consolidationMinRuntime displayName parentQueue preemptMinRuntime priority
          reclaimMinRuntime
          resources{cpu{@kaiQuota} gpu{@kaiQuota} memory{@kaiQuota}}}
        status)"},
};

/// Groups that only these tables use.
FieldTree::Groups all_groups() {
  FieldTree::Groups groups = field_groups();
  groups.insert({
      {"device", R"(
          !allNodes +allowMultipleAllocations +attributes +bindingConditions
          -bindingFailureConditions -bindsToNode +capacity
          *consumesCounters[!compatibilityGroups counterSet counters]
          !nodeAllocatableResources !nodeName !nodeSelector *taints[@taint])"},
      {"deviceClaim", R"(
          *devices{
            -config[opaque{driver parameters} requests]
            constraints[distinctAttribute matchAttribute requests]
            requests[
              adminAccess exactly{adminAccess @deviceRequest} !firstAvailable[name @deviceRequest]
              name @deviceRequest]})"},
      {"deviceRequest", R"(
          allocationMode capacity{requests} count !derivedAttributes[expression name]
          deviceClassName selectors[cel{expression}] !tolerations[@toleration])"},
      {"effectiveQuotas",
       "effectiveQuotas{expirationTime orchestratorRef{apiGroup kind name} "
       "resourceGroups[@quotas]}"},
      {"kaiLevels", "preferredTopologyLevel requiredTopologyLevel topology"},
      {"kaiQuota", "limit overQuotaWeight quota"},
      {"quotas", R"(
          coveredResources
          flavors[name resources[borrowingLimit lendingLimit name nominalQuota]])"},
      {"share", R"(
          admissionFairSharingStatus{consumedResources lastUpdate} weightedShare)"},
      {"use", "name resources[borrowed name total]"},
  });
  return groups;
}

}  // namespace

std::string_view field_table_of(std::string_view group, std::string_view kind) {
  for (const KindTable& table : kTables) {
    if (table.group == group && table.kind == kind) return table.fields;
  }
  return {};
}

const FieldTree* field_tree_of(std::string_view table) {
  static const FieldTree::Groups kAllGroups = all_groups();
  static std::mutex mutex;
  static std::map<const char*, FieldTree> trees;
  if (table.empty()) return nullptr;
  const std::lock_guard lock(mutex);
  auto found = trees.find(table.data());
  if (found == trees.end())
    found = trees.emplace(table.data(), FieldTree::parse(table, kAllGroups)).first;
  return &found->second;
}

}  // namespace tessera::ingest
