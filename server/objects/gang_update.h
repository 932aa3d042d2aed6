// SPDX-License-Identifier: Apache-2.0
// What a new reading of its objects does to one gang: the table "What a change does" of
// docs/internals/journal.md. Pure; called by ObjectStore.
#pragma once

#include <cstdint>
#include <memory>

#include "server/objects/family_reader.h"

namespace tessera::live {

/// What happened to the gang's own object in this turn.
struct Cause {
  bool changed = false;
  bool fact = false;           // its admission counts
  bool has_connector = false;  // it deals with suspended jobs
  bool resizes = false;        // as of Change
  bool has_pods = false;       // bound ones, before this turn
};

/// `read` has the name and the uid of the gang. `gang.workload` is null for a new gang. False:
/// nothing changed.
bool update_gang(core::WorkloadState& gang, Linked::Gang read, Cause cause, std::int64_t now);

/// `object`: a Workload that holds nothing but what clients changed.
std::shared_ptr<const core::GangEdits> edits_of(const Object& object, const core::Workload& of);

/// What an admission books, as a text. A host stands without the levels above it.
std::string holdings_text(const core::Admission& admission);

/// The broken hosts whose pods are to be replaced.
std::vector<std::string> lost_hosts(const core::WorkloadState& gang);

/// The gang as an engine takes it: with its admission, its back-off and its place in the queue.
core::Workload engine_workload(const core::WorkloadState& gang);
/// The same, without a copy where nothing differs.
std::shared_ptr<const core::Workload> engine_form(const core::WorkloadState& gang);

}  // namespace tessera::live
