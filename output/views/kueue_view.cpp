// SPDX-License-Identifier: Apache-2.0
#include "output/views/kueue_view.h"

#include <functional>
#include <nlohmann/json.hpp>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/api_names.h"
#include "ingest/objects/job_parts.h"
#include "output/json/pod_set_json.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

std::string kueue_name(const ingest::GangDraft& gang) {
  constexpr std::size_t kLongestPrefix = 247, kDigits = 5;
  if (!gang.kueue.name.empty()) return gang.kueue.name;
  const core::Origin& origin = gang.origin;
  const std::string name = origin.name + (origin.replica.empty() ? "" : "-" + origin.replica);
  std::string identity = origin.kind + "\n" + gang.subject->group + "\n" + name + "\n" + origin.uid;
  if (ingest::is_elastic(*gang.header)) identity += "\n" + std::to_string(gang.header->generation);
  return (lower_case(origin.kind) + "-" + name).substr(0, kLongestPrefix) + "-" +
         ingest::sha1_hex(identity).substr(0, kDigits);
}

std::span<const ingest::PodRole> kueue_roles(const ingest::GangDraft& gang) {
  return std::span(gang.shape->roles)
      .first(gang.kueue.first_role_only ? 1 : gang.shape->roles.size());
}

nlohmann::ordered_json kueue_pod_set(const ingest::PodRole& role) {
  solver::PodSet pods = role.pods;
  pods.index = role.kueue.index;
  pods.count = role.kueue.count.value_or(pods.count);
  if (role.kueue.count) pods.min_count.reset();
  if (role.kueue.resources) pods.request = role.kueue.request;
  nlohmann::ordered_json out = pod_set_json(pods, role.kueue.layer_list);
  if (!role.kueue.offset.empty())
    out["template"]["metadata"]["annotations"][ingest::annotation::kIndexOffset] =
        role.kueue.offset;
  return out;
}

nlohmann::ordered_json kueue_metadata(const ingest::GangDraft& gang) {
  nlohmann::ordered_json out{{"name", kueue_name(gang)},
                             {"namespace", gang.header->namespace_name}};
  if (gang.kueue.of_pods) out["annotations"]["kueue.x-k8s.io/is-group-workload"] = "true";
  if (gang.kueue.of_pods && !gang.origin.replica.empty())
    out["annotations"][ingest::annotation::kComponentIndex] = gang.origin.replica;
  if (ingest::is_elastic(*gang.header)) out["annotations"][ingest::annotation::kElastic] = "true";
  if (!gang.kueue.named_by_owner) {
    for (const ingest::GangMember& each : gang.members)
      out["ownerReferences"].push_back(owner_json(each.pod->header));
  } else if (gang.origin.kind != "Workload") {
    out["ownerReferences"].push_back(owner_json(gang.origin));
  }
  return out;
}

}  // namespace

nlohmann::ordered_json kueue_workload_json(const ShownGang& gang) {
  nlohmann::ordered_json spec{{"queueName", gang.workload.queue},
                              {"priority", gang.workload.priority}};
  if (!gang.workload.priority_class.empty())
    spec["priorityClassRef"] = priority_class_json(gang.workload);
  const auto seconds =
      ingest::parse_go_int32(gang.draft.header->label("kueue.x-k8s.io/max-exec-time-seconds"));
  if (seconds && gang.draft.kueue.copies_run_limit) spec["maximumExecutionTimeSeconds"] = *seconds;
  for (const ingest::PodRole& role : kueue_roles(gang.draft))
    spec["podSets"].push_back(kueue_pod_set(role));
  return {{"apiVersion", "kueue.x-k8s.io/v1beta2"},
          {"kind", "Workload"},
          {"metadata", kueue_metadata(gang.draft)},
          {"spec", std::move(spec)}};
}

void write_kueue_table(const std::vector<ShownGang>& gangs, bool headers, const TextSink& out) {
  const auto rows = [&](const std::function<void(std::vector<std::string>)>& add) {
    for (const auto& [draft, workload] : gangs) {
      const std::string name = kueue_name(draft);
      for (const ingest::PodRole& role : kueue_roles(draft)) {
        const std::int64_t count = role.kueue.count.value_or(role.pods.count);
        add({workload.namespace_name, name, workload.queue, std::to_string(workload.priority),
             role.pods.name, std::to_string(count),
             std::to_string(role.pods.min_count.value_or(count))});
      }
    }
  };
  constexpr Table::Align kRight = Table::Align::kRight;
  stream_table({{"NAMESPACE"},
                {"WORKLOAD"},
                {"QUEUE"},
                {"PRIORITY", kRight},
                {"PODSET"},
                {"COUNT", kRight},
                {"MINIMUM", kRight}},
               headers, rows, out);
}

}  // namespace tessera::output
