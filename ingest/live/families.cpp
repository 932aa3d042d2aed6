// SPDX-License-Identifier: Apache-2.0
#include "ingest/live/families.h"

#include <algorithm>
#include <unordered_set>

#include "actors/capacity/state_hash.h"
#include "ingest/groups/pod_groups.h"
#include "ingest/kinds/registry.h"
#include "ingest/objects/job_parts.h"
#include "topology/text/wording.h"

namespace tessera::live {

Ties ties_of(const ingest::ObjectHeader& header) {
  Ties ties;
  const std::uint64_t within = core::text_hash(header.namespace_name) * 31;
  const auto add = [&](std::string_view name, bool offers) {
    if (!name.empty())
      ties.push_back(((within + core::text_hash(name)) >> 12U << 1U) | (offers ? 1U : 0U));
  };
  add(header.name, true);
  add(header.uid, true);
  // These two stand for their owners, also for an owner that is not there.
  const bool stands_in = header.kind == "Workload" || header.kind == "PodGroup";
  for (const ingest::ObjectHeader::Owner& owner : header.owners) {
    add(owner.name, stands_in);
    add(owner.uid, stands_in);
  }
  constexpr std::size_t kUidSize = 36;  // KAI names a group pg-NAME-UID
  if (stands_in && header.name.starts_with("pg-") && header.name.size() > kUidSize)
    add(std::string_view(header.name).substr(header.name.size() - kUidSize), false);
  for (const ingest::WorkloadKind& kind : ingest::workload_kinds()) {
    if (kind.named_by != nullptr) add(kind.named_by(header), false);
    if (kind.bundle == nullptr) continue;
    add(kind.bundle(header, config::Dialect::kKueue), true);
    add(kind.bundle(header, config::Dialect::kKai), true);
  }
  add(header.label(ingest::kPrebuiltLabel), false);
  add(header.annotation(ingest::kWorkloadAnnotation), false);
  add(ingest::named_pod_group(header), false);
  // A pod may name the Workload that the server makes of this object.
  if (header.kind != "Pod" && !stands_in) add(lower_case(header.kind) + "-" + header.name, true);
  return ties;
}

void Families::set_ties(Member& member, Ties ties) {
  std::sort(ties.begin(), ties.end());
  ties.erase(std::unique(ties.begin(), ties.end()), ties.end());
  if (ties == member.ties) return;
  auto& holders = holders_[member.is_pod ? 1 : 0];
  for (const std::uint64_t tie : member.ties) {
    const auto at = holders.find(tie);
    at->second.erase(&member);
    if (at->second.empty()) holders.erase(at);
  }
  member.ties = std::move(ties);
  for (const std::uint64_t tie : member.ties) holders[tie].insert(&member);
}

std::vector<Families::Member*> Families::family(Member& start, bool pods) const {
  std::vector<Member*> found{&start};
  std::unordered_set<const void*> seen;  // members and holders
  const auto visit = [&](std::uint64_t tie) {
    for (std::size_t i = 0; i < (pods ? 2U : 1U); ++i) {
      const auto at = holders_[i].find(tie);
      if (at == holders_[i].end() || (at->second.size() > 1 && !seen.insert(&at->second).second))
        continue;
      for (Member* each : at->second) {
        if (each != &start && seen.insert(each).second) found.push_back(each);
      }
    }
  };
  for (std::size_t next = 0; next < found.size();) {
    for (const std::uint64_t tie : found[next++]->ties) {
      visit(tie | 1U);
      if ((tie & 1U) != 0) visit(tie - 1);
    }
  }
  return found;
}

}  // namespace tessera::live
