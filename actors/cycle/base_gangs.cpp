// SPDX-License-Identifier: Apache-2.0
#include "actors/cycle/base_gangs.h"

namespace tessera::core {
namespace {

std::string family_key(const Workload& workload) {
  return workload.namespace_name + "/" + workload.base_gang;
}

}  // namespace

std::vector<GangId> BaseGangs::note(GangId id, const GangTable& gangs) {
  const Gang* gang = gangs.find(id);
  const bool waits = gang != nullptr && !gang->live() && !gang->workload->base_gang.empty();
  if (!waits && family_of_.empty()) return {};
  std::map<std::string, bool> was_open;  // of the families that it leaves and joins
  const auto touch = [&](const std::string& key) -> Family& {
    Family& family = families_[key];
    was_open.emplace(key, family.bases.empty());
    return family;
  };
  if (const auto old = family_of_.extract(id)) {
    Family& family = touch(old.mapped());
    family.bases.erase(id);
    family.others.erase(id);
  }
  if (waits) {
    Family& family = touch(family_of_[id] = family_key(*gang->workload));
    (gang->workload->is_base_gang() ? family.bases : family.others).insert(id);
  }
  std::vector<GangId> changed;
  for (const auto& [key, open] : was_open) {
    const Family& family = families_.at(key);
    for (auto other = family.others.begin();
         open != family.bases.empty() && other != family.others.end(); ++other) {
      if (*other != id) changed.push_back(*other);
    }
    if (family.bases.empty() && family.others.empty()) families_.erase(key);
  }
  return changed;
}

bool BaseGangs::keeps_out(const Workload& workload) const {
  if (workload.base_gang.empty() || workload.is_base_gang()) return false;
  const auto family = families_.find(family_key(workload));
  return family != families_.end() && !family->second.bases.empty();
}

}  // namespace tessera::core
