// SPDX-License-Identifier: Apache-2.0
// The Gang object: the record of a gang in the API server (docs/reference/kubernetes.md). Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "actors/slots/deadlines.h"
#include "model/gang_order.h"
#include "server/kubernetes/ports/api_client.h"
#include "server/kubernetes/ports/resource.h"
#include "server/kubernetes/reading/provisioning_attempt.h"
#include "server/objects/workload_store.h"

namespace tessera::kubernetes {

/// This is status.phase. kNone stands for a Gang without a status.
enum class RecordPhase : std::uint8_t { kNone, kWaiting, kAdmitted, kEvicting, kFinished };

/// A Gang as it was read.
struct GangRecord {
  std::string uid, version;
  std::string metadata;  // JSON: what an update must keep
  std::string status;    // as status_text() would write it
  core::Origin owner;    // the first
  bool active = true, has_admission = false;
  RecordPhase phase = RecordPhase::kNone;
  std::string reason, message, cluster_queue;
  std::set<std::string> flavors;  // These are the flavors_text() of its assignments.
  std::string usage;              // This joins the resourceUsage of its assignments.
  std::string ready;
  std::int64_t finished_pods = 0;  // `ready` does not count these among the gang's pods.
  std::optional<core::AdmittedTerms> terms;
  core::GangProgress progress;
  std::vector<std::string> suspect_nodes;
  std::set<std::string> awaited;  // These are the keys of the gangs that its promise waits for.
  /// This is set if the gang loses pods to a preemptor.
  std::optional<core::PreemptionReason> preempted_for;
  std::string preemptor;  // This is its preemptor_id().
  bool started = false, in_repair = false, is_successor = false;
  std::int64_t term = 0, max_exec_time = 0, admitted_limit = 0;
  ProvisioningAttempt provisioning;
  std::uint64_t seen = 0;  // Mirror::tick() when this version was read
};

GangRecord record_of(reader::Value object);

/// Where the record of that workload belongs. Every replica finds the same name.
Name record_name(const std::string& namespace_name, const core::Origin& origin);
inline Name record_name(const core::Workload& workload) {
  return record_name(workload.namespace_name, workload.origin);
}

/// Identifies the gang of that Workload::key() in a victim's Gang. Its name is not shown to the
/// users of other namespaces.
std::string preemptor_id(const std::string& key);

struct GangStatus {
  RecordPhase phase = RecordPhase::kNone;
  std::string reason = {}, message = {};              // The reason can also be that of an eviction.
  std::shared_ptr<const std::string> admission = {};  // admission_text(), or null
  std::int64_t racks = 0, ready = 0;
  core::GangProgress progress = {};
  bool started = false;
  bool never_fits = false;   // The message says so.
  std::string profile = {};  // This is Summary::profile.

  static GangStatus of(RecordPhase phase, core::Reason reason, std::string message) {
    return {phase, std::string(core::reason_name(reason)), std::move(message)};
  }
  /// `clause` begins with its punctuation.
  void add_to_message(const std::string& clause) {
    if (!clause.empty() && message.ends_with('.')) message.pop_back();
    message += clause;
  }
};

/// Leaves the admission out, which can be large.
std::string status_text(const core::WorkloadState& gang, const GangStatus& status,
                        std::int64_t term, std::int64_t protected_gpus = 0,
                        const ProvisioningAttempt& provisioning = {});
/// Adds the admission to a status_text(). The keys stay sorted, as the API server returns them.
std::string with_admission(const GangStatus& status, const std::string& text);

/// Creates the record, or updates `old` if that is not null.
Request write_record(const core::Workload& workload, const std::vector<core::Origin>& owners,
                     const GangRecord* old, bool active, const std::string& status);
Request delete_record(const Name& name, const GangRecord& record);

/// Sets the facts that only the record knows.
core::GangFacts with_recorded_facts(core::GangFacts facts, const GangRecord& record);
/// The order by which a new leader takes over the record. If the admission in it cannot be read,
/// the order has none.
core::GangOrder adoption_of(const GangRecord& record, const core::WorkloadState& gang);

/// The admission of a Gang as a Workload of Kueue, which the loader can read. Empty: it has none.
std::string as_workload(reader::Value gang);

/// Returns a Workload without an owner that holds the record's nodes and quota, or nothing if the
/// record has no admission. It stands in for a job that cannot be listed.
std::optional<live::Manifest> stand_in_for(const Name& name, const GangRecord& record);

}  // namespace tessera::kubernetes
