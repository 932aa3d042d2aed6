// SPDX-License-Identifier: Apache-2.0
#include "model/broken_hosts.h"

#include <algorithm>
#include <array>
#include <unordered_map>

#include "topology/nodes/integer.h"

namespace tessera::core {
namespace {

using Cause = BrokenHost::Cause;
using topology::TaintEffect;
using Tolerations = std::vector<topology::Toleration>;

Tolerations tolerations_of(const Workload& workload, const PodSetAssignment& held,
                           std::span<const FlavorRecord> flavors) {
  Tolerations all;
  for (const solver::PodSet& pod_set : workload.gang.pod_sets) {
    if (pod_set.name == held.name) all = pod_set.filter.tolerations;
  }
  for (const FlavorRecord& flavor : flavors) {
    if (std::any_of(held.flavors.begin(), held.flavors.end(),
                    [&](const auto& each) { return each.flavor.view() == flavor.name; }))
      all.insert(all.end(), flavor.tolerations.begin(), flavor.tolerations.end());
  }
  return all;
}

/// Keeps the first cause and the shortest time.
void add_cause(Cause cause, std::optional<std::int64_t> seconds, std::optional<BrokenHost>& out) {
  if (!out) out = BrokenHost{{}, cause};
  out->cause = std::min(out->cause, cause);
  if (seconds)
    out->seconds = std::clamp<std::int64_t>(*seconds, 0, out->seconds.value_or(INT32_MAX));
}

/// As in Kubernetes, the first toleration that matches a taint gives its time.
std::optional<BrokenHost> trouble_of(const topology::NodeRecord& node, const Tolerations& given) {
  static const topology::Taint kCordon{Symbol("node.kubernetes.io/unschedulable"), Symbol(""),
                                       TaintEffect::kNoSchedule};
  std::optional<BrokenHost> out;
  const auto look_at = [&](const topology::Taint& taint) {
    const auto found = std::find_if(given.begin(), given.end(),
                                    [&](const auto& each) { return each.tolerates(taint); });
    if (taint.key.view() == kDrainTaint) {
      add_cause(Cause::kDrain, topology::parse_integer(taint.value.view()).value_or(0), out);
    } else if (found == given.end() && taint.effect != TaintEffect::kPreferNoSchedule) {
      add_cause(taint.key == kCordon.key ? Cause::kCordon : Cause::kTaint, {}, out);
    } else if (found != given.end() && found->seconds && taint.effect == TaintEffect::kNoExecute) {
      add_cause(Cause::kTimedTaint, found->seconds, out);
    }
  };
  if (!node.ready) add_cause(Cause::kNotReady, {}, out);
  if (node.unschedulable) look_at(kCordon);
  for (const topology::Taint& taint : node.taints) look_at(taint);
  return out;
}

}  // namespace

std::string_view cause_text(Cause cause) {
  constexpr std::array<std::string_view, 7> kTexts = {"gone",
                                                      "not ready",
                                                      "tainted",
                                                      "drained",
                                                      "listed as unhealthy",
                                                      "cordoned",
                                                      "tainted, which it tolerates for a time"};
  return kTexts.at(static_cast<std::size_t>(cause));
}

std::vector<BrokenHost> broken_hosts(const Workload& workload, const Admission& admission,
                                     std::span<const FlavorRecord> flavors,
                                     const NodeOfHost& node_of) {
  const std::vector<std::string>& listed = workload.status.unhealthy_nodes;
  std::vector<BrokenHost> all;
  std::unordered_map<Symbol, std::size_t> positions;
  for (const PodSetAssignment& held : admission.pod_sets) {
    if (!held.names_hosts()) continue;
    std::optional<Tolerations> tolerations;  // most nodes need none
    for (const DomainList::Domain domain : held.domains) {
      const Symbol host = domain.values.back();
      const topology::NodeRecord* node = node_of(host);
      std::optional<BrokenHost> found;
      if (node == nullptr) {
        add_cause(Cause::kGone, {}, found);
      } else if (!node->usable() || !node->taints.empty()) {
        if (!tolerations) tolerations = tolerations_of(workload, held, flavors);
        found = trouble_of(*node, *tolerations);
      }
      if (std::find(listed.begin(), listed.end(), host.view()) != listed.end())
        add_cause(Cause::kListed, 0, found);
      if (!found) continue;
      found->host = host;
      const auto [at, is_new] = positions.try_emplace(host, all.size());
      if (!is_new) add_cause(all[at->second].cause, all[at->second].seconds, found);
      found->pods = domain.pods + (is_new ? 0 : all[at->second].pods);
      (is_new ? all.emplace_back() : all[at->second]) = *found;
    }
  }
  return all;
}

const topology::Taint* drain_taint(const topology::NodeRecord& node) {
  const auto found = std::find_if(node.taints.begin(), node.taints.end(),
                                  [](const auto& each) { return each.key.view() == kDrainTaint; });
  return found == node.taints.end() ? nullptr : &*found;
}

}  // namespace tessera::core
