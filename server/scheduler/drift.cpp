// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/drift.h"

#include <utility>

#include "model/codec/record_text.h"

namespace tessera::server {
namespace {

constexpr std::size_t kMostNames = 20;

}  // namespace

void Drift::note_object(const live::ObjectPtr& object) {
  if (objects_.size() <= kMostNames) objects_.push_back(object);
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
    if (!named_) {
      for (const live::ObjectPtr& each : objects_) name(each->key());
    }
  }
  named_ = false;
  objects_.clear();
  recorded_.clear();
}

std::vector<std::string> Drift::lines() const {
  const std::string why = " than the program that wrote the journal; recorded admissions stand";
  std::vector<std::string> out;
  for (const std::string& each : names_)
    out.emplace_back("this program derives something else from ").append(each).append(why);
  if (more_ || (found_ && names_.empty()))
    out.push_back("this program derives something else from further objects" + why);
  return out;
}

}  // namespace tessera::server
