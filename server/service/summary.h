// SPDX-License-Identifier: Apache-2.0
// Summary: one sentence with numbers that says why a gang waits.
#pragma once

#include <map>
#include <string>

namespace tessera::server {

struct Summary {
  std::string text;
  bool never_fits = false;
};
/// It has an entry for each gang that waits and was evaluated, by the key of the gang.
using Summaries = std::map<std::string, Summary>;

}  // namespace tessera::server
