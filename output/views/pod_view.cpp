// SPDX-License-Identifier: Apache-2.0
#include "output/views/pod_view.h"

#include <algorithm>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>

#include "ingest/drafts/shapes.h"

namespace tessera::output {
namespace {

using ingest::ExpectedPod;

/// Calls `visit(pod, path of its leaf, rank in the gang)`.
template <class Visit>
void for_each_expected_pod(const ingest::GangDraft& gang, bool inject, const Visit& visit) {
  std::map<const ingest::GroupDraft*, std::vector<const ingest::ObjectHeader*>> given;
  for (const ingest::GangMember& each : gang.members) given[each.leaf].push_back(&each.pod->header);
  for (const auto& [leaf, of_leaf] : ingest::leaf_places(gang)) {
    const core::LeafPlace& place = of_leaf;
    const ingest::PodRole& role = gang.shape->roles[leaf->role];
    std::int64_t i = 0;
    const auto show = [&](ExpectedPod pod) {
      if (const std::optional<std::int64_t> segment = place.segment_of(i)) {
        const std::string index = std::to_string(*segment);
        pod.annotations[std::string(ingest::annotation::kSegmentIndex)] = index;
        for (ExpectedPod::Container& container : pod.containers) {
          if (inject) container.environment["KAI_SEGMENT_INDEX"] = index;
        }
      }
      visit(pod, place.path, place.first_rank + i);
    };
    for (; !role.spec && i < std::ssize(given[leaf]); ++i) {
      const ingest::ObjectHeader& pod = *given[leaf][static_cast<std::size_t>(i)];
      show({&role, i, pod.name, pod.labels, {}, {}});
    }
    for (; i < leaf->count && !role.given; ++i)
      show(ingest::expected_pod(gang, role, leaf->first + i));
  }
}

std::string pairs_text(const ingest::TextMap& pairs) {
  std::string text;
  for (const auto& [key, value] : pairs) text += (text.empty() ? "" : ",") + key + "=" + value;
  return text;
}

}  // namespace

void refuse_long_pod_lists(GroupReport& report) {
  std::map<const ingest::ObjectHeader*, std::int64_t> pods;
  for (const ShownGang& gang : report.gangs) {
    for (const ingest::PodRole& role : gang.draft.shape->roles)
      pods[gang.draft.subject] += role.pods.count;
  }
  std::vector<ShownGang> kept;
  for (const ShownGang& gang : report.gangs) {
    const ingest::ObjectHeader* object = gang.draft.subject;
    if (pods[object] <= ingest::kMostPodsOfTrees) {
      kept.push_back(gang);
    } else if (report.errors.empty() ||
               report.errors.back().error.where.object != object->display()) {
      Error error{ErrorCode::kLimit,
                  "Too many: " + std::to_string(pods[object]) + " pods; --pods lists at most " +
                      std::to_string(ingest::kMostPodsOfTrees) + " of one object",
                  object->where};
      error.where.object = object->display();
      report.errors.push_back({std::move(error)});
    }
  }
  report.gangs.swap(kept);
}

void write_expected_pods(const std::vector<ShownGang>& gangs, bool inject, const ItemSink& out) {
  using Object = nlohmann::ordered_json;
  for (const ShownGang& gang : gangs) {
    for_each_expected_pod(
        gang.draft, inject,
        [&](const ExpectedPod& pod, const std::string& path, std::int64_t rank) {
          Object metadata{{"name", pod.name},
                          {"namespace", gang.workload.namespace_name},
                          {"labels", pod.labels},
                          {"annotations", pod.annotations}};
          metadata["annotations"]["tessera.dev/workload"] = gang.workload.name;
          metadata["annotations"][ingest::annotation::kGangPath] = path;
          metadata["annotations"][ingest::annotation::kRank] = std::to_string(rank);
          Object containers = Object::array();
          for (const ExpectedPod::Container& each : pod.containers) {
            containers.push_back({{"name", each.name}, {"env", Object::array()}});
            for (const auto& [name, value] : each.environment)
              containers.back()["env"].push_back({{"name", name}, {"value", value}});
          }
          out({{"apiVersion", "v1"},
               {"kind", "Pod"},
               {"metadata", std::move(metadata)},
               {"spec", {{"containers", std::move(containers)}}}});
        });
  }
}

void write_expected_pod_table(const std::vector<ShownGang>& gangs, bool inject, bool headers,
                              const TextSink& out) {
  const auto rows = [&](const std::function<void(std::vector<std::string>)>& add) {
    for (const ShownGang& gang : gangs) {
      for_each_expected_pod(
          gang.draft, inject,
          [&](const ExpectedPod& pod, const std::string& path, std::int64_t rank) {
            ingest::TextMap environment;
            for (const ExpectedPod::Container& each : pod.containers)
              environment.insert(each.environment.begin(), each.environment.end());
            add({gang.workload.namespace_name, gang.draft.origin.display(), pod.name, path,
                 std::to_string(rank), pairs_text(pod.labels), pairs_text(environment)});
          });
    }
  };
  stream_table({{"NAMESPACE"},
                {"WORKLOAD"},
                {"POD"},
                {"GROUP"},
                {"RANK", Table::Align::kRight},
                {"LABELS"},
                {"ENVIRONMENT"}},
               headers, rows, out);
}

}  // namespace tessera::output
