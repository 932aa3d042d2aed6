// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/snapshot.h"

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

#include "actors/capacity/state_hash.h"
#include "model/codec/record_text.h"
#include "server/scheduler/row_bodies.h"

namespace tessera::server {
namespace {

constexpr std::string_view kIdKey = R"({"id":)", kGangKey = R"(","workload":)";

std::string effect_row_text(const LifeEvent& effect) {
  return std::string(kIdKey) + std::to_string(effect.id) + R"(,"what":")" +
         std::string(effect.name()) + std::string(kGangKey) + core::text_of_value(*effect.gang) +
         "}";
}

/// Equal states then give equal rows, and recovery fills its tables in order. Copies of the keys
/// lie side by side, so the sort finds them in the cache.
template <class T, class KeyOf>
void sort_by(std::vector<T>& list, KeyOf key_of) {
  std::vector<std::pair<std::string, T*>> keys;
  keys.reserve(list.size());
  for (T& each : list) keys.emplace_back(key_of(each), &each);
  std::sort(keys.begin(), keys.end());
  std::vector<T> sorted;
  sorted.reserve(list.size());
  for (const auto& [key, each] : keys) sorted.push_back(std::move(*each));
  list = std::move(sorted);
}

}  // namespace

std::uint64_t snapshot_hash(const Row& row) { return core::text_hash(row.body); }

std::string snapshot_end(std::uint64_t hash) {
  return R"({"hash":")" + std::to_string(hash) + "\"}";
}

Rows Snapshot::next(std::size_t bytes, bool packs) {
  if (given == 0) {
    sort_by(entries, [](const auto& each) { return each.object->key(); });
    sort_by(gangs, [](const auto& each) { return each->workload->key(); });
  }
  Rows rows;
  const std::size_t first_gang = 1 + entries.size(), first_effect = first_gang + gangs.size(),
                    use_row = first_effect + effects.size(),
                    budget_row = use_row + (use.entries.empty() ? 0 : 1),
                    handover_row = budget_row + (budgets.counts.empty() ? 0 : 1),
                    end = handover_row + (handovers.handovers.empty() ? 0 : 1);
  for (std::size_t size = 0; size < bytes && given <= end; ++given) {
    Row& row = rows.emplace_back(Row{head.seq, head.cycle, head.time, "", ""});
    if (given == 0) {
      row = head;
    } else if (given < first_gang) {
      row.kind = "object-applied";
      row.body = object_row_text({entries[given - 1].object}, &entries[given - 1],
                                 packs ? &row.packed : nullptr);
    } else if (given < first_effect) {
      row.kind = "decision";
      row.body = core::text_of_value(*gangs[given - first_gang]);
    } else if (given < use_row) {
      row.kind = "effect";
      row.body = effect_row_text(effects[given - first_effect]);
    } else if (given < budget_row) {
      row.kind = "usage";
      row.body = core::text_of_value(use);
    } else if (given < handover_row) {
      row.kind = "order";
      row.body = core::text_of_value(budgets);
    } else if (given < end) {
      row.kind = "handovers";
      row.body = core::text_of_value(handovers);
    } else {
      row.kind = kBoundary;
      row.body = snapshot_end(hash);
    }
    hash += snapshot_hash(row);
    size += row.body.size() + row.packed.size();
  }
  return rows;
}

Result<LifeEvent> read_effect_row(std::string_view body) {
  const std::size_t at = body.find(kGangKey);
  if (!body.starts_with(kIdKey) || at == std::string_view::npos)
    return fail(ErrorCode::kInternal, "it holds no effect");
  LifeEvent out;
  std::from_chars(body.data() + kIdKey.size(), body.data() + at, out.id);
  for (const LifeEvent::What what : {LifeEvent::What::kEvict, LifeEvent::What::kEnd}) {
    if (body.substr(0, at).ends_with(LifeEvent{0, what}.name())) out.what = what;
  }
  body.remove_prefix(at + kGangKey.size());
  Result<core::WorkloadState> gang = read_gang_row(body.substr(0, body.size() - 1));
  if (!gang) return fail(gang.error());
  out.gang = std::make_shared<core::WorkloadState>(*std::move(gang));
  return out;
}

}  // namespace tessera::server
