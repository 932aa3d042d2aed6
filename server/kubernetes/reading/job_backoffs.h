// SPDX-License-Identifier: Apache-2.0
// JobBackoffs: finds Job::backoff also for a workload whose pods belong to Jobs below it, such as a
// JobSet. Mirror owns it.
#pragma once

#include <unordered_map>

#include "server/kubernetes/reading/job.h"

namespace tessera::kubernetes {

class JobBackoffs {
 public:
  /// The earlier version of the job has been removed.
  void add(const Job& job) {
    if (!job.owner_uid.empty()) by_owner_[job.owner_uid][job.uid] = job.backoff;
  }
  void remove(const Job& job) {
    const auto siblings = by_owner_.find(job.owner_uid);
    if (siblings == by_owner_.end()) return;
    siblings->second.erase(job.uid);
    if (siblings->second.empty()) by_owner_.erase(siblings);
  }
  /// The Jobs of a TrainJob are two levels below it.
  std::int64_t longest(const Job& job) const {
    return std::max(job.backoff, longest_below(job.uid, 2));
  }

 private:
  std::int64_t longest_below(const std::string& uid, int levels) const {
    const auto children = by_owner_.find(uid);
    if (children == by_owner_.end() || levels == 0) return 0;
    std::int64_t longest = 0;
    for (const auto& [child, backoff] : children->second)
      longest = std::max({longest, backoff, longest_below(child, levels - 1)});
    return longest;
  }

  /// The keys are uids.
  std::unordered_map<std::string, std::map<std::string, std::int64_t>> by_owner_;
};

}  // namespace tessera::kubernetes
