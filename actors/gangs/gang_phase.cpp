// SPDX-License-Identifier: Apache-2.0
#include "actors/gangs/gang_phase.h"

#include <array>

#include "model/broken_invariant.h"

namespace tessera::core {
namespace {

using Phase = GangPhase;

struct PhaseMove {
  Phase from, to;
};
constexpr std::array kMoves = {
    PhaseMove{Phase::kPending, Phase::kPlacing},   PhaseMove{Phase::kPending, Phase::kSuspended},
    PhaseMove{Phase::kPending, Phase::kEvicted},   PhaseMove{Phase::kPending, Phase::kFinished},
    PhaseMove{Phase::kSuspended, Phase::kPending}, PhaseMove{Phase::kSuspended, Phase::kFinished},
    PhaseMove{Phase::kPlacing, Phase::kAdmitted},  PhaseMove{Phase::kPlacing, Phase::kPending},
    PhaseMove{Phase::kAdmitted, Phase::kRunning},  PhaseMove{Phase::kAdmitted, Phase::kEvicting},
    PhaseMove{Phase::kAdmitted, Phase::kFinished}, PhaseMove{Phase::kRunning, Phase::kEvicting},
    PhaseMove{Phase::kRunning, Phase::kFinished},  PhaseMove{Phase::kRunning, Phase::kAdmitted},
    PhaseMove{Phase::kEvicting, Phase::kEvicted},  PhaseMove{Phase::kEvicting, Phase::kFinished},
    PhaseMove{Phase::kEvicted, Phase::kPending},   PhaseMove{Phase::kEvicted, Phase::kSuspended},
    PhaseMove{Phase::kEvicted, Phase::kFinished},
};

}  // namespace

std::string_view phase_name(GangPhase phase) {
  constexpr std::array<std::string_view, 8> kNames = {
      "Pending", "Suspended", "Placing", "Admitted", "Running", "Evicting", "Evicted", "Finished"};
  return kNames.at(static_cast<std::size_t>(phase));
}

bool may_follow(GangPhase from, GangPhase to) {
  for (const PhaseMove& move : kMoves) {
    if (move.from == from && move.to == to) return true;
  }
  return false;
}

bool holds(GangPhase phase) {
  return phase == GangPhase::kAdmitted || phase == GangPhase::kRunning ||
         phase == GangPhase::kEvicting;
}

void move_phase(GangPhase& phase, GangPhase to, const Workload& workload) {
  if (phase == to) return;
  if (!may_follow(phase, to)) {
    throw BrokenInvariant("gang " + workload.key() + " cannot go from " +
                          std::string(phase_name(phase)) + " to " + std::string(phase_name(to)));
  }
  phase = to;
}

}  // namespace tessera::core
