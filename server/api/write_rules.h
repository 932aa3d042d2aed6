// SPDX-License-Identifier: Apache-2.0
// What a request may not change or delete, since admitted gangs rest on it. Called by
// check_write().
#pragma once

#include <string>
#include <vector>

#include "server/api/api_error.h"
#include "server/api/item.h"
#include "server/objects/object_store.h"

namespace tessera::api {

Error field_error(const std::string& field, std::string message);

struct Fixed {
  std::vector<Error> causes;
  std::vector<std::string> gangs;  // the admitted ones that would differ
  bool resizes = false;            // others may follow a new number of pods
};
/// `probe`: of `after`.
Fixed changes_of_fixed(live::ObjectStore& objects, const live::Object& before,
                       const live::Object& after, const live::Probe& probe);

/// The key of an admitted gang that uses this queue, flavor or topology. Empty: none does.
std::string first_user(live::ObjectStore& objects, const Item& item);

/// What clients own in a Workload that the server made. 422 if its spec differs otherwise.
/// Metadata that cannot be kept gets a warning.
Answer<Json> edits_between(const core::WorkloadState& gang, const Json& before, const Json& after,
                           std::vector<std::string>& warnings);

}  // namespace tessera::api
