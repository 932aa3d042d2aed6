// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/drift.h"

#include <utility>

#include "model/codec/record_text.h"
#include "topology/text/wording.h"

namespace tessera::server {
namespace {

constexpr std::size_t kMostNames = 20;

}  // namespace

void Drift::note_object(const live::ObjectPtr& object) {
  if (objects_.size() < kMostNames) objects_.push_back(object);
}

void Drift::name(const std::string& key) {
  named_ = true;
  if (names_.size() < kMostNames) names_.insert(key);
  more_ = more_ || !names_.contains(key);
}

void Drift::note_gang(const std::string& key, const core::WorkloadState* recorded,
                      const live::WorkloadStore& gangs) {
  if (!differs_) return;
  recorded_.insert(key);
  const live::GangPtr derived = gangs.find(key);
  if (recorded != nullptr && (!derived || core::text_of_value(*derived->workload) !=
                                              core::text_of_value(*recorded->workload)))
    name(recorded->source);
}

void Drift::end_turn(live::ObjectStore& objects) {
  if (std::exchange(differs_, false)) {
    live::WorkloadStore& gangs = objects.gangs();
    for (const auto& [key, before] : gangs.touched()) {
      const live::GangPtr any = before ? before : gangs.find(key);
      if (!any || recorded_.contains(key)) continue;
      name(any->source);
      if (before && objects.find(before->source)) {
        gangs.put(*before);
      } else {
        gangs.erase(key);
      }
    }
    // The hash does not tell which node, pod or definition differs.
    for (const live::ObjectPtr& each : objects_) {
      if (!named_ && suspects_.size() < kMostNames) suspects_.insert(each->key());
    }
    more_ = more_ || (!named_ && (objects_.empty() || suspects_.size() == kMostNames));
  }
  named_ = false;
  objects_.clear();
  recorded_.clear();
}

std::vector<std::string> Drift::lines() const {
  std::vector<std::string> out(names_.begin(), names_.end());
  if (!suspects_.empty())
    out.push_back("one or more of " +
                  joined(std::vector(suspects_.begin(), suspects_.end()), ", "));
  if (more_) out.emplace_back("other objects");
  for (std::string& each : out)
    each.insert(0, "recorded decisions stand, although this program derives something else from ");
  return out;
}

}  // namespace tessera::server
