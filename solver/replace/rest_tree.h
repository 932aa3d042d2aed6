// SPDX-License-Identifier: Apache-2.0
// rest_of_tree(): the open ranks of a gang tree as a gang tree of their own, whose minimum is all
// of them.
//
// The kept pods are its running pods, so they fix the domains of their groups. A gap in a slice
// becomes a group in the domain of that slice. Groups without any pod are left out. Pure.
#pragma once

#include <span>
#include <vector>

#include "solver/replace/ranks.h"
#include "solver/search/target.h"

namespace tessera::solver {

struct RestTree {
  Gang gang;
  /// By pod set: the one that it is a part of. The parts of one come in the order of their ranks.
  std::vector<std::uint32_t> origin;
};

/// `ranks` and `targets`: by pod set of `tree`.
RestTree rest_of_tree(const Gang& tree, std::span<const Ranks> ranks,
                      std::span<const PodSetTarget> targets);

}  // namespace tessera::solver
