// SPDX-License-Identifier: Apache-2.0
// UnplacedPods: unbound pods that are not placed, counted by cause, so that one
// warning a cause names them.
//
// Filled by the linking step, pod by pod. Decides nothing about a pod.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "ingest/objects/read_context.h"
#include "topology/text/result.h"

namespace tessera::ingest {

class UnplacedPods {
 public:
  enum class Cause : std::uint8_t {
    kAbsentWorkload,  // its workload is not in the input
    kForeignGroup,    // its pod group is not in the input, or of a scheduler that is not known
    kAbsentPodGroup,  // its PodGroup of KAI is not in the input
    kOtherScheduler,  // it names a PodGroup, but another scheduler than KAI's
    kUnreadKind,      // its owner, of a kind without a rule, is not in the input
    kLeftOut,         // the rule of its kind left it out
  };
  static constexpr std::size_t kCauses = 6;

  /// `owned`: its owner is in the input. `has_group`: so is the PodGroup of KAI that it names.
  void add(const PodObject& pod, bool owned, bool has_group);
  /// A cause is an error if a pod of the request lacks its group or its owner.
  void report(ReadContext& context) const;

 private:
  /// `name`: what the warning names: an owner, a group, a pod.
  void add(Cause cause, std::string name, Role role);

  struct Counted {
    std::int64_t pods = 0;
    std::set<std::string> names;
    bool has_request = false;
  };
  std::array<Counted, kCauses> counted_;
};

}  // namespace tessera::ingest
