// SPDX-License-Identifier: Apache-2.0
// BaseGangs: which waiting gangs are kept out of their queues because their base gang waits too
// (Workload::base_gang).
//
// One owner: Cycle, which tells it of every gang that has changed its phase. A base gang that holds
// something, has ended or is unknown keeps nobody out. Gangs that hold something are not affected.
#pragma once

#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "actors/gangs/gang_table.h"

namespace tessera::core {

class BaseGangs {
 public:
  /// Returns the other gangs for which keeps_out() has changed by this.
  std::vector<GangId> note(GangId id, const GangTable& gangs);
  bool keeps_out(const Workload& workload) const;

 private:
  /// The waiting gangs that name one base gang.
  struct Family {
    std::set<GangId> bases, others;  // gangs of a trace may share a name
  };

  std::map<std::string, Family> families_;  // by namespace and base gang
  std::unordered_map<GangId, std::string> family_of_;
};

}  // namespace tessera::core
