// SPDX-License-Identifier: Apache-2.0
// Job: what the connector knows of an object that owns pods, and the requests that suspend and
// resume it (docs/reference/kubernetes.md). Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "ingest/drafts/kind_control.h"
#include "model/document/value.h"
#include "model/workload.h"
#include "server/kubernetes/ports/api_client.h"
#include "server/kubernetes/ports/resource.h"
#include "server/kubernetes/reading/predecessors.h"
#include "server/kubernetes/reading/request_parameters.h"

namespace tessera::kubernetes {

struct Job {
  Resource resource;
  Name name;
  std::string uid, version;
  const ingest::KindControl* control = nullptr;
  std::string owner_uid = {};
  bool suspendable = false, suspended = false, terminating = false;
  bool managed = false;  // its pods will be managed; if it is suspended, Tessera may resume it
  /// It waited for Tessera, and somebody else has resumed it without the gate.
  bool escaped = false;
  bool queued = false;          // It has a queue label that permits Tessera to resume it.
  bool of_predecessor = false;  // Kueue started it before Tessera replaced Kueue.
  bool is_scheduled = false;    // It is a PodGroup whose condition says so.
  ingest::Completions completions = {};
  std::int64_t spare_failures = 0;  // It survives the eviction of this many pods.
  std::int64_t backoff = 0;         // KindControl describes this.
  std::int64_t max_exec_time = 0;
  std::string text = {};         // all of it, if it is suspended and managed
  std::uint64_t seen = 0;        // Mirror::tick() when this version was read
  std::string repelled_by = {};  // Pod describes this.
  /// This is the stalenessGracePeriod of a PodGroup in nanoseconds. A negative one never ends.
  std::optional<std::int64_t> staleness = {};

  /// These annotations override the parameters of a ProvisioningRequestConfig.
  RequestParameters request_parameters = {};

  bool is_kai_group() const { return resource.is("scheduling.run.ai", "PodGroup"); }
};

/// If Tessera has replaced Kueue, a queue label permits it to resume the job.
Job job_of(const Resource& resource, const Name& name, reader::Value object,
           const std::string& scheduler_name, KueueState kueue);

inline constexpr std::string_view kMaxExecTimeLabel = "kueue.x-k8s.io/max-exec-time-seconds";

Request suspend_request(const Job& job);
/// Sets the condition of a PodGroup of scheduling.k8s.io that kube-scheduler would set.
Request scheduled_request(const Job& group, std::int64_t wall_time);
/// The next request on the way to a resumed job whose pods have Tessera's gate. Some kinds need
/// two. Fails if the job does not have the shape of its kind, and returns no request while its
/// controller must act first.
Result<std::optional<Request>> resume_request(const Job& job, const core::Workload& workload,
                                              const std::string& scheduler_name);

}  // namespace tessera::kubernetes
