// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/commit.h"

#include "actors/planner/evaluation/sharing.h"

namespace tessera::server {

std::vector<std::string> fair_use_warnings(const Basis& basis) {
  const config::Profile* profile = basis.settings->find_profile(basis.setup.profile);
  if (profile == nullptr) return {};
  return core::sharing_warnings(*basis.definitions, basis.settings->fair_use, *profile);
}

}  // namespace tessera::server
