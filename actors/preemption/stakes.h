// SPDX-License-Identifier: Apache-2.0
// Stakes: the candidates that have pods in each domain of one level. A value.
#pragma once

#include <span>
#include <vector>

#include "actors/preemption/overlay.h"

namespace tessera::core {

class Stakes {
 public:
  struct Stake {
    std::size_t member = 0;  // This is the candidate's position in the pool.
    /// From its first pods in the domain to its last. Pods of other domains can lie between them.
    std::span<const Held::Pods> pods;
  };

  /// The view and what the candidates hold outlive this.
  Stakes(const Candidates& pool, const solver::FlavorView& view, int level);

  /// They are in the order of the pool, and there is one for each candidate.
  std::span<const Stake> in(topology::DomainId domain) const {
    const std::size_t at = index(domain) - domains_.begin;
    return std::span(stakes_).subspan(begins_[at], begins_[at + 1] - begins_[at]);
  }

 private:
  topology::DomainRange domains_;
  std::vector<std::size_t> begins_;
  std::vector<Stake> stakes_;
};

}  // namespace tessera::core
