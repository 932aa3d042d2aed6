// SPDX-License-Identifier: Apache-2.0
#include "app/loadtest/open_loop.h"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "app/loadtest/load_objects.h"
#include "app/simulate/figure_text.h"

namespace tessera::app {

namespace {

/// The gangs of a trace that arrive within this time share a request.
constexpr std::int64_t kBatchOfTrace = kNano / 200;

}  // namespace

std::int64_t LoadPlan::batch_end(std::int64_t first, std::int64_t now) const {
  if (times.empty()) return first + batch;
  return std::clamp<std::int64_t>(gangs_before(std::max(now, planned(first) + kBatchOfTrace)),
                                  first + 1, first + static_cast<std::int64_t>(kMostInBatch));
}

double LoadPlan::batch_seconds() const {
  return times.empty() ? static_cast<double>(batch - 1) / rate : seconds(kBatchOfTrace);
}

double LoadPlan::rate_at(std::int64_t time) const {
  if (!ramps() || time <= warmup) return rate;
  return rate + (final_rate - rate) * seconds(time - warmup) / seconds(duration);
}

std::int64_t LoadPlan::planned(std::int64_t gang) const {
  if (!times.empty()) return times[std::min(static_cast<std::size_t>(gang), times.size() - 1)];
  const double in_ramp = static_cast<double>(gang) - rate * seconds(warmup);
  if (!ramps() || in_ramp <= 0) return std::llround(static_cast<double>(gang) * kNano / rate);
  const double slope = (final_rate - rate) / seconds(duration);
  const double reached = std::sqrt(rate * rate + 2 * slope * in_ramp);
  return warmup + std::llround(in_ramp * kNano / std::midpoint(rate, reached));
}

std::int64_t LoadPlan::gangs_before(std::int64_t time) const {
  if (!times.empty()) return std::ranges::lower_bound(times, time) - times.begin();
  constexpr double kRoundingError = 1e-6;
  const double added = (rate_at(time) - rate) * seconds(time - warmup) / 2;
  return std::llround(std::ceil(seconds(time) * rate + added - kRoundingError));
}

double LoadFigures::gangs_per_second() const {
  return span > 0 ? static_cast<double>(submitted) / seconds(span) : 0;
}

OpenLoop::OpenLoop(const LoadPlan& plan)
    : plan_(plan),
      first_counted_(plan.gangs_before(plan.warmup)),
      end_(plan.gangs_before(plan.warmup + plan.duration)) {
  figures_.period = period_of(plan.duration);
  constexpr std::size_t kSteps = 10;
  if (plan.ramps()) figures_.steps.resize(kSteps);
}

LoadFigures::Step& OpenLoop::step_of(std::int64_t gang) {
  const std::int64_t steps = std::ssize(figures_.steps);
  const std::int64_t step = (plan_.planned(gang) - plan_.warmup) * steps / plan_.duration;
  return figures_.steps[static_cast<std::size_t>(std::clamp<std::int64_t>(step, 0, steps - 1))];
}

std::pair<std::int64_t, std::int64_t> OpenLoop::take_batch(std::int64_t now) {
  const std::lock_guard<std::mutex> lock(counting_);
  const std::int64_t first = std::exchange(next_, std::min(end_, plan_.batch_end(next_, now)));
  return {first, next_};
}

void OpenLoop::drive(const Connection& connection) {
  constexpr std::int64_t kDropAfter = 10 * kNano, kLate = kNano / 100;
  while (true) {
    const std::int64_t free = connection.now();
    const auto [first, end] = take_batch(free);
    if (first == end) return;
    const std::int64_t due = plan_.planned(end - 1);
    if (!connection.wait_until(due)) return;
    const std::int64_t sent = connection.now();
    const bool drops = sent - due > kDropAfter;
    const std::vector<int> codes = drops ? std::vector<int>() : connection.send(first, end - first);
    const std::int64_t answered = connection.now();
    const std::lock_guard<std::mutex> lock(counting_);
    for (std::int64_t gang = std::max(first, first_counted_); gang < end; ++gang) {
      figures_.span =
          std::max(figures_.span, std::max(answered, plan_.planned(gang + 1)) - plan_.warmup);
      figures_.sent_late += sent - std::max(due, free) > kLate ? 1 : 0;
      if (plan_.ramps()) ++step_of(gang).offered;
      if (drops) {
        ++figures_.dropped;
      } else {
        count(gang, codes[static_cast<std::size_t>(gang - first)], sent, answered);
      }
    }
  }
}

void OpenLoop::count(std::int64_t gang, int code, std::int64_t sent, std::int64_t answered) {
  if (code < 200 || code >= 300) {
    ++figures_.failed;
    ++figures_.failed_by_code[code];
    return;
  }
  const auto period_at = [&](std::int64_t time) -> LoadFigures::Period& {
    const auto number =
        static_cast<std::size_t>(std::max<std::int64_t>(0, time - plan_.warmup) / figures_.period);
    figures_.periods.resize(std::max(figures_.periods.size(), number + 1));
    return figures_.periods[number];
  };
  const double latency = seconds(answered - plan_.planned(gang));
  ++figures_.submitted;
  figures_.durable.add(latency);
  figures_.service.add(seconds(answered - sent));
  if (plan_.ramps()) {
    LoadFigures::Step& step = step_of(gang);
    ++step.submitted;
    step.durable.add(latency);
  }
  ++period_at(answered).answered;
  LoadFigures::Period& own = period_at(plan_.planned(gang));
  ++own.planned;
  own.sum += latency;
  own.most = std::max(own.most, latency);
}

}  // namespace tessera::app
