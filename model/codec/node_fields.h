// SPDX-License-Identifier: Apache-2.0
// The fields of nodes, node filters, pods and topologies in the canonical text: see fields.h.
#pragma once

#include <array>

#include "model/codec/fields.h"
#include "model/inventory.h"

namespace tessera::core {

template <>
inline constexpr std::array<std::string_view, 3> kNames<topology::TaintEffect> = {
    "NoSchedule", "PreferNoSchedule", "NoExecute"};
static_assert(kNames<topology::TaintEffect>.size() ==
              values_up_to(topology::TaintEffect::kNoExecute));

template <>
inline constexpr std::array<std::string_view, 4> kNames<topology::TolerationOperator> = {
    "Equal", "Exists", "Lt", "Gt"};
static_assert(kNames<topology::TolerationOperator>.size() ==
              values_up_to(topology::TolerationOperator::kGt));

template <>
inline constexpr std::array<std::string_view, 6> kNames<topology::LabelOperator> = {
    "In", "NotIn", "Exists", "DoesNotExist", "Gt", "Lt"};
static_assert(kNames<topology::LabelOperator>.size() == values_up_to(topology::LabelOperator::kLt));

template <>
inline constexpr std::array<std::string_view, 3> kNames<topology::UnlabelledNodes> = {
    "Exclude", "UnconstrainedOnly", "Kept"};
static_assert(kNames<topology::UnlabelledNodes>.size() ==
              values_up_to(topology::UnlabelledNodes::kKept));

template <>
inline constexpr auto kFields<topology::Taint> = fields<topology::Taint>(
    field("effect", &topology::Taint::effect), field("key", &topology::Taint::key),
    field("value", &topology::Taint::value));

template <>
inline constexpr auto kFields<topology::Toleration> = fields<topology::Toleration>(
    field("effect", &topology::Toleration::effect), field("key", &topology::Toleration::key),
    field("operator", &topology::Toleration::op), field("seconds", &topology::Toleration::seconds),
    field("value", &topology::Toleration::value));

template <>
inline constexpr auto kFields<topology::LabelRequirement> =
    fields<topology::LabelRequirement>(field("key", &topology::LabelRequirement::key),
                                       field("operator", &topology::LabelRequirement::op),
                                       field("values", &topology::LabelRequirement::values));

template <>
inline constexpr auto kFields<topology::LabelSelector> =
    fields<topology::LabelSelector>(field("requirements", &topology::LabelSelector::requirements));

template <>
inline constexpr auto kFields<topology::NodeSelectorTerm> = fields<topology::NodeSelectorTerm>(
    field("expressions", &topology::NodeSelectorTerm::expressions),
    field("fields", &topology::NodeSelectorTerm::fields));

template <>
inline constexpr auto kFields<topology::PreferredTerm> =
    fields<topology::PreferredTerm>(field("term", &topology::PreferredTerm::term),
                                    field("weight", &topology::PreferredTerm::weight, 1));

template <>
inline constexpr auto kFields<topology::NodeFilter> =
    fields<topology::NodeFilter>(field("nodeSelector", &topology::NodeFilter::node_selector),
                                 field("preferred", &topology::NodeFilter::preferred),
                                 field("required", &topology::NodeFilter::required),
                                 field("tolerations", &topology::NodeFilter::tolerations));

template <>
inline constexpr auto kFields<topology::NodeRecord> = fields<topology::NodeRecord>(
    field("allocatable", &topology::NodeRecord::allocatable),
    field("capacity", &topology::NodeRecord::capacity),
    field("labels", &topology::NodeRecord::labels), field("name", &topology::NodeRecord::name),
    field("ready", &topology::NodeRecord::ready), field("taints", &topology::NodeRecord::taints),
    field("uid", &topology::NodeRecord::uid), left_out(&topology::NodeRecord::unready_since),
    field("unschedulable", &topology::NodeRecord::unschedulable));

template <>
inline constexpr std::array<std::string_view, 2> kNames<topology::SparePolicy> = {"Soft", "Hold"};
static_assert(kNames<topology::SparePolicy>.size() == values_up_to(topology::SparePolicy::kHold));

template <>
inline constexpr auto kFields<topology::TopologyLevel> =
    fields<topology::TopologyLevel>(field("alias", &topology::TopologyLevel::alias),
                                    field("display", &topology::TopologyLevel::display),
                                    field("label", &topology::TopologyLevel::label),
                                    field("sparePolicy", &topology::TopologyLevel::spare_policy),
                                    field("spares", &topology::TopologyLevel::spares));

template <>
inline constexpr auto kFields<topology::TopologySpec> = fields<topology::TopologySpec>(
    field("derived", &topology::TopologySpec::derived),
    field("levels", &topology::TopologySpec::levels), field("name", &topology::TopologySpec::name),
    field("unlabelled", &topology::TopologySpec::unlabelled));

template <>
inline constexpr auto kFields<PodCharge> = fields<PodCharge>(field("clusterQueue",
                                                                   &PodCharge::cluster_queue),
                                                             field("flavors", &PodCharge::flavors),
                                                             field("quota", &PodCharge::quota));

template <>
inline constexpr auto kFields<SiblingLabels::Role> = fields<SiblingLabels::Role>(
    field("labels", &SiblingLabels::Role::labels), field("podSet", &SiblingLabels::Role::pod_set));

template <>
inline constexpr auto kFields<SiblingLabels> = fields<SiblingLabels>(
    field("job", &SiblingLabels::of_job), field("pods", &SiblingLabels::of_pods),
    field("roles", &SiblingLabels::roles));

template <>
inline constexpr std::array<std::string_view, 8> kNames<SiblingRule::Kind> = {
    "Share", "Skew", "Apart", "Together", "Beside", "Locked", "Alone", "Repelled"};
static_assert(kNames<SiblingRule::Kind>.size() == values_up_to(SiblingRule::Kind::kRepelled));

template <>
inline constexpr auto kFields<SiblingRule> = fields<SiblingRule>(
    left_out(&SiblingRule::is_mutual), field("expectedGpus", &SiblingRule::expected_gpus),
    field("honorsAffinity", &SiblingRule::honors_affinity, true),
    field("honorsTaints", &SiblingRule::honors_taints), field("kind", &SiblingRule::kind),
    field("level", &SiblingRule::level), field("maxSkew", &SiblingRule::max_skew),
    field("minDomains", &SiblingRule::min_domains), field("namespaces", &SiblingRule::namespaces),
    field("nodes", &SiblingRule::nodes), field("parent", &SiblingRule::parent),
    field("podSets", &SiblingRule::pod_sets), field("required", &SiblingRule::is_required, true),
    field("selector", &SiblingRule::selector), field("share", &SiblingRule::share));

template <>
inline constexpr auto kFields<PodRecord> = fields<PodRecord>(
    field("charge", &PodRecord::charge),
    field("exclusiveInAllNamespaces", &PodRecord::exclusive_in_all_namespaces),
    field("exclusiveLabel", &PodRecord::exclusive_label), field("kaiQueue", &PodRecord::kai_queue),
    field("labels", &PodRecord::labels), field("name", &PodRecord::name),
    field("namespace", &PodRecord::namespace_name), field("node", &PodRecord::node),
    field("owner", &PodRecord::owner), field("request", &PodRecord::request),
    field("rules", &PodRecord::rules), field("tasAnnotated", &PodRecord::tas_annotated),
    field("terminating", &PodRecord::terminating), field("workload", &PodRecord::workload));

}  // namespace tessera::core
