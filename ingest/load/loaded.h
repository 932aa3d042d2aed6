// SPDX-License-Identifier: Apache-2.0
// Loaded: the result of reading all texts: the records, which workloads to place, the trace, and
// what was wrong.
//
// Made by Loader::finish() (load.h); plain values.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "ingest/groups/keep.h"
#include "model/inventory.h"
#include "topology/text/result.h"

namespace tessera::ingest {

struct KindCount {
  std::string kind;  // "apps/v1 ReplicaSet"
  std::int64_t count = 0;
};

inline constexpr std::int64_t kRunsForEver = INT64_MAX;

/// One gang of a trace.
struct TraceEntry {
  std::shared_ptr<const core::Workload> workload;  // its `created` is the arrival
  std::int64_t arrival = 0;                        // nanoseconds, like the next two
  std::int64_t start = 0;                          // from its admission until its pods are ready
  std::int64_t run = kRunsForEver;                 // from then until it ends
  Where where;                                     // the line of the trace
  std::optional<std::int64_t> observed = {};       // of a history: when it did start
  std::int64_t checkpoint = 0;  // run time between two checkpoints; 0: it has none
  bool recovers_from_memory = false;
  core::Resubmission resubmit = {};
};

/// A node that is not ready for a time. Nanoseconds.
struct NodeFailure {
  topology::Symbol node;
  std::int64_t at = 0, down = kRunsForEver;
  Where where = {};
  bool drained = false;  // The node is cordoned before its pods end.
  /// A failure that was drawn for one sample has the position of the sample's first gang.
  std::optional<std::size_t> first_gang = {};
};

struct Loaded {
  core::Inventory inventory;
  std::vector<std::size_t> to_place;         // workloads of -f that do not run or hold a place yet:
                                             // positions in inventory.workloads
  std::vector<std::size_t> waiting_state;    // the waiting workloads of -C
  std::vector<std::size_t> settled_request;  // the other workloads of -f: they hold a place, run or
                                             // are finished
  std::vector<TraceEntry> trace;             // by arrival
  /// By their numbers, these windows of the trace begin with earlier gangs that never end.
  std::map<std::size_t, std::vector<TraceEntry>> extended_windows;
  std::vector<NodeFailure> failures;  // of the trace, by time
  bool of_history = false;            // the trace is what a cluster did
  std::string history_fault;          // why it cannot be compared with a simulation
  std::vector<Error> errors;          // exit 3
  /// An error has left out something that may hold nodes or quota, or that decides who gets them.
  bool lacks_state = false;
  std::vector<Error> warnings;
  std::vector<Error> name_faults;  // names that the API server would refuse
  std::vector<std::string> notes;  // "no queues in the input"
  std::vector<KindCount> skipped;  // unknown kinds, by name
  /// By workload key, if Loader::keep_fields() asked for it (ingest/annotations/kept_fields.h).
  std::map<std::string, std::string> kept_fields;
  std::shared_ptr<const Grouping> grouping;  // if Loader::keep() asked for it
  bool has_pods = false;                     // in any phase
  std::int64_t objects = 0;
  std::uint64_t bytes = 0;
};

}  // namespace tessera::ingest
