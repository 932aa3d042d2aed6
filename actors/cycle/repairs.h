// SPDX-License-Identifier: Apache-2.0
// Repairs: the admitted gangs that lack nodes, and when each is tried again.
//
// One owner: Cycle. A failure stands until room is freed, or nodes or definitions change. A gang
// that has lost hosts is then tried at once, before waiting gangs can take the room. A second pass
// also waits for its back-off, because provisioned nodes arrive one by one.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "actors/gangs/gang_table.h"
#include "model/input.h"
#include "model/replacement.h"

namespace tessera::core {

class Repairs {
 public:
  /// `max_wait` is replacement.maxWait.
  explicit Repairs(std::int64_t max_wait) : max_wait_(max_wait) {}

  /// In place of what the gang asked for before. No hosts: a second pass. `since` is when it began
  /// to lack hosts, if that was before now. INT64_MAX turns the limit off.
  void ask(Replace asked, std::int64_t since = INT64_MIN);
  void forget(GangId gang) { open_.erase(gang); }
  bool empty() const { return open_.empty(); }
  /// Something has changed that may help.
  void wake();

  /// Those to try now, in queue order.
  std::vector<Replace> take_due(const GangTable& gangs);
  /// Takes the result of a try. False: it is the same failure as before.
  bool note(const Replacement& result, std::int64_t now);
  /// Returns true if the gang has lacked hosts for as long as it may.
  bool is_overdue(GangId gang, std::int64_t now) const { return limit_of(open_.at(gang)) <= now; }
  /// INT64_MAX: none.
  std::int64_t next_deadline(std::int64_t now) const;

 private:
  struct Open {
    std::vector<Symbol> hosts;
    std::optional<RepairTerms> terms = {};  // Replace describes these.
    bool due = true, will_preempt = false;
    int failures = 0;
    std::vector<std::string> causes = {};  // These closed nodes to its last second pass.
    std::int64_t not_before = INT64_MIN, since = INT64_MIN, retry_at = INT64_MAX;
  };
  std::int64_t limit_of(const Open& open) const;

  std::int64_t max_wait_;
  std::map<GangId, Open> open_;
};

}  // namespace tessera::core
