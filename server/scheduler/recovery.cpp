// SPDX-License-Identifier: Apache-2.0
// How a Scheduler takes the rows of a journal or a snapshot.
#include <algorithm>
#include <deque>
#include <future>

#include "server/objects/gang_life.h"
#include "server/scheduler/row_bodies.h"
#include "server/scheduler/scheduler.h"

namespace tessera::server {
namespace {

std::unexpected<Error> fault_in(const Row& row, const Error& error) {
  return fail(ErrorCode::kInternal,
              "row " + std::to_string(row.seq) + " (" + row.kind + "): " + error.text());
}

live::Probe probe_of(const live::Change& change, live::FamilyReader& reader) {
  if (change.deleted || change.edit ||
      change.object->kind->part == live::ApiKind::Part::kDefinition)
    return {};
  return reader.probe(*change.object, false);
}

}  // namespace

/// The part of a row's work that needs no other row.
struct Scheduler::ReadRow {
  Result<ObjectRow> object;
  Result<core::WorkloadState> gang;
  std::optional<live::Probe> probe;
  std::uint64_t hash = 0;
};

/// `reader`: null: apply() reads the object.
Scheduler::ReadRow Scheduler::read_row(const Row& row, bool of_snapshot,
                                       live::FamilyReader* reader) {
  ReadRow out;
  if (of_snapshot) out.hash = snapshot_hash(row);
  if (holds_gang(row)) out.gang = read_gang_row(row.body);
  if (!holds_object(row) || !(out.object = read_object_row(row))) return out;
  const live::Change& change = out.object->change;
  if (!of_snapshot && reader != nullptr) out.probe = probe_of(change, *reader);
  return out;
}

Result<void> Scheduler::apply_boundary(const Row& row, bool of_snapshot) {
  commit_ = {};
  if (!of_snapshot) {
    drift_.end_turn(objects_);
    objects_.gangs().end_turn();
    return {};
  }
  if (row.body != snapshot_end(snapshot_hash_))
    return fail(ErrorCode::kInternal, "the snapshot has another hash than its rows");
  objects_.end_restore();
  return {};
}

void Scheduler::apply_advance(const Row& row) {
  const AdvanceRow read = AdvanceRow::of(row);
  ordered_.clear();
  if (objects_.derive(now_, seq_ - 1, !read.is_loading).hash != read.derived) drift_.begin();
  std::vector<std::string> released = read.released;
  std::erase_if(released, [&](const std::string& key) { return !objects_.gangs().find(key); });
  for (const std::string& key : released) live::release(objects_.gangs().edit(key), now_);
  objects_.read_again(released);
}

Result<void> Scheduler::apply(const Row& row, ReadRow read, bool of_snapshot) {
  seq_ = row.seq;
  turns_ = row.cycle;
  now_ = row.time;
  live::WorkloadStore& gangs = objects_.gangs();
  if (row.kind == kBoundary) return apply_boundary(row, of_snapshot);
  snapshot_hash_ += read.hash;
  if (row.kind == "settings") return configure(Setup::of_row(row.body));
  if (!settings_) return fail(ErrorCode::kInternal, "no settings come before it");
  if (row.kind == "usage")
    return read_use_row(row.body).transform([&](const core::UseRecord& each) { use_.apply(each); });
  if (row.kind == "handovers")
    return read_handovers_row(row.body).transform([&](const core::HandoverList& list) {
      for (const core::Handover& each : list.handovers) handovers_.put(each);
    });
  if (row.kind == "effect")
    return read_effect_row(row.body).transform([&](const LifeEvent& each) { open_effect(each); });
  if (holds_gang(row)) {
    if (!read.gang) return fail(read.gang.error());
    if (of_snapshot) {  // nothing has happened to it
      const live::GangPtr gang = gangs.restore(*std::move(read.gang));
      note_gang(gang, gang, seq_);
      return {};
    }
    const std::string key = read.gang->workload->key();
    drift_.note_gang(key, &*read.gang, gangs);
    gangs.put(*std::move(read.gang));
    const live::GangPtr &before = gangs.touched().at(key), after = gangs.find(key);
    const bool same = before && before->workload->uid == after->workload->uid;
    note_gang(same ? before : nullptr, after, seq_);
  } else if (row.kind == "end") {
    const std::string key = only_value(row);
    drift_.note_gang(key, nullptr, gangs);
    gangs.erase(key);
    note_gang(gangs.touched().at(key), nullptr, seq_);
  } else if (row.kind == "effect-acked") {
    close_effect(Acknowledgement::of(row).effect,
                 false);  // the next rows have what follows from it
  } else if (row.kind == "advance") {
    apply_advance(row);
  } else if (row.kind == "order") {
    return read_order_row(row.body, gangs).transform([&](const core::Order& each) {
      follow(each);
    });
  } else if (!holds_object(row) || !read.object) {
    return fail(ErrorCode::kInternal, "it holds no object");
  } else if (of_snapshot) {
    objects_.restore(std::move(read.object->entry));
  } else {
    const live::Change& change = read.object->change;
    drift_.note_object(change.object);
    objects_.take(change, read.probe ? *std::move(read.probe)
                                     : probe_of(change, objects_.cluster().reader()));
  }
  return {};
}

/// Other threads read the next rows while this one applies.
Result<void> Scheduler::recover(const Rows& rows, bool of_snapshot) {
  constexpr std::size_t kRowsAtOnce = 400, kThreads = 6;
  struct Part {
    std::uint64_t edition;  // of the reader of its objects
    std::future<std::vector<ReadRow>> rows;
  };
  const auto read_from = [&](std::size_t first, const std::shared_ptr<live::FamilyReader>& reader) {
    std::vector<ReadRow> read;
    read.reserve(kRowsAtOnce);
    for (std::size_t i = first; i < std::min(rows.size(), first + kRowsAtOnce); ++i)
      read.push_back(read_row(rows[i], of_snapshot, reader.get()));
    return read;
  };
  live::ClusterObjects& cluster = objects_.cluster();
  std::deque<Part> parts;
  for (std::size_t applied = 0, begun = 0; applied < rows.size(); parts.pop_front()) {
    for (; begun < rows.size() && parts.size() <= kThreads; begun += kRowsAtOnce) {
      parts.push_back(
          {cluster.reader().edition(),
           std::async(begun == 0 ? std::launch::deferred : std::launch::async, read_from, begun,
                      of_snapshot ? nullptr : cluster.reader().twin())});
    }
    for (ReadRow& each : parts.front().rows.get()) {
      if (parts.front().edition != cluster.reader().edition() && each.probe && !each.probe->node)
        each.probe.reset();
      const Row& row = rows[applied++];
      if (const Result<void> done = apply(row, std::move(each), of_snapshot); !done)
        return fault_in(row, done.error());
    }
  }
  return {};
}

Result<Commit> Scheduler::repeat(const Row& row, const Setup& other) {
  Result<void> done;
  if (row.kind == "settings") {
    Setup setup = Setup::of_row(row.body);
    if (!other.configuration.empty()) setup.configuration = other.configuration;
    if (!other.profile.empty()) {
      setup.profile = other.profile;
      setup.drop_partial_rules();
    }
    if (setup.writer.starts_with("0.1.")) setup.effects = false;  // its evictions did not wait
    done = configure(std::move(setup));
    if (!done) return fail(done.error());
  } else if (holds_object(row) || row.kind == "order") {
    done = apply(row, read_row(row, false, nullptr), false);
  } else if (row.kind == "advance") {
    seq_ = row.seq - 1;
    turns_ = row.cycle - 1;
    now_ = row.time;
    is_loading_ = AdvanceRow::of(row).is_loading;
    turn();
    effects_.clear();
  } else if (row.kind == "effect-acked") {
    follow(Acknowledgement::of(row));
  }
  if (!done) return fault_in(row, done.error());
  return std::exchange(commit_, {});
}

}  // namespace tessera::server
