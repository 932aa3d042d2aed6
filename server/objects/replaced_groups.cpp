// SPDX-License-Identifier: Apache-2.0
#include "server/objects/replaced_groups.h"

#include <algorithm>

namespace tessera::live {
namespace {

bool can_take_place(const core::Workload& heir, const core::Workload& ending) {
  return heir.invalid.empty() && fixed_field_that_differs(heir, ending).empty();
}

/// Adds the pairs among the groups of one object.
void pair_groups(const WorkloadStore& gangs, const std::string& source, const Linked& linked,
                 std::vector<ReplacedGroup>& pairs, std::set<std::string>& admitted) {
  std::map<std::string, GangPtr> ending;
  for (const std::string& key : gangs.of_source(source)) {
    const GangPtr gang = gangs.find(key);
    ending.emplace(identity_of(*gang->workload, false), gang);
  }
  std::vector<const core::Workload*> heirs;
  for (const Linked::Gang& read : linked.gangs) {
    if (read.source != source || read.marks.is_ending) continue;
    const bool is_new = ending.erase(identity_of(read.workload, false)) == 0;
    if (is_new && read.marks.managed && !read.runs) heirs.push_back(&read.workload);
  }
  for (const auto& entry : ending) {
    const core::WorkloadState& gang = *entry.second;
    const auto heir = std::find_if(heirs.begin(), heirs.end(), [&](const auto* each) {
      return can_take_place(*each, *gang.workload);
    });
    const bool is_replaced = heir != heirs.end() && (gang.admission || gang.in_repair);
    if (gang.admission && (!is_replaced || gang.phase() != core::WorkloadState::Phase::kAdmitted))
      admitted.insert(entry.first);
    if (!is_replaced) continue;
    pairs.push_back({identity_of(**heir, false), gang});
    heirs.erase(heir);
  }
}

}  // namespace

std::vector<ReplacedGroup> take_replaced_groups(const WorkloadStore& gangs, Linked& linked) {
  std::set<std::string> sources, admitted;
  for (const Linked::Gang& read : linked.gangs) {
    if (read.marks.has_random_name) sources.insert(read.source);
  }
  std::vector<ReplacedGroup> pairs;
  for (const std::string& source : sources) pair_groups(gangs, source, linked, pairs, admitted);
  std::erase_if(linked.gangs, [&](const Linked::Gang& read) {
    return read.marks.is_ending && !admitted.contains(identity_of(read.workload, false));
  });
  return pairs;
}

}  // namespace tessera::live
