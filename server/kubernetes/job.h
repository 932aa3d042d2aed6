// SPDX-License-Identifier: Apache-2.0
// Job: what the connector knows of an object that owns pods, and the requests that suspend and
// resume it (docs/reference/kubernetes.md). Pure.
#pragma once

#include <cstdint>
#include <string>

#include "model/document/value.h"
#include "model/workload.h"
#include "server/kubernetes/api_client.h"
#include "server/kubernetes/resource.h"

namespace tessera::kubernetes {

struct Job {
  Resource resource;
  Name name;
  std::string uid, version;
  bool suspendable = false, suspended = false, terminating = false;
  bool managed = false;  // its pods will be managed; if it is suspended, Tessera may resume it
  bool refused = false;  // see Mirror::refuse()
  std::int64_t pods_left = INT64_MAX;  // of a batch Job: its completions that are still missing
  std::string text = {};               // all of it, if it is suspended and managed
  std::uint64_t seen = 0;              // Mirror::tick() when this version was read
};

/// `resumes_queued`: a queue label permits Tessera to resume it.
Job job_of(const Resource& resource, const Name& name, reader::Value object,
           const std::string& scheduler_name, bool resumes_queued);

Request suspend_request(const Job& job);
/// The next request on the way to a resumed job whose pods have Tessera's gate. Some kinds need
/// two. Fails if the job does not have the shape of its kind.
Result<Request> resume_request(const Job& job, const core::Workload& workload,
                               const std::string& scheduler_name);

}  // namespace tessera::kubernetes
