// SPDX-License-Identifier: Apache-2.0
// Orders: promising orders in which to take candidates off, for a search that cannot try all sets.
//
// It estimates by one resource, GPUs if the preemptor asks for any. For each domain that could hold
// one slice of the preemptor, or all of it, it lists the largest gangs there until enough is free.
// An order joins the cheapest such lists within one required domain.
#pragma once

#include <optional>
#include <vector>

#include "actors/preemption/overlay.h"

namespace tessera::core {

class Orders {
 public:
  /// No gang of the pool is off the books. Without `lacks_room`, domains do not matter.
  Orders(Overlay& overlay, const Candidates& pool, std::int64_t now, bool lacks_room);

  struct Order {
    std::int64_t gangs = 0;  // how many it is estimated to evict
    double lost = 0;
    Candidates first = {};  // those of the estimate
    Candidates near = {};   // all in its domain
  };
  /// The cheapest estimate first. Nothing: none is left.
  std::optional<Order> next();
  /// The whole pool: those that are being evicted, then the largest, then those that lose least.
  const Candidates& rest();

 private:
  /// What a candidate holds in one domain.
  struct Stake {
    topology::DomainId domain{};
    Candidate* candidate = nullptr;
    std::int64_t amount = 0;
    double lost = 0;

    bool operator<(const Stake& other) const;
  };
  /// The stakes [begin, end) of one domain, of which those before `enough` free one slice.
  struct Offer {
    std::optional<topology::DomainId> scope;
    std::int64_t gangs = 0;
    double lost = 0;
    std::size_t begin = 0, enough = 0, end = 0;
  };
  /// The offers [begin, end) of one required domain.
  struct Scope {
    std::int64_t gangs = 0;
    double lost = 0;
    std::size_t begin = 0, end = 0;
    // NOLINTNEXTLINE(modernize-use-nullptr): the 0 is in the comparison that the compiler writes
    friend auto operator<=>(const Scope&, const Scope&) = default;
  };

  void add_stakes(int level);
  void add_offers(std::optional<int> required, std::int64_t need);
  void add_scopes();
  std::int64_t free_in(topology::DomainId domain) const;

  Overlay& overlay_;
  const Candidates& pool_;
  const std::int64_t now_;
  Symbol resource_;
  std::size_t slices_ = 1;
  std::vector<Stake> stakes_;
  std::vector<Offer> offers_;
  std::vector<Scope> scopes_;  // the cheapest last
  Candidates rest_;
};

/// GPU seconds. 0 if a time is unknown, if it goes on running, or if it is being evicted anyway.
double lost_work(const Candidate& candidate, std::int64_t now);

}  // namespace tessera::core
