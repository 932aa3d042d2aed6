// SPDX-License-Identifier: Apache-2.0
#include "ingest/drafts/reading.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <unordered_map>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/annotations/foreign_requests.h"
#include "ingest/fields/field_text.h"
#include "ingest/fields/shown_names.h"
#include "ingest/objects/job_parts.h"
#include "topology/nodes/integer.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

/// Finds the leaves of given pods.
class LeafFinder {
 public:
  LeafFinder(Reading& in, const GangShape& shape)
      : in_(in), shape_(shape), leaves_(shape.roles.size()) {
    for_each_group(shape.root, [&](const GroupDraft& group) {
      if (group.is_leaf()) leaves_[group.role].push_back(&group);
    });
    for (std::size_t r = 0; r < shape.roles.size(); ++r) {
      const PodRole& role = shape.roles[r];
      if (!leaves_[r].empty()) by_label_.emplace(lower_case(role.label), r);
      std::int64_t rank = 0;
      for (const std::string& name : role.pods.pods) by_name_.try_emplace(name, r, rank++);
    }
  }

  GangMember find(const PodObject& pod) {
    const auto named = by_name_.find(pod.header.name);
    const std::size_t r = named != by_name_.end() ? named->second.first : role_of(pod);
    if (r == GroupDraft::kNoRole || leaves_[r].empty()) return {&pod};
    const PodRole& role = shape_.roles[r];
    GangMember found{&pod, leaves_[r].front(), named != by_name_.end() ? named->second.second : -1};
    if (!role.pods.index || role.pods.index->label.empty() || named != by_name_.end()) return found;
    const solver::IndexRule& rule = *role.pods.index;
    if (role.needs == PodRole::Needs::kIndexIfAny && !pod.header.labels.contains(rule.label))
      return {&pod, leaves_[r].back()};
    const bool nested = !rule.sub_label.empty() && rule.sub_count > 0;
    const std::int64_t each = role.given ? INT32_MAX
                              : nested   ? role.pods.count / rule.sub_count
                                         : role.pods.count;
    const bool needs_sub = role.needs != PodRole::Needs::kNoIndex,
               needs_own = needs_sub && role.needs != PodRole::Needs::kSubIndex;
    const std::int64_t sub =
        nested ? index_of(pod, rule.sub_label, 0, rule.sub_count, needs_sub) : 0;
    if (sub < 0) return needs_sub ? GangMember{&pod} : found;
    const std::int64_t own = index_of(pod, rule.label, rule.offset, each, needs_own);
    if (own < 0 && needs_own) return {&pod};
    if (own >= 0) found.rank = sub * each + own;
    const auto behind = std::upper_bound(
        leaves_[r].begin() + 1, leaves_[r].end(), std::max(found.rank, sub * each),
        [](std::int64_t rank, const GroupDraft* leaf) { return rank < leaf->first; });
    found.leaf = *(behind - 1);
    return found;
  }

 private:
  std::size_t role_of(const PodObject& pod) {
    if (const auto known = shape_.role_of_pod.find(&pod); known != shape_.role_of_pod.end())
      return known->second;
    const auto found = by_label_.find(lower_case(pod.header.label(shape_.role_label)));
    if (found != by_label_.end()) return found->second;
    if (shape_.last_role_takes_rest && !leaves_.empty() && !leaves_.back().empty())
      return leaves_.size() - 1;
    if (shape_.role_label.empty()) {
      in_.refuse(pod, "", "no group of " + in_.header->display() + " names this pod");
    } else {
      std::vector<std::string> known;
      for (const auto& each : by_label_) known.push_back(each.first);
      in_.refuse(
          pod, shape_.role_label,
          "must name a role of " + in_.header->display() + " that has pods: " + shown_names(known));
    }
    return GroupDraft::kNoRole;
  }

  /// The value of the label, counted from `first`; -1 if it is not one of `count`.
  std::int64_t index_of(const PodObject& pod, const std::string& label, std::int64_t first,
                        std::int64_t count, bool needed) {
    const auto index = topology::parse_integer(pod.header.label(label));
    if (index && *index >= first && *index < first + count) return *index - first;
    if (needed)
      in_.refuse(pod, label,
                 "must be a number from " + std::to_string(first) + " to " +
                     std::to_string(first + count - 1));
    return -1;
  }

  Reading& in_;
  const GangShape& shape_;
  std::vector<std::vector<const GroupDraft*>> leaves_;  // of each role, by first rank
  std::map<std::string, std::size_t> by_label_;
  std::unordered_map<std::string_view, std::pair<std::size_t, std::int64_t>>
      by_name_;  // role, rank
};

auto member_order(const GangMember& each) {
  return std::tuple(each.leaf == nullptr ? GroupDraft::kNoRole : each.leaf->role,
                    static_cast<std::uint64_t>(each.rank), std::string_view(each.pod->header.name));
}

}  // namespace

void sort_members(std::vector<GangMember>& members) {
  std::sort(members.begin(), members.end(), [](const GangMember& a, const GangMember& b) {
    return member_order(a) < member_order(b);
  });
}

