// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/scheduler.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "actors/capacity/state_hash.h"
#include "actors/records/text/record_text.h"
#include "actors/scheduler/object_row.h"
#include "config/load_settings.h"

namespace tessera::actors {
namespace {

std::string named_text(std::string_view key, std::string_view value) {
  return "{" + live::json_string(key) + ":" + live::json_string(value) + "}";
}

/// Undoes named_text().
std::string text_in(const Row& row) {
  std::string text;
  (void)live::for_each_value(row.body,
                             [&](const reader::Object& each) { text = each.root.first().text(); });
  return text;
}

}  // namespace

void Scheduler::add_row(std::string_view kind, std::string body) {
  rows_.push_back({++seq_, turns_ + 1, now_, std::string(kind), std::move(body)});
}

Result<void> Scheduler::configure(const std::string& configuration) {
  if (settings_ && configuration == configuration_) return {};
  config::LoadedSettings loaded = config::parse_settings(configuration, "configuration");
  if (!loaded.errors.empty()) return fail(loaded.errors[0]);
  configuration_ = configuration;
  settings_ = std::make_shared<config::Settings>(std::move(loaded.settings));
  objects_.cluster().configure(settings_);
  return {};
}

Result<void> Scheduler::start(const std::string& configuration, std::int64_t now) {
  return configure(configuration).map([&] {
    now_ = std::max(now_, now);
    add_row("settings", named_text("configuration", configuration));
    feed_ = nullptr;
    turn();
  });
}

api::Answer<api::Written> Scheduler::write(api::Write request, std::int64_t now,
                                           const api::WriteBounds& bounds) {
  now_ = std::max(now_, now);
  const bool dry_run = request.dry_run;
  api::Answer<api::Checked> checked =
      api::check_write(objects_, std::move(request), bounds, now_, seq_ + 1);
  if (!checked) return tl::unexpected(checked.error());
  if (dry_run) return checked->written;
  for (const live::Change& change : checked->changes) {
    add_row(change.object->kind->is_pod() ? "pod-event"
            : change.deleted              ? "object-deleted"
                                          : "object-applied",
            object_row_text({change}));
    objects_.take(change, std::exchange(checked->probe, {}));
  }
  return checked->written;
}

Rows Scheduler::settle(std::int64_t now) {
  now_ = std::max(now_, now);
  if (now_ >= feed_->next_deadline()) turn();
  while (!objects_.settled()) turn();
  return std::exchange(rows_, {});
}

/// By the names in the admissions: an engine knows only the nodes of its flavors.
void Scheduler::evict_from(const std::unordered_set<topology::Symbol>& hosts) {
  if (hosts.empty()) return;
  for (const auto& [key, gang] : objects_.gangs().all()) {
    if (!gang->admission || gang->evicting) continue;
    bool stranded = false;
    for (const core::PodSetAssignment& pod_set : gang->admission->pod_sets) {
      for (const auto domain : pod_set.domains)
        stranded = stranded || (pod_set.levels.back() == topology::hostname_label() &&
                                hosts.contains(domain.values.back()));
    }
    if (!stranded) continue;
    core::ServedGang& evicted = objects_.gangs().edit(key);
    evicted.evicting = true;
    evicted.eviction = core::EvictionReason::kNodeFailures;
  }
}

void Scheduler::turn() {
  live::Derived derived = objects_.derive(now_, seq_);
  add_row("advance", named_text("derived", std::to_string(derived.hash)));
  if (derived.restarts) feed_ = nullptr;
  evict_from(derived.lost_hosts);
  if (feed_) {
    feed_->follow(std::move(derived.inputs), now_);
  } else {
    feed_ = std::make_unique<EngineFeed>(objects_, make_, *settings_, now_);
  }
  live::GangBook& gangs = objects_.gangs();
  for (const auto& [key, before] : gangs.touched()) {
    if (!gangs.find(key)) continue;  // its end follows from the objects
    core::ServedGang& gang = gangs.edit(key);
    gang.version = seq_ + 1;
    add_row(gang.evicting ? "eviction" : "decision", core::text_of_value(gang));
  }
  gangs.end_turn();
  add_row(kBoundary, "{}");
  ++turns_;
}

Result<void> Scheduler::apply(const Row& row, bool of_snapshot) {
  seq_ = row.seq;
  turns_ = row.cycle;
  now_ = row.time;
  if (row.kind == "settings") return configure(text_in(row));
  if (row.kind == "decision" || row.kind == "eviction") {
    Result<core::ServedGang> gang = core::read_value<core::ServedGang>(row.body);
    if (!gang || !gang->workload) return fail(ErrorCode::kInternal, "it holds no gang");
    objects_.gangs().put(*std::move(gang));
  } else if (row.kind == "advance") {
    if (std::to_string(objects_.derive(now_, seq_ - 1).hash) != text_in(row))
      return fail(ErrorCode::kInternal,
                  "the objects give other inputs than when the row was written");
  } else if (row.kind == kBoundary) {
    of_snapshot ? objects_.end_restore() : objects_.gangs().end_turn();
  } else {
    const Result<ObjectRow> read = read_object_row(row.body);
    if (!read) return fail(read.error());
    const live::Change& change = read->change;
    const bool reads = of_snapshot ? change.object->kind->part == live::ApiKind::Part::kNode
                                   : !change.deleted && !change.edit;
    const live::Probe probe =
        reads ? objects_.cluster().reader().probe(*change.object, false) : live::Probe();
    of_snapshot ? objects_.restore(read->entry, probe.node) : objects_.take(change, probe);
  }
  return {};
}

Result<void> Scheduler::recover(const Rows& snapshot, const Rows& tail) {
  for (const bool of_snapshot : {true, false}) {
    for (const Row& row : of_snapshot ? snapshot : tail) {
      if (const Result<void> done = apply(row, of_snapshot); !done)
        return fail(ErrorCode::kInternal, "row " + std::to_string(row.seq) + " (" + row.kind +
                                              "): " + done.error().text());
    }
  }
  return {};
}

Rows Scheduler::snapshot() {
  Rows rows;
  const auto add = [&](std::string_view kind, std::string body) {
    rows.push_back({seq_, turns_, now_, std::string(kind), std::move(body)});
  };
  add("settings", named_text("configuration", configuration_));
  for (const auto& [key, entry] : objects_.entries())
    add("object-applied", object_row_text({{entry.object}, entry}));
  for (const auto& [key, gang] : objects_.gangs().all())
    add("decision", core::text_of_value(*gang));
  add(kBoundary, "{}");
  return rows;
}

std::uint64_t Scheduler::hash() {
  std::uint64_t sum = 0;
  for (const auto& [key, entry] : objects_.entries())
    sum += core::text_hash(key + entry.object->uid + std::to_string(entry.object->body_hash()));
  for (const auto& [key, gang] : objects_.gangs().all()) {
    if (gang->admission) sum += core::text_hash(key + core::text_of_value(*gang->admission));
  }
  return sum;
}

}  // namespace tessera::actors
