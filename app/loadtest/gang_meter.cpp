// SPDX-License-Identifier: Apache-2.0
#include "app/loadtest/gang_meter.h"

#include <algorithm>

#include "app/simulate/figure_text.h"
#include "app/simulate/simulation.h"

namespace tessera::app {

std::int64_t GangMeter::Gang::end() const {
  if (asked.run == INT64_MAX) return INT64_MAX;
  return topology::saturating_add(topology::saturating_add(admitted_at, asked.start),
                                  asked.run - saved);
}

GangMeter::GangMeter(std::int64_t gpus, std::int64_t begin, std::int64_t end)
    : begin_(begin), end_(end) {
  figures_.gpus = gpus;
  figures_.period = period_of(end - begin);
}

SchedulingFigures::Period& GangMeter::period_at(std::int64_t time) {
  const auto number = static_cast<std::size_t>((time - begin_) / figures_.period);
  figures_.periods.resize(std::max(figures_.periods.size(), number + 1));
  return figures_.periods[number];
}

void GangMeter::advance(std::int64_t now) {
  gpu_seconds_ += static_cast<double>(held_) *
                  seconds(std::max<std::int64_t>(0, std::min(now, end_) - std::max(now_, begin_)));
  for (std::int64_t from = std::max(now_, begin_); from < now;) {
    const std::int64_t until =
        std::min(now, from + figures_.period - (from - begin_) % figures_.period);
    const double length = seconds(until - from);
    SchedulingFigures::Period& period = period_at(std::exchange(from, until));
    period.seconds += length;
    period.gpu_seconds += length * static_cast<double>(held_);
    period.waiting_seconds += length * static_cast<double>(waiting_);
    for (SchedulingFigures::RackTime* each : {&period.racks, &figures_.racks}) {
      each->gpu_seconds += length * static_cast<double>(held_in_racks_);
      each->by_ratio += length * held_by_ratio_;
    }
  }
  now_ = std::max(now_, now);
}

std::array<SchedulingFigures::Waits*, 3> GangMeter::waits_of(const Gang& gang) {
  return {&figures_.all,
          &figures_.by_size.at(static_cast<std::size_t>(core::size_class(gang.asked.gpus))),
          &figures_.by_priority[gang.asked.priority]};
}

void GangMeter::submit(std::int64_t number, TestGang gang, std::int64_t planned, std::int64_t now) {
  advance(now);
  gangs_.emplace(number, Gang{std::move(gang), planned});
  ++unseen_;
  ++waiting_;
}

void GangMeter::forget(std::int64_t number, std::int64_t now) {
  const auto found = gangs_.find(number);
  // If only the answer was lost, the server may have shown the gang already.
  if (found == gangs_.end() || found->second.state != Gang::State::kUnseen) return;
  advance(now);
  gangs_.erase(found);
  --unseen_;
  --waiting_;
}

void GangMeter::observe(std::int64_t number, const std::optional<Holding>& holding,
                        std::int64_t now) {
  using enum Gang::State;
  const auto found = gangs_.find(number);
  if (found == gangs_.end()) return;
  advance(now);
  Gang& gang = found->second;
  if (gang.state == kUnseen) {
    gang.state = kWaits;
    --unseen_;
  }
  const bool runs = holding && !holding->is_evicted;
  if (!runs && gang.state == kRuns) begin_grace(gang);
  if ((runs || !holding) && gang.state == kInGrace) stop(number, gang);
  if (runs && gang.state != kRuns) admit(number, gang);
  if (runs) hold(gang, *holding);
}

void GangMeter::admit(std::int64_t number, Gang& gang) {
  if (gang.state == Gang::State::kWaits && gang.planned >= begin_) {
    const double wait = seconds(now_ - gang.planned);
    for (SchedulingFigures::Waits* each : waits_of(gang)) {
      ++each->gangs;
      each->seconds.add(wait);
    }
    ++figures_.admitted;
    ++period_at(now_).first_admissions;
    period_at(now_).waits += wait;
  }
  if (now_ >= begin_) ++period_at(now_).admissions;
  if (now_ >= begin_ && now_ <= end_) ++admissions_;
  --waiting_;
  gang.state = Gang::State::kRuns;
  gang.admitted_at = now_;
  if (gang.end() != INT64_MAX) ends_.emplace(gang.end(), number);
}

/// A gang whose run ends within its grace period finishes.
void GangMeter::begin_grace(Gang& gang) {
  gang.state = Gang::State::kInGrace;
  if (now_ < begin_) return;
  ++figures_.evictions;
  ++period_at(now_).evictions;
}

void GangMeter::stop(std::int64_t number, Gang& gang) {
  ends_.erase({gang.end(), number});
  hold(gang, {});
  const std::int64_t ran = std::max<std::int64_t>(0, now_ - gang.admitted_at - gang.asked.start);
  if (gang.asked.checkpoint > 0)
    gang.saved = std::min(gang.asked.run, gang.saved + ran - ran % gang.asked.checkpoint);
  gang.state = Gang::State::kEvicted;
  ++waiting_;
}

void GangMeter::hold(Gang& gang, const Holding& holding) {
  count_held(gang, -1);
  gang.gpus = 0;
  for (std::size_t p = 0; p < std::min(holding.pods.size(), gang.asked.gpus_of_pod.size()); ++p)
    gang.gpus += holding.pods[p] * gang.asked.gpus_of_pod[p];
  const std::int64_t fewest = std::min(gang.asked.fewest_racks, holding.racks);
  gang.rack_ratio =
      fewest == 0 ? 0 : static_cast<double>(holding.racks) / static_cast<double>(fewest);
  count_held(gang, 1);
}

void GangMeter::count_held(const Gang& gang, std::int64_t sign) {
  held_ += sign * gang.gpus;
  if (gang.rack_ratio == 0) return;
  held_in_racks_ += sign * gang.gpus;
  held_by_ratio_ += static_cast<double>(sign * gang.gpus) * gang.rack_ratio;
}

std::vector<GangMeter::End> GangMeter::take_ended(std::int64_t now) {
  std::vector<End> ended;
  while (!ends_.empty() && ends_.begin()->first <= now) {
    const auto [time, number] = ends_.extract(ends_.begin()).value();
    advance(time);
    count_held(gangs_.extract(number).mapped(), -1);
    ended.push_back({time, number});
  }
  return ended;
}

void GangMeter::note_deletion(const End& end, std::int64_t now) {
  if (end.time >= begin_) figures_.ends.add(seconds(now - end.time));
}

std::vector<std::int64_t> GangMeter::remaining() const {
  std::vector<std::int64_t> numbers;
  numbers.reserve(gangs_.size());
  for (const auto& [number, gang] : gangs_) numbers.push_back(number);
  std::ranges::partition(numbers, [&](std::int64_t each) { return !gangs_.at(each).holds(); });
  return numbers;
}

SchedulingFigures GangMeter::finish(std::int64_t now) {
  advance(now);
  for (const auto& [number, gang] : gangs_) {
    if (gang.holds() || gang.planned < begin_) continue;
    for (SchedulingFigures::Waits* each : waits_of(gang)) {
      ++each->waiting;
      if (gang.state == Gang::State::kEvicted) continue;
      ++each->gangs;
      each->seconds.add(seconds(now_ - gang.planned));
    }
  }
  if (const double span = seconds(std::min(now_, end_) - begin_); span > 0) {
    figures_.admissions_per_second = static_cast<double>(admissions_) / span;
    figures_.gpu_use =
        gpu_seconds_ / span / static_cast<double>(std::max<std::int64_t>(1, figures_.gpus));
  }
  return std::move(figures_);
}

}  // namespace tessera::app
