// SPDX-License-Identifier: Apache-2.0
#include "server/objects/families.h"

#include <algorithm>
#include <utility>

#include "actors/capacity/state_hash.h"
#include "ingest/groups/pod_groups.h"
#include "ingest/kinds/declared/built_in.h"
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
  // A cluster has many such pods, and an owner reference always has a name.
  const bool is_daemon_pod =
      header.kind == "Pod" && header.owners.size() == 1 && header.owners[0].kind == "DaemonSet";
  if (!is_daemon_pod) add(header.uid, true);
  // These two stand for their owners, also for an owner that is not there.
  const bool stands_in = header.kind == "Workload" || header.kind == "PodGroup";
  for (const ingest::ObjectHeader::Owner& owner : header.owners) {
    add(owner.name, stands_in);
    if (!is_daemon_pod) add(owner.uid, stands_in);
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
  for (const ingest::BuiltInKind& kind : ingest::built_in_kinds())
    add(header.label(kind.name_label), false);
  add(header.label(ingest::kPrebuiltLabel), false);
  add(header.annotation(ingest::kWorkloadAnnotation), false);
  add(ingest::named_pod_group(header), false);
  // A pod may name the Workload that the server makes of this object.
  if (header.kind != "Pod" && !stands_in) add(lower_case(header.kind) + "-" + header.name, true);
  return ties;
}

std::uint64_t claim_tie(std::string_view namespace_name, std::string_view name) {
  return core::text_hash(std::string(namespace_name).append(" claim ").append(name)) >> 12U << 1U;
}

std::vector<Families::Member*> Families::wanting(std::uint64_t tie) const {
  std::vector<Member*> found;
  const auto name = names_.find(tie >> 1U);
  if (name == names_.end()) return found;
  for (const Link* first : {(*name->second)[0], (*name->second)[2]}) {
    for (const Link* each = first; each != nullptr; each = each->next)
      found.push_back(each->member);
  }
  return found;
}

Ties Families::Member::ties() const {
  Ties ties;
  ties.reserve(links_.size());
  for (const Link& link : links_) ties.push_back(link.tie);
  return ties;
}

void Families::set_ties(Member& member, Ties ties) {
  std::sort(ties.begin(), ties.end());
  ties.erase(std::unique(ties.begin(), ties.end()), ties.end());
  if (std::equal(ties.begin(), ties.end(), member.links_.begin(), member.links_.end(),
                 [](std::uint64_t tie, const Link& link) { return tie == link.tie; }))
    return;
  for (const Link& link : member.links_) {
    *link.from = link.next;
    if (link.next != nullptr) link.next->from = link.from;
    if (std::count(link.name->begin(), link.name->end(), nullptr) == std::ssize(*link.name))
      names_.erase(link.tie >> 1U);
  }
  member.links_ = std::vector<Link>(ties.size());
  for (std::size_t i = 0; i < ties.size(); ++i) {
    std::unique_ptr<Name>& kept = names_[ties[i] >> 1U];
    if (!kept) kept = std::make_unique<Name>();
    Name& name = *kept;
    Link*& first = name[(member.is_pod ? 2 : 0) + (ties[i] & 1U)];
    Link& link = member.links_[i] = {ties[i], &member, &name, &first, first};
    if (first != nullptr) first->from = &link.next;
    first = &link;
  }
}

bool Families::is_alone(const Member& member) {
  for (const Link& own : member.links_) {
    const bool offers = (own.tie & 1U) != 0;
    for (std::size_t list = 0; list < own.name->size(); ++list) {
      const Link* first = (*own.name)[list];
      if (first != nullptr && (offers || list % 2 == 1) &&
          (first->member != &member || first->next != nullptr))
        return false;
    }
  }
  return true;
}

std::vector<Families::Member*> Families::family(Member& start, bool pods) {
  const std::uint64_t walk = start.walk_ = ++walks_;
  std::vector<Member*> found{&start};
  const auto visit = [&](Link* first) {
    if (first == nullptr || std::exchange(first->walk, walk) == walk) return;
    for (const Link* each = first; each != nullptr; each = each->next) {
      if (std::exchange(each->member->walk_, walk) != walk) found.push_back(each->member);
    }
  };
  for (std::size_t next = 0; next < found.size();) {
    for (const Link& link : found[next++]->links_) {
      for (std::size_t wanting = 0; wanting < (pods ? 4U : 2U); wanting += 2) {
        visit((*link.name)[wanting + 1]);
        if ((link.tie & 1U) != 0) visit((*link.name)[wanting]);
      }
    }
  }
  return found;
}

}  // namespace tessera::live
