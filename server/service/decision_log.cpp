// SPDX-License-Identifier: Apache-2.0
#include "server/service/decision_log.h"

#include "topology/text/wording.h"

namespace tessera::server {
namespace {

std::string moves_text(const std::vector<core::Move>& moves) {
  std::int64_t others = 0;
  for (std::size_t i = 1; i < moves.size(); ++i) others += moves[i].pods;
  return counted(moves[0].pods, "pod moves", "pods move") + " from " + moves[0].from.str() +
         " to " + moves[0].to.str() +
         (others > 0 ? ", and " + counted(others, "other pod moves", "other pods move") : "");
}

std::string decision_text(const LifeEvent& event) {
  const core::WorkloadState& gang = *event.gang;
  const std::string pods = counted(gang.admission->pods(), "pod", "pods");
  if (event.what == LifeEvent::What::kEvict)
    return "is evicted with " + pods + ": " + core::eviction_name(*gang.eviction) +
           (event.preemptor.empty() ? "" : " by " + event.preemptor);
  if (event.grows && !gang.moves.empty()) return "gets a replacement: " + moves_text(gang.moves);
  if (event.grows)
    return "is resized to " + pods +
           (gang.shed && gang.preempted ? ": Preempted by " + gang.preempted->workload : "");
  if (event.adopted) return "is taken over with " + pods;
  const std::string& queue = gang.admission->cluster_queue;
  return "is admitted with " + pods + (queue.empty() ? "" : " in queue " + queue) + " after " +
         std::to_string(event.waited / 1'000'000'000) + "s";
}

}  // namespace

void DecisionLog::add(const LifeEvent& event, std::int64_t now) {
  if (event.what == LifeEvent::What::kEnd ||
      (event.what == LifeEvent::What::kAdmit && event.gang->theirs))
    return;
  advance(now);
  if (decisions_++ == 0) period_end_ = now + kPeriod;
  if (decisions_ <= kLinesPerPeriod)
    write_("workload " + event.gang->workload->key() + " " + decision_text(event));
}

void DecisionLog::advance(std::int64_t now) {
  if (now < period_end_) return;
  if (decisions_ > kLinesPerPeriod)
    write_(counted(decisions_ - kLinesPerPeriod, "more decision was", "more decisions were") +
           " not logged; the journal has all decisions");
  decisions_ = 0;
}

}  // namespace tessera::server
