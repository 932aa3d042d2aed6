// SPDX-License-Identifier: Apache-2.0
// VictimSet: victims that are chosen in any order, and that the rules allow smallest first.
//
// A queue loses a gang only while it borrows, so its largest victim goes last, and only that one
// needs to be checked. Gangs that end anyway or have not started go first, so that no running gang
// is evicted for what they borrow. Adding a victim changes only the ledger, until the set ends.
#pragma once

#include <map>
#include <vector>

#include "actors/preemption/rules.h"

namespace tessera::core {

class VictimSet {
 public:
  /// Both outlive the set. `borrows` is the attempt of the rules.
  VictimSet(Rules& rules, Overlay& overlay, bool borrows)
      : rules_(rules), overlay_(overlay), borrows_(borrows) {}
  VictimSet(const VictimSet&) = delete;
  VictimSet& operator=(const VictimSet&) = delete;
  ~VictimSet() { cut_to(0); }

  /// In the order in which they were added.
  const Candidates& members() const { return members_; }
  /// Returns false, and changes nothing, if the rules do not allow the set with this candidate.
  bool add(Candidate& candidate);
  /// Keeps only the first members.
  void cut_to(std::size_t size);

  /// Asks the solver, and puts back the members that the preemptor can spare. Returns the others
  /// in the order in which they go, or none if they are not enough. The set stays as it is.
  Candidates needed_members();

 private:
  /// For each queue, the last of its victims after each addition.
  using LastOfQueues = std::map<QuotaNode, Candidates>;
  LastOfQueues& side_of(const Candidate& candidate);

  Rules& rules_;
  Overlay& overlay_;
  const bool borrows_;
  Candidates members_, lasts_;
  std::map<QuotaNode, LastOfQueues> sides_;  // By Ledger::sides().
};

}  // namespace tessera::core
