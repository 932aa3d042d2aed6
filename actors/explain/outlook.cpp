// SPDX-License-Identifier: Apache-2.0
#include "actors/explain/outlook.h"

#include <algorithm>

#include "actors/planner/evaluation/as_planned.h"

namespace tessera::core {

StartOutlook::StartOutlook(const PlanContext& context, const std::vector<Waiting>& waiting)
    : context_(context), backfill_(*context.backfill) {
  backfill_.begin(context_);
  if (!context.options->profile.reserves()) return;
  std::vector<Blocked> all;
  std::map<std::uint32_t, std::size_t> heads;  // of StrictFIFO queues
  const auto arrival = [](const Blocked& each) {
    return QueueOrder{each.item.order().since, each.item.workload.get()};
  };
  for (const Waiting& each : waiting) {
    std::optional<Blocked> gang = candidate(each);
    // The plan has chosen the holders of competing accounts.
    if (!gang || (each.competes && !each.is_holder)) continue;
    const bool strict =
        context.definitions->queues[gang->queue]->strategy == QueueStrategy::kStrictFifo;
    const std::size_t at =
        strict ? heads.try_emplace(gang->queue, all.size()).first->second : all.size();
    if (at == all.size()) {
      all.push_back(*std::move(gang));
    } else if (plans_before(arrival(*gang), arrival(all[at]))) {
      all[at] = *std::move(gang);
    }
  }
  std::stable_sort(all.begin(), all.end(), [](const Blocked& a, const Blocked& b) {
    return plans_before(a.item.order(), b.item.order());
  });
  for (const Blocked& each : all) backfill_.consider(each);
}

std::optional<Blocked> StartOutlook::candidate(const Waiting& gang) const {
  const Directory::Entry entry = context_.definitions->directory.enter(*gang.workload);
  const WorkloadStatus& status = gang.workload->status;
  if (!entry.stands || entry.reason != Reason::kNone || status.backs_off) return std::nullopt;
  return Blocked{context_.definitions->position(*entry.queue), item_of(gang)};
}

std::vector<ReservedHosts> StartOutlook::reserved() const {
  std::vector<ReservedHosts> all;
  for (const Reservation& each : backfill_.reservations())
    all.push_back({each.holder.item.workload, backfill_.time_of(*each.start), each.start->cells,
                   described(*each.start).is_guess});
  return all;
}

EstimatedStart StartOutlook::described(const ExpectedStart& start) const {
  EstimatedStart out{backfill_.time_of(start), context_.time(),
                     start.is_guess || start.needs_guess};
  out.pod_sets = start.pod_sets;
  for (const GangId gang : backfill_.timeline().in_the_way(start.end, start.cells)) {
    out.in_the_way.push_back(context_.worlds->live().at(gang).workload);
    out.is_guess = out.is_guess || out.in_the_way.back()->limit == 0;
  }
  return out;
}

void StartOutlook::explain(const Waiting& gang, Reason reason, Evidence& evidence) {
  const std::optional<Blocked> own = candidate(gang);
  if (!own) return;
  const std::vector<Reservation>& all = backfill_.reservations();
  const auto held = std::find_if(all.begin(), all.end(), [&](const Reservation& each) {
    return each.holder.item.workload.get() == gang.workload.get();
  });
  if (const auto start =
          held != all.end() ? held->start : backfill_.estimate(*own, reason == Reason::kReserved)) {
    evidence.start = described(*start);
    evidence.start->reserved = held != all.end();
  }
  if (reason == Reason::kReserved) explain_held_back(*own, evidence);
  if (evidence.start && evidence.start->is_guess) {
    if (const auto certain = backfill_.estimate_by_limits(*own, reason == Reason::kReserved)) {
      EstimatedStart by_limits = described(*certain);
      by_limits.is_guess = false;
      std::erase_if(by_limits.in_the_way, [](const auto& each) { return each->limit == 0; });
      evidence.start->by_limits = std::make_shared<EstimatedStart>(std::move(by_limits));
    }
  }
  if (context_.time() == 0) evidence.start.reset();  // the input has no time at all
}

void StartOutlook::explain_held_back(const Blocked& gang, Evidence& evidence) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  const PlanQueue& queue = *context_.definitions->queues[gang.queue];
  const AsPlanned planned(*gang.item.workload, queue, context_);
  const auto evaluate = [&] {
    return context_.planner->evaluate(*planned, queue, context_.worlds->current(), context_.rule());
  };
  const auto in_the_way = [&](std::int64_t end) -> std::optional<const Reservation*> {
    Attempt attempt = evaluate();
    if (!attempt.placed) return std::nullopt;
    return backfill_.keep_off({gang.item.order(), end}, attempt, evaluate);
  };
  const Reservation* first =
      in_the_way(backfill_.borrower(gang.item.order(), INT64_MAX).end).value_or(nullptr);
  if (first == nullptr) return;
  const std::int64_t until = backfill_.time_of(*first->start), now = context_.time();
  HeldBack& out = evidence.held_back.emplace(HeldBack{first->holder.item.workload, until});
  for (const Reservation& each : backfill_.reservations()) {
    const std::int64_t seconds = (backfill_.time_of(*each.start) - now) / kSecond;
    if (seconds > out.longest_limit && in_the_way(now + seconds * kSecond) == nullptr)
      out.longest_limit = seconds;
  }
  // At the latest, it gets the holder's hosts after the holder.
  const std::int64_t after = topology::saturating_add(until, out.holder->limit);
  if (out.holder->limit == 0 || (evidence.start && evidence.start->time <= after)) return;
  EstimatedStart& start = evidence.start.emplace(described(*first->start));
  start.time = after;
  start.pod_sets.clear();
  start.in_the_way.insert(start.in_the_way.begin(), out.holder);
}

}  // namespace tessera::core
