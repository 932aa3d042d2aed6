// SPDX-License-Identifier: Apache-2.0
// Job: what the connector knows of an object that owns pods, and the requests that suspend and
// resume it (docs/reference/kubernetes.md). Pure.
#pragma once

#include <cstdint>
#include <string>

#include "model/document/value.h"
#include "model/workload.h"
#include "server/kubernetes/ports/api_client.h"
#include "server/kubernetes/ports/resource.h"

namespace tessera::kubernetes {

/// How far a batch Job has come.
struct Completions {
  std::int64_t left = INT64_MAX;  // No more pods than this will run at once.
  std::string indexes = {};       // These have succeeded or have failed for good, as in "0-3,7".
  bool indexed = false;
  bool in_turns = false;  // It has more completions than pods, so a slot serves one after another.
  std::int64_t succeeded = 0;  // It stops counting at the parallelism.
  friend bool operator==(const Completions&, const Completions&) = default;
};

struct Job {
  Resource resource;
  Name name;
  std::string uid, version;
  bool suspendable = false, suspended = false, terminating = false;
  bool managed = false;  // its pods will be managed; if it is suspended, Tessera may resume it
  /// It waited for Tessera, and somebody else has resumed it without the gate.
  bool escaped = false;
  bool queued = false;  // It has a queue label that permits Tessera to resume it.
  Completions completions = {};
  std::int64_t spare_failures = 0;  // It survives the eviction of this many pods.
  std::int64_t max_exec_time = 0;
  std::string text = {};   // all of it, if it is suspended and managed
  std::uint64_t seen = 0;  // Mirror::tick() when this version was read
};

/// `resumes_queued`: a queue label permits Tessera to resume it.
Job job_of(const Resource& resource, const Name& name, reader::Value object,
           const std::string& scheduler_name, bool resumes_queued);

inline constexpr std::string_view kMaxExecTimeLabel = "kueue.x-k8s.io/max-exec-time-seconds";

/// Returns the first and last number of each range in a text such as "0-3,7".
std::vector<std::pair<std::int64_t, std::int64_t>> ranges_in(std::string_view text);

Request suspend_request(const Job& job);
/// The next request on the way to a resumed job whose pods have Tessera's gate. Some kinds need
/// two. Fails if the job does not have the shape of its kind.
Result<Request> resume_request(const Job& job, const core::Workload& workload,
                               const std::string& scheduler_name);

}  // namespace tessera::kubernetes
