// SPDX-License-Identifier: Apache-2.0
// Families: who depends on whom among jobs, pods, pod groups and Workloads.
//
// An object offers names (its own) and wants names (its owners', its group's). Two objects are tied
// if one offers what the other offers or wants. A family is all that is tied together; linking a
// family alone gives what linking everything gives. A family may be too large, never too small.
// One owner: ObjectStore.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "ingest/fields/object_header.h"
#include "server/objects/hash_map.h"

namespace tessera::live {

/// Hashes of names within a namespace. The lowest bit: the name is offered.
using Ties = std::vector<std::uint64_t>;
Ties ties_of(const ingest::ObjectHeader& header);

/// What an object wants that names this claim or claim template. No object offers it, so it joins
/// no family.
std::uint64_t claim_tie(std::string_view namespace_name, std::string_view name);

class Families {
  struct Link;

 public:
  /// It stays where it is while it has ties.
  class Member {
   public:
    Member() = default;
    Member(const Member&) = delete;
    Member& operator=(const Member&) = delete;

    Ties ties() const;
    bool is_pod = false;

   private:
    friend class Families;
    std::vector<Link> links_;  // by tie
    std::uint64_t walk_ = 0;   // the last one that found it
  };

  void set_ties(Member& member, Ties ties);
  /// Those who want this name, in no order.
  std::vector<Member*> wanting(std::uint64_t tie) const;

  /// Returns true if the member is its whole family, without a walk.
  static bool is_alone(const Member& member);
  /// The family of `start`, in no order. Without `pods`: no pod but `start`.
  std::vector<Member*> family(Member& start, bool pods);

 private:
  /// The first links of four lists: who wants it and who offers it, then the same for pods.
  using Name = std::array<Link*, 4>;
  /// One tie of one member, in a list of its name.
  struct Link {
    std::uint64_t tie = 0;
    Member* member = nullptr;
    Name* name = nullptr;
    Link** from = nullptr;  // what points here
    Link* next = nullptr;
    std::uint64_t walk = 0;  // the last one that began here
  };

  /// The key is the tie without its lowest bit.
  HashMap<std::uint64_t, std::unique_ptr<Name>> names_ = dense_map<decltype(names_)>();
  std::uint64_t walks_ = 0;
};

}  // namespace tessera::live