Reading::Reading(const RuleInput& of, OwnerForest::Node at, const ObjectHeader& object,
                 const WorkloadKind* its_kind, Dialect by)
    : input(of),
      context(of.context),
      node(at),
      header(&object),
      kind(its_kind),
      dialect(by),
      findings{of.context},
      root(findings, object,
           of.owners.job(at) == nullptr ? reader::Value() : of.owners.job(at)->root(), "") {}

Cursor Reading::annotation(std::string_view key) {
  const auto found = header->annotations.find(key);
  if (found == header->annotations.end()) return at({}, {});
  findings.annotations_read.push_back(key);
  Cursor made = at(root.value["metadata"]["annotations"][key],
                   member(root["metadata.annotations"].path, key));
  made.inherited = found->second;
  return made;
}

void Reading::overlay(reader::Value metadata) {
  ObjectHeader& made = input.store.headers.emplace_back(*header);
  for (auto v = metadata["labels"].first(); v; v = v.next())
    made.labels[std::string(v.key())] = v.text();
  for (auto v = metadata["annotations"].first(); v; v = v.next()) {
    if (v.key() != annotation::kScheduled || !made.annotations.contains(v.key()))
      made.annotations[std::string(v.key())] = v.text();
  }
  header = &made;
}

void Reading::overlay_inner(const Cursor& metadata) {
  overlay(metadata.value);
  inner_metadata.push_back(metadata);
  for (std::string& phrase : kai_requests(metadata.value))
    not_honoured.push_back(std::move(phrase));
}

bool Reading::is_scheduled() const {
  const std::span<const OwnerForest::Node> below = input.owners.below(node);
  return header->annotations.contains(annotation::kScheduled) ||
         std::any_of(below.begin(), below.end(), [&](OwnerForest::Node each) {
           return input.owners.header(each).annotations.contains(annotation::kScheduled);
         });
}

std::vector<OwnerForest::Node> Reading::children(std::string_view of_kind) const {
  std::vector<OwnerForest::Node> found;
  if (wrapped) return found;
  for (const OwnerForest::Node child : input.owners.trees().children(node)) {
    if (input.owners.header(child).kind == of_kind) found.push_back(child);
  }
  return found;
}

std::map<std::string, PodList> Reading::pods_by(std::string_view label) const {
  std::map<std::string, PodList> found;
  for (const PodObject* pod : pods) found[std::string(pod->header.label(label))].push_back(pod);
  return found;
}

std::string Reading::kai_name(std::string_view name) const {
  return "pg-" + (name.empty() ? header->name : std::string(name)) +
         (header->uid.empty() ? "" : "-" + header->uid);
}

const PodGroupObject* Reading::kai_group(const std::string& name) const {
  if (input.pod_groups.empty()) return nullptr;
  const auto found = input.pod_groups.find(header->namespace_name + "/" + name);
  if (found == input.pod_groups.end()) return nullptr;
  // Without a uid in it, the name may be that of a group which somebody wrote by hand.
  return !header->uid.empty() || found->second->header.refers_to(header->kind, header->name)
             ? found->second
             : nullptr;
}

GangDraft& Reading::add_gang(const SharedShape& shape, PodSpan members, std::string replica) {
  GangDraft& gang = gangs.emplace_back();
  gang.header = gang.subject = gang.kai.owner = header;
  gang.node = node;
  gang.number = gangs.size() - 1;
  gang.kai.name = kai_name() + (replica.empty() ? "" : "-" + replica);
  gang.origin = {header->api_version, header->kind, header->name, header->uid, std::move(replica)};
  gang.kind = kind;
  if (kind != nullptr && kind->limit != nullptr)
    gang.limit = core::limit_of_seconds(kind->limit(root.value["spec"]));
  gang.dialect = dialect;
  gang.shape = shape;
  gang.invalid = findings.invalid;
  gang.held_by = native_terms.held_by;
  gang.priority_class = native_terms.priority_class;
  gang.priority = native_terms.priority;
  gang.never_preempts = native_terms.never_preempts;
  gang.keeps_surplus = native_terms.keeps_surplus;
  if (members.empty()) return gang;
  LeafFinder finder(*this, *shape);
  for (const PodObject* pod : members)
    gang.members.push_back(gang.invalid.empty() ? finder.find(*pod) : GangMember{pod});
  sort_members(gang.members);
  return gang;
}

void Reading::refuse(const PodObject& pod, std::string_view label, const std::string& detail) {
  const std::string type = label.empty() ? "Not found: "
                           : pod.header.labels.contains(label)
                               ? "Invalid value: " + in_quotes(pod.header.label(label)) + ": "
                               : "Required value: ";
  refused.push_back(
      {&pod,
       {ErrorCode::kInvalidInput, type + detail,
        context.where(pod.header, {},
                      label.empty() ? "metadata.name" : member("metadata.labels", label))}});
}

void Reading::only_warn(std::size_t first) {
  const auto begin = findings.invalid.begin() + static_cast<std::ptrdiff_t>(first);
  context.warnings.insert(context.warnings.end(), begin, findings.invalid.end());
  findings.invalid.resize(first);
}

void Reading::kueue_refuses(const Cursor& field, std::string message) {
  if (!kai() && !wrapped && !header->label(kQueueLabel).empty())
    kueue_refusals.push_back(field.fault(std::move(message)));
}

}  // namespace tessera::ingest
