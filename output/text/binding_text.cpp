// SPDX-License-Identifier: Apache-2.0
#include "output/text/binding_text.h"

#include "output/text/names.h"
#include "topology/nodes/device_sets.h"
#include "topology/nodes/locks.h"
#include "topology/nodes/quantity.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

using core::Binding;
using core::Evidence;
using core::LevelEvidence;

std::string needed(const LevelEvidence& level, const Evidence& evidence) {
  if (level.slice <= 1) return amount_of_pods(level.need, evidence);
  return counted(level.need / level.slice, "slice of ", "slices of ") +
         amount_of_pods(level.slice, evidence);
}

/// Why there is not more room, if a resource is the cause.
std::string resource_text(const Binding& binding, const Evidence& evidence) {
  if (binding.resource.empty()) return {};
  if (topology::is_lock(binding.resource))
    return ": a node takes only one pod with " + topology::lock_text(binding.resource);
  const std::string name = topology::resource_phrase(binding.resource);
  const auto amount = [&](std::int64_t value) {
    return topology::amount_text(binding.resource.view(), value) + " " + name;
  };
  if (binding.largest <= 0) return ": no node offers " + name;
  if (topology::is_whole_set(binding.resource))
    return ": a pod that claims all " + name +
           " shares them with no other, and needs them untainted";
  if (binding.largest < binding.asked) {
    return ": a pod asks for " + amount(binding.asked) + ", the largest node has " +
           topology::amount_text(binding.resource.view(), binding.largest);
  }
  if (topology::is_device_set(binding.resource)) return ": " + name + " run out";
  // Where every host takes one pod, hosts are what runs out.
  const char* const verb = binding.resource == topology::pods_resource() ? " run out" : " runs out";
  return evidence.whole_hosts && !binding.leader_short ? "" : ": " + name + verb;
}

}  // namespace

std::string row_name(const solver::FlavorView& view, const LevelEvidence& level) {
  return level.cluster ? "cluster" : level_name(view.tree().topology(), level.level);
}

std::string amount_of_pods(std::int64_t pods, const Evidence& evidence) {
  return evidence.whole_hosts ? counted(pods, "host", "hosts") : counted(pods, "pod", "pods");
}

std::string binding_text(const solver::FlavorView& view, const solver::Gang& gang,
                         const Evidence& evidence) {
  if (!evidence.binding) return "does not fit";
  const Binding& binding = *evidence.binding;
  const LevelEvidence& level = evidence.levels[binding.level];
  std::string out;
  if (gang.pod_sets.size() > 1) out = "pod set " + gang.pod_sets[binding.pod_set].name + ": ";
  out += row_name(view, level) + " needs " + needed(level, evidence) + ", ";
  if (!level.cluster && binding.at_best) out += "largest ";
  if (!level.cluster && !binding.at_best)
    out += level.best ? "best " + domain_name(view, *level.best) + " " : "best ";
  out += "has " + std::to_string(binding.have / level.slice);
  if (binding.leader_short) {
    out += ", but no room beside them for pod set " + gang.pod_sets[*binding.leader].name;
  } else if (binding.leader && binding.have < binding.need) {
    out += " beside pod set " + gang.pod_sets[*binding.leader].name;
  }
  return out + resource_text(binding, evidence);
}

std::string binding_clause(const solver::FlavorView& view, const solver::Gang& gang,
                           const Evidence& evidence) {
  if (!evidence.binding) return "it does not fit";
  const Binding& binding = *evidence.binding;
  const LevelEvidence& level = evidence.levels[binding.level];
  const std::string name = row_name(view, level), have = std::to_string(binding.have / level.slice);
  const bool counts_hosts = evidence.whole_hosts && level.slice <= 1;
  std::string out =
      gang.pod_sets.size() > 1 ? "pod set " + gang.pod_sets[binding.pod_set].name : "it";
  out += " needs " + (counts_hosts ? counted(level.need, "free host", "free hosts")
                                   : "room for " + needed(level, evidence));
  out += level.cluster ? ". " : " in one " + name + ". ";
  if (binding.at_best) {
    out += "Even when it is empty, the " + (level.cluster ? name : "largest " + name);
  } else {
    out += "The " + (level.cluster ? name : "best " + name) +
           (level.best ? ", " + domain_name(view, *level.best) + "," : "");
  }
  out += (counts_hosts ? " has " : " has room for ") + have;
  if (binding.leader && (binding.leader_short || binding.have < binding.need))
    out += (binding.leader_short ? ", but no room beside them for pod set " : " beside pod set ") +
           gang.pod_sets[*binding.leader].name;
  return out + resource_text(binding, evidence);
}

}  // namespace tessera::output
