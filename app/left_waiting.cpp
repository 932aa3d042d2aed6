// SPDX-License-Identifier: Apache-2.0
#include "app/left_waiting.h"

#include <algorithm>

#include "ingest/load/find_workload.h"

namespace tessera::app {
namespace {

/// "2 can never fit: a, b", the first few by name.
void tell_names(const std::vector<std::string>& names, const std::string& what,
                Messages& messages) {
  constexpr std::size_t kNamesShown = 5;
  if (names.empty()) return;
  std::string text = std::to_string(names.size()) + " " + what + ": ";
  for (std::size_t i = 0; i < std::min(names.size(), kNamesShown); ++i) {
    text += (i == 0 ? "" : ", ") + names[i];
  }
  if (names.size() > kNamesShown) {
    text += " and " + std::to_string(names.size() - kNamesShown) + " more";
  }
  messages.note(text);
}

}  // namespace

void LeftWaiting::add(std::span<const ingest::TraceEntry> trace, const Trial& trial) {
  const core::SimulationResult& result = trial.report.result;
  for (const auto& workload : result.ring) ring.push_back(ingest::full_name(*workload));
  if (result.stopped) return;
  const std::vector<core::Outlook>& outlooks = trial.outlooks;
  for (std::size_t i = 0; i < outlooks.size(); ++i) {
    const std::string name = ingest::full_name(*trace[result.waiting[i]].workload);
    if (outlooks[i].outcome == core::Outcome::kInvalid) {
      invalid.push_back(name);
    } else if (outlooks[i].outcome == core::Outcome::kNever) {
      never.push_back(name + " (" + std::string(core::reason_name(outlooks[i].reason)) + ")");
    } else {
      waits.push_back(name);
    }
  }
}

void LeftWaiting::add(const LeftWaiting& other) {
  for (const auto list :
       {&LeftWaiting::invalid, &LeftWaiting::never, &LeftWaiting::waits, &LeftWaiting::ring})
    (this->*list).insert((this->*list).end(), (other.*list).begin(), (other.*list).end());
}

void LeftWaiting::tell(const std::string& where, Messages& messages, ExitCode& exit) const {
  tell_names(invalid, "invalid" + where + " (validate says why)", messages);
  tell_names(never, "can never fit" + where, messages);
  tell_names(waits, "still waiting at the end" + where, messages);
  tell_names(ring, "form a ring of evictions" + where + ", so the simulation stops", messages);
  if (!invalid.empty()) exit.add(Exit::kInvalid);
  if (!never.empty()) exit.add(Exit::kNever);
  if (!waits.empty() || !ring.empty()) exit.add(Exit::kWaits);
}

}  // namespace tessera::app
