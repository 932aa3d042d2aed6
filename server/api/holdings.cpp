// SPDX-License-Identifier: Apache-2.0
#include "server/api/holdings.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "output/text/pod_names.h"
#include "server/api/item.h"

namespace tessera::api {
namespace {

std::string head_of(const char* kind, const core::WorkloadState& gang) {
  return R"({"apiVersion":"tessera.dev/v1alpha1","kind":")" + std::string(kind) +
         R"(","workload":)" + live::json_string(gang.workload->key());
}

/// The keys of an item after its rank.
std::string place_text(const core::PodSetAssignment& pod_set, core::DomainList::Domain domain) {
  Json labels;
  for (std::size_t i = 0; i < std::min(pod_set.levels.size(), domain.values.size()); ++i)
    labels[pod_set.levels[i].str()] = domain.values[i].str();
  const bool host = !pod_set.levels.empty() && pod_set.levels.back() == topology::hostname_label();
  return (host ? R"(,"node":)" + live::json_string(domain.values.back().view()) : "") +
         R"(,"nodeSelector":)" + text_of(labels) + "}";
}

}  // namespace

std::string assignment_text(const live::GangPtr& gang, std::string_view api_version) {
  const Json workload = json_of(Item{nullptr, gang}.text(api_version));
  return head_of("Assignment", *gang) + R"(,"admission":)" +
         text_of(at(workload, "status.admission")) + "}";
}

Answer<std::string> pods_text(const core::WorkloadState& gang) {
  constexpr std::int64_t kMostPods = 1'000'000;
  const core::Workload& workload = *gang.workload;
  const auto& asked = workload.gang.pod_sets;
  std::string items;
  std::int64_t pods = 0;
  for (std::size_t i = 0; gang.admission && i < gang.admission->pod_sets.size(); ++i) {
    const core::PodSetAssignment& held = gang.admission->pod_sets[i];
    const auto named = i < asked.size() && asked[i].name == held.name
                           ? asked.begin() + static_cast<std::ptrdiff_t>(i)
                           : std::find_if(asked.begin(), asked.end(),
                                          [&](const auto& each) { return each.name == held.name; });
    if (named == asked.end()) continue;
    const auto pod_set = static_cast<std::size_t>(named - asked.begin());
    const std::string group = live::json_string(output::group_name(workload, pod_set));
    std::int64_t rank = 0;
    for (const auto domain : held.domains) {
      if (domain.pods > kMostPods - pods)
        return refuse(413, "it has more than a million pods: read /assignment");
      pods += domain.pods;
      const std::string place = place_text(held, domain);
      for (const std::int64_t end = rank + domain.pods; rank < end; ++rank)
        items += (items.empty() ? R"({"name":)" : R"(,{"name":)") +
                 live::json_string(output::pod_name(workload, pod_set, rank)) + R"(,"group":)" +
                 group + R"(,"rank":)" + std::to_string(rank) + place;
    }
  }
  return head_of("PodPlacementList", gang) + R"(,"items":[)" + items + "]}";
}

}  // namespace tessera::api
