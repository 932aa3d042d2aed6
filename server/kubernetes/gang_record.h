// SPDX-License-Identifier: Apache-2.0
// The Gang object: the record of a gang in the API server (docs/reference/kubernetes.md). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "model/gang_order.h"
#include "server/kubernetes/api_client.h"
#include "server/kubernetes/resource.h"
#include "server/objects/workload_store.h"

namespace tessera::kubernetes {

/// A Gang as it was read.
struct GangRecord {
  std::string uid, version;
  std::string metadata;  // JSON: what an update must keep
  std::string status;    // as status_text() would write it
  core::Origin owner;    // the first
  bool active = true, has_admission = false;
  std::string phase, reason, message;
  std::int64_t term = 0, racks = 0;
  std::uint64_t seen = 0;  // Mirror::tick() when this version was read
};

GangRecord record_of(reader::Value object);

/// Where the record of that workload belongs. Every replica finds the same name.
Name record_name(const core::Workload& workload);

struct GangStatus {
  std::string phase, reason = {}, message = {};
  std::string admission = {};  // admission_text(); empty: none
  std::int64_t racks = 0;
};

/// `nodes`: the names by rank, for each pod set. They are left out if etcd could not store them.
std::string admission_text(const core::Admission& admission, std::int64_t since,
                           const std::vector<std::vector<std::string>>& nodes);
/// The domains of the level above the host that it uses; 0 if the admission does not say.
std::int64_t racks_of(const core::Admission& admission);
std::string status_text(const core::WorkloadState& gang, const GangStatus& status,
                        std::int64_t term);

/// Creates the record, or updates `old` if that is not null.
Request write_record(const core::Workload& workload, const std::vector<core::Origin>& owners,
                     const GangRecord* old, bool active, const std::string& status);
Request delete_record(const Name& name, const GangRecord& record);

/// The order by which a new leader takes over the record. If the admission in it cannot be read,
/// the order has none.
core::GangOrder adoption_of(const GangRecord& record, const core::WorkloadState& gang);

/// The admission of a Gang as a Workload of Kueue, which the loader can read. Empty: it has none.
std::string as_workload(reader::Value gang);

/// Returns a Workload without an owner that holds the record's nodes and quota, or nothing if the
/// record has no admission. It stands in for a job that cannot be listed.
std::optional<live::Manifest> stand_in_for(const Name& name, const GangRecord& record);

}  // namespace tessera::kubernetes
