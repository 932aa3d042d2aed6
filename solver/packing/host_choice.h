// SPDX-License-Identifier: Apache-2.0
// choose_hosts(): which hosts of its scope the pods of a leaf take, beside the pods that are
// placed.
//
// Called by TreeState. First come the domains where the leaf's group runs, then those where the
// gang runs, finest level first. The other pods go to few domains: level by level to the tightest
// one that takes them all, else to the roomiest. Inside a rack the fullest hosts come first. Hosts
// that lack labels come last. Costs the domains that it looks into, not the hosts of the scope.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "solver/choice/steps.h"
#include "solver/packing/chosen_domains.h"
#include "solver/packing/private_room.h"

namespace tessera::solver {

/// What earlier choices did in a domain, so that later ones need not look into it again.
struct Filled {
  std::int64_t pods = 0;              // how many fewer fit than at the start
  std::optional<std::uint32_t> last;  // the domain inside it that got pods last
};
/// By class and domain. Void once pods are taken back.
using FilledDomains = std::map<std::pair<std::uint32_t, Scope>, Filled>;

/// What a choice of hosts reads and changes.
struct HostGround {
  const TreeProblem& problem;
  const ChosenDomains& domains;
  DomainCounts& counts;
  PrivateRoom& room;
  FilledDomains& filled;
};

/// Takes room for up to `most` pods, and says where.
std::vector<HostPods> choose_hosts(const HostGround& ground, std::uint32_t leaf, std::int64_t most,
                                   Steps& steps);

}  // namespace tessera::solver
