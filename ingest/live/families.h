// SPDX-License-Identifier: Apache-2.0
// Families: who depends on whom among jobs, pods, pod groups and Workloads.
//
// An object offers names (its own) and wants names (its owners', its group's). Two objects are tied
// if one offers what the other offers or wants. A family is all that is tied together; linking a
// family alone gives what linking everything gives. A family may be too large, never too small.
// One owner: LiveObjects.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <unordered_map>
#include <vector>

#include "ingest/fields/object_header.h"

namespace tessera::live {

/// Hashes of names within a namespace. The lowest bit: the name is offered.
using Ties = std::vector<std::uint64_t>;
Ties ties_of(const ingest::ObjectHeader& header);

class Families {
 public:
  struct Member {
    Ties ties;
    bool is_pod = false;
  };

  /// The member stays where it is while it has ties.
  void set_ties(Member& member, Ties ties);
  /// The family of `start`, in no order. Without `pods`: no pod but `start`.
  std::vector<Member*> family(Member& start, bool pods) const;

 private:
  using Holders = std::set<Member*>;
  /// By tie: those that are no pods, and the pods.
  std::array<std::unordered_map<std::uint64_t, Holders>, 2> holders_;
};

}  // namespace tessera::live
