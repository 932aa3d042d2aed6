// SPDX-License-Identifier: Apache-2.0
// FinishedJobs: the finished jobs of a standalone server, in the order in which it deletes them.
//
// A job is an object whose gangs have all finished. This follows from the gangs and the objects, so
// nothing of it is stored. Scheduler owns it. Times are nanoseconds since the epoch.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>

#include "server/objects/object_store.h"

namespace tessera::server {

/// Returns the key of the object that the gang was made for, or an empty text for a plain Workload.
std::string job_key(const core::Workload& gang);

class FinishedJobs {
 public:
  struct Job {
    live::ObjectPtr object;
    std::int64_t finished_at = 0;
    std::int64_t expires_at = INT64_MAX;  // by its ttlSecondsAfterFinished
    std::size_t gang_bytes = 0;           // the sum of live::bytes_of()
  };

  /// The gang has finished, or had finished and has changed.
  void note_gang(const core::Workload& gang);
  /// The object has changed. It is not deleted before the next review().
  void note_object(const std::string& key);
  /// Looks at what was noted. The gangs must be up to date with the objects.
  void review(live::ObjectStore& objects);

  /// These two return a job and forget it, or return nothing. With a `retain` of 0, only the time
  /// to live of a job counts.
  std::optional<Job> take_expired(std::int64_t now, std::int64_t retain);
  std::optional<Job> take_oldest();

 private:
  std::optional<Job> take(const std::string& key);

  std::unordered_map<std::string, Job> jobs_;  // by the key of the object
  std::set<std::pair<std::int64_t, std::string>> by_age_, by_expiry_;
  std::set<std::string> noted_;
};

}  // namespace tessera::server
