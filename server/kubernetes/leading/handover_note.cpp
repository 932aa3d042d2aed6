// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/leading/handover_note.h"

#include <nlohmann/json.hpp>

#include "config/server_settings.h"
#include "model/codec/record_text.h"
#include "server/scheduler/row_bodies.h"
#include "server/service/log.h"

namespace tessera::kubernetes {

constexpr const char* kHandoversAnnotation = "tessera.dev/handovers";

core::HandoverList HandoverNote::read(const api::Json& annotations, std::int64_t now) {
  if (!annotations.contains(kHandoversAnnotation)) return {};
  const api::Json& text = annotations[kHandoversAnnotation];
  Result<core::HandoverList> list =
      server::read_handovers_row(text.is_string() ? text.get<std::string>() : "");
  if (!list) {
    server::write_log(server::LogLevel::kWarning, std::string("the annotation ") +
                                                      kHandoversAnnotation +
                                                      " of the Lease is damaged, and is ignored");
    return {};
  }
  for (core::Handover& each : list->handovers) each.ended = std::min(each.ended, now);
  return *std::move(list);
}

/// A handover stays for a while after it is taken, because this leader may fail before it writes
/// the successor's Gang. The next one learns from the Gangs whether it is taken.
void HandoverNote::set(const std::vector<core::Handover>& all, std::int64_t window,
                       std::int64_t now) {
  constexpr std::int64_t kTimeForGang = 120 * config::kNanosPerSecond;
  const std::lock_guard lock(mutex_);
  std::map<std::string, Noted> next;
  for (const core::Handover& each : all) {
    Noted& noted = next[each.run] = {each, each.ended + window};
    if (!std::exchange(noted.handover.is_taken, false)) continue;
    noted.until = std::min(noted.until, now + kTimeForGang);
    if (by_run_ && by_run_->contains(each.run) && by_run_->at(each.run).handover == noted.handover)
      noted.until = std::min(noted.until, by_run_->at(each.run).until);
  }
  by_run_ = std::move(next);
}

void HandoverNote::write(api::Json& annotations, std::int64_t now) const {
  const std::lock_guard lock(mutex_);
  if (!by_run_) return;
  core::HandoverList list;
  for (const auto& [run, noted] : *by_run_) {
    if (now <= noted.until) list.handovers.push_back(noted.handover);
  }
  annotations[kHandoversAnnotation] = core::text_of_value(list);
  if (list.handovers.empty()) annotations.erase(kHandoversAnnotation);
}

}  // namespace tessera::kubernetes
