// SPDX-License-Identifier: Apache-2.0
#include "server/views/roster.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>

#include "config/duration.h"
#include "ingest/fields/timestamp.h"
#include "server/api/item_table.h"
#include "server/http/clocks.h"
#include "topology/text/wording.h"

namespace tessera::server {

Roster::Roster(ClusterState state, const Summaries& reasons, const QueuePositions& positions)
    : state_(std::move(state)) {
  rows_.reserve(state_.gangs.size());
  for (const live::GangPtr& gang : state_.gangs) {
    const core::Workload& workload = *gang->workload;
    Row& row = rows_.emplace_back(Row{gang.get(), workload.key(), api::state_of(*gang),
                                      api::reason_of(*gang), "", workload.total_pods(),
                                      workload.total_gpus()});
    if (const auto found = reasons.find(row.key); gang->waits() && found != reasons.end()) {
      if (found->second.never_fits) row.result = "Never";
      row.reason = core::reason_name(found->second.reason);
    }
    if (const auto found = positions.find(row.key); gang->waits() && found != positions.end())
      row.turn = found->second;
    row.words = workload.namespace_name;
    for (const std::string& each :
         {workload.origin.display(), workload.queue, gang->cluster_queue, row.result, row.reason})
      row.words.append(1, '/').append(each);
    row.words = lower_case(row.words);
  }
}

Roster::Less Roster::order_by(const std::string& field) {
  const auto by = [](auto key) -> Less {
    return [key](const Row& a, const Row& b) { return key(a) < key(b); };
  };
  if (field.empty() || field == "position") {
    return by([](const Row& row) {
      const core::WorkloadState& gang = *row.gang;
      return std::tuple(!gang.waits(), gang.finished(), row.turn.position == 0, row.turn.position,
                        gang.starts_at == INT64_MIN, -gang.workload->priority,
                        gang.workload->created);
    });
  }
  if (field == "name") return by([](const Row& row) { return std::tie(row.key); });
  if (field == "queue")
    return by([](const Row& row) {
      return std::tie(row.gang->cluster_queue, row.gang->workload->queue);
    });
  if (field == "result") return by([](const Row& row) { return std::tie(row.result); });
  if (field == "reason") return by([](const Row& row) { return std::tie(row.reason); });
  if (field == "pods") return by([](const Row& row) { return row.pods; });
  if (field == "gpus") return by([](const Row& row) { return row.gpus; });
  if (field == "priority") return by([](const Row& row) { return row.gang->workload->priority; });
  if (field == "waited") {
    return by([now = now_seconds()](const Row& row) -> std::int64_t {
      const core::WorkloadState& gang = *row.gang;
      if (gang.finished() || gang.workload->created == INT64_MIN) return -1;
      return (gang.waits() ? now : gang.since / config::kNanosPerSecond) -
             gang.workload->created / config::kNanosPerSecond;
    });
  }
  if (field == "created") return by([](const Row& row) { return row.gang->workload->created; });
  return {};
}

nlohmann::ordered_json Roster::item_of(const Row& row) {
  const core::WorkloadState& gang = *row.gang;
  const core::Workload& workload = *gang.workload;
  nlohmann::ordered_json out{{"workload", row.key},
                             {"namespace", workload.namespace_name},
                             {"origin", workload.origin.display()},
                             {"queue", workload.queue},
                             {"clusterQueue", gang.cluster_queue},
                             {"result", row.result},
                             {"reason", row.reason},
                             {"pods", row.pods},
                             {"placedPods", gang.admission ? gang.admission->pods() : 0},
                             {"gpus", row.gpus},
                             {"priority", workload.priority}};
  if (row.turn.position > 0)
    out.update({{"position", row.turn.position}, {"queueLength", row.turn.queue_length}});
  if (workload.created != INT64_MIN) out["created"] = ingest::timestamp_text(workload.created);
  out["since"] = ingest::timestamp_text(gang.since);
  if (gang.starts_at != INT64_MIN)
    out.update({{"startsAt", ingest::timestamp_text(gang.starts_at)},
                {"startBasis", gang.start_is_guess ? "Guess" : "Limits"}});
  if (workload.limit > 0) out["limitSeconds"] = workload.limit / config::kNanosPerSecond;
  if (gang.preempted) out["evictedBy"] = gang.preempted->workload;
  if (!gang.message.empty()) out["message"] = gang.message;
  return out;
}

api::Answer<nlohmann::ordered_json> Roster::workloads(const RosterQuery& query) const {
  const Less less = order_by(query.sort);
  if (!less)
    return api::refuse(400,
                       "sort must be position, name, queue, result, reason, pods, gpus, priority, "
                       "created or waited");
  constexpr std::size_t kMostWords = 16;
  std::istringstream search(lower_case(query.search));
  const std::vector words(std::istream_iterator<std::string>(search), {});
  if (words.size() > kMostWords) return api::refuse(400, "search may have at most 16 words");
  std::vector<const Row*> found;
  std::map<std::string_view, std::int64_t> results;
  for (const Row& row : rows_) {
    if (!query.queue.empty() && row.gang->cluster_queue != query.queue) continue;
    ++results[row.result];
    if ((query.key.empty() || row.key == query.key) &&
        (query.result.empty() || row.result == query.result) &&
        std::all_of(words.begin(), words.end(), [&](const std::string& word) {
          return row.words.find(word) != std::string::npos ||
                 row.key.find(word) != std::string::npos;
        }))
      found.push_back(&row);
  }
  const std::size_t begin = std::min(query.offset, found.size());
  const std::size_t end = begin + std::min(query.limit, found.size() - begin);
  std::partial_sort(found.begin(), found.begin() + static_cast<std::ptrdiff_t>(end), found.end(),
                    [&](const Row* a, const Row* b) {
                      if (query.descending) std::swap(a, b);
                      return less(*a, *b) || (a < b && !less(*b, *a));
                    });
  nlohmann::ordered_json items = nlohmann::ordered_json::array();
  for (std::size_t i = begin; i < end; ++i) items.push_back(item_of(*found[i]));
  if (!query.key.empty() && end > begin) items[0]["hosts"] = api::places_of(*found[begin]->gang);
  return nlohmann::ordered_json{
      {"results", results}, {"matched", found.size()}, {"items", std::move(items)}};
}

}  // namespace tessera::server
