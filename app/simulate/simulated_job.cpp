// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/simulated_job.h"

#include <algorithm>

namespace tessera::core {

void SimulatedJob::run(std::int64_t now) {
  enter(State::kRunning, now);
  lost_ = 0;
}

void SimulatedJob::stall(std::int64_t now, bool keeps_a_pod) {
  enter(State::kStalled, now);
  if (!arrival_->recovers_from_memory || !keeps_a_pod) fall_back(GpuAccount::kLostToFailures);
}

std::int64_t SimulatedJob::stop(std::int64_t end, GpuAccount::Part cause) {
  if (is_stalled() && cause != GpuAccount::kUseful) cause = GpuAccount::kLostToFailures;
  enter(State::kQueued, end);
  fall_back(cause);
  sizes_ = decltype(sizes_)();
  return lost_;
}

void SimulatedJob::resubmit(std::int64_t now) {
  since_ = now;
  saved_ = 0;
  start_part_ = GpuAccount::kStarting;
}

std::int64_t SimulatedJob::gpus() const {
  std::int64_t sum = 0;
  for (const auto& [time, gpus] : sizes_) sum = topology::saturating_add(sum, gpus);
  return sum;
}

std::int64_t SimulatedJob::end_at() const {
  return run_ == INT64_MAX ? INT64_MAX
                           : topology::saturating_add(ready_at(), run_ - saved_ - unsaved());
}

void SimulatedJob::enter(State state, std::int64_t now) {
  if (state_ == State::kRunning) {
    const std::int64_t ready = std::min(now, ready_at());
    if (ready > since_) book(start_part_, starts_.emplace_back(since_, ready));
    start_left_ -= ready - since_;
    work_.emplace_back(ready, now);
  } else {
    waited_ += now - since_;
  }
  if (is_stalled()) {
    book(GpuAccount::kStalled, {since_, now});
    lose({since_, now});
  }
  state_ = state;
  since_ = now;
}

void SimulatedJob::fall_back(GpuAccount::Part cause) {
  const std::int64_t interval = cause == GpuAccount::kUseful ? 1 : arrival_->checkpoint;
  std::int64_t kept = interval > 0 ? unsaved() / interval * interval : 0;
  saved_ += kept;
  for (const Period& start : std::exchange(starts_, {})) {
    if (kept == 0 && cause != GpuAccount::kUseful) lose(start);
  }
  for (const auto& [begin, end] : std::exchange(work_, {})) {
    const std::int64_t middle = begin + std::min(kept, end - begin);
    kept -= middle - begin;
    book(GpuAccount::kUseful, {begin, middle});
    if (const std::int64_t counted = std::min(middle, result_->account.until);
        permanent_ != nullptr && counted > begin)
      permanent_->work.emplace_back(begin, counted);
    book(cause, {middle, end});
    lose({middle, end});
  }
  start_left_ = arrival_->start.value_or(0);
  start_part_ = cause;
}

std::int64_t SimulatedJob::unsaved() const {
  std::int64_t sum = 0;
  for (const auto& [begin, end] : work_) sum += end - begin;
  return sum;
}

void SimulatedJob::book(GpuAccount::Part part, Period period) {
  for (const auto& [time, gpus] : sizes_)
    result_->account.book(part, std::max(time, period.first), period.second, gpus);
}

void SimulatedJob::lose(Period period) {
  lost_ += period.second - period.first;
  for (const auto& [time, gpus] : sizes_) {
    const std::int64_t length = period.second - std::clamp(time, period.first, period.second);
    result_->lost_gpu_seconds += static_cast<double>(length) / 1e9 * static_cast<double>(gpus);
  }
}

}  // namespace tessera::core
