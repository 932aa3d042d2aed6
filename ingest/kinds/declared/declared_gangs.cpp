// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/declared/declared_gangs.h"

#include <map>
#include <memory>

#include "ingest/drafts/shapes.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/field_errors.h"
#include "ingest/fields/shown_names.h"
#include "ingest/kinds/declared/declared_trees.h"
#include "ingest/kinds/declared/kueue_terms.h"
#include "ingest/objects/job_parts.h"
#include "topology/nodes/integer.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

class DeclaredGrouping {
 public:
  DeclaredGrouping(Reading& in, const ResourceInterface& document)
      : in_(in), document_(document), scope_(in, document), made_(declared_trees(scope_)) {}

  PodList group() {
    for (std::size_t t = 0; t < made_.trees.size(); ++t) {
      if (made_.trees[t].group_by.empty()) members_[{t, {}}];
    }
    if (!in_.pods.empty()) {
      const LeafMatcher matcher(made_.classifiers);
      for (const PodObject* pod : in_.pods) classify(matcher, *pod);
    }
    check_size();
    bool has_all_levels = true;
    for (const auto& [gang, members] : members_)
      has_all_levels =
          take_kueue_levels(in_, members, *made_.trees[gang.first].shape) && has_all_levels;
    if (has_all_levels) std::erase(in_.not_honoured, kKueueLevelsPhrase);
    if (!in_.findings.invalid.empty()) throw DeclaredFault(in_.findings.invalid[0]);
    for (auto& [gang, members] : members_)
      add_gang(made_.trees[gang.first], gang.second, std::move(members));
    if (members_.empty() && in_.pods.empty() && in_.header->role == Role::kRequest) {
      in_.root.warn("makes no gang: ResourceInterface " + document_.name +
                    (made_.trees.empty()
                         ? " finds no leaf in it"
                         : " groups by values of its pods, and the input has none"));
    }
    return std::move(unclassified_);
  }

 private:
  using Keys = std::vector<std::string>;

  static std::string group_name(const DeclaredTree& tree, const Keys& keys) {
    return keys.empty() ? tree.gang.group : tree.gang.group + "-" + joined(keys, "-");
  }

  void classify(const LeafMatcher& matcher, const PodObject& pod) {
    const std::vector<std::size_t> found = matcher.matches(pod.header);
    if (found.empty()) {
      if (document_.unclassified != ResourceInterface::Unclassified::kHold)
        return unclassified_.push_back(&pod);
      return refuse(pod, "metadata.labels", "Unclassified",
                    "Not found: " + in_.header->display() + " has no leaf" +
                        (made_.leaves.empty() ? "" : " for " + matcher.tested_labels(pod.header)));
    }
    if (found.size() > 1 && !document_.first_match) {
      std::vector<std::string> names;
      for (const std::size_t i : found) {
        const DeclaredTrees::Leaf& leaf = made_.leaves[i];
        names.push_back(made_.trees[leaf.tree].gang.group +
                        (leaf.group->name.empty() ? "" : "/" + leaf.group->name));
      }
      return refuse(pod, "metadata.labels", "Ambiguous",
                    "Invalid value: the pod matches " + shown_names(names) +
                        ": narrow the classifiers, or set firstMatch");
    }
    const DeclaredTrees::Leaf& leaf = made_.leaves[found[0]];
    if (std::optional<Keys> keys = keys_of(made_.trees[leaf.tree], pod))
      add_member(leaf, pod, members_[{leaf.tree, *std::move(keys)}]);
  }

  /// Nothing: the pod is refused.
  std::optional<Keys> keys_of(const DeclaredTree& tree, const PodObject& pod) {
    Keys keys;
    if (!tree.group_by.empty()) scope_.set_pod(pod);
    for (const Path& path : tree.group_by.paths) {
      Datum key;
      try {
        key = scope_.value(tree.group_by, path).datum;
      } catch (DeclaredFault& fault) {
        fault.error.where = in_.context.where(pod.header, {}, fault.error.where.field);
        in_.refused.push_back({&pod, std::move(fault.error)});
        return std::nullopt;
      }
      keys.push_back(key.as_text().value_or(""));
      if (namespace_name_faults(keys.back()).empty() &&
          group_name(tree, keys).size() <= kLongestLabel)
        continue;
      if (key.text.empty() && !key.is_container()) {
        refuse(pod, scope_.field(&path), "GroupKeyMissing",
               "Required value: it says which gang the pod is in");
      } else {
        refuse(pod, scope_.field(&path), "GroupKeyInvalid",
               "Invalid value: " + key.shown() +
                   ": the name of a gang has at most 63 of a-z, 0-9 and inner -");
      }
      return std::nullopt;
    }
    return keys;
  }

  void add_member(const DeclaredTrees::Leaf& leaf, const PodObject& pod,
                  std::vector<GangMember>& members) {
    const GroupDraft& group = *leaf.group;
    if (group.is_leaf()) return members.push_back({&pod, &group});
    const solver::IndexRule& rule =
        *made_.trees[leaf.tree].shape->roles[group.children[0].role].pods.index;
    const std::optional<std::int64_t> index = topology::parse_digits(pod.header.label(rule.label));
    if (const std::int64_t rank = index.value_or(-1) - rule.offset; rank >= 0 && rank < group.count)
      return members.push_back(
          {&pod, &group.children[static_cast<std::size_t>(rank / group.segment_size)], rank});
    in_.refuse(pod, rule.label,
               with_code(index ? "IndexOutOfRange" : "IndexMissing",
                         "must be a number from " + std::to_string(rule.offset) + " to " +
                             std::to_string(rule.offset + group.count - 1)));
  }

  /// Each gang of a groupBy has the whole tree.
  void check_size() const {
    std::int64_t groups = 0, pods = 0;
    for (const auto& each : members_) {
      const GangShape& shape = *made_.trees[each.first.first].shape;
      for_each_group(shape.root, [&](const GroupDraft&) { ++groups; });
      for (const PodRole& role : shape.roles) pods += role.pods.count;
      if (std::ssize(members_) <= kMostGangsOfObject && groups <= kMostGroupsOfObject &&
          pods <= kMostPodsOfTrees)
        continue;
      scope_.refuse({}, {}, "TooMany",
                    "Too many: one object may have " + std::to_string(kMostGangsOfObject) +
                        " gangs, " + std::to_string(kMostGroupsOfObject) + " groups and " +
                        std::to_string(kMostPodsOfTrees) + " pods");
    }
  }

  void add_gang(const DeclaredTree& tree, const Keys& keys, std::vector<GangMember> members) {
    static const WorkloadKind kDeclared{};
    auto declared = std::make_shared<DeclaredGang>(tree.gang);
    declared->group = group_name(tree, keys);
    declared->only = members_.size() == 1 && keys.empty() && unclassified_.empty();
    for (std::size_t k = 0; in_.input.explains && k < keys.size(); ++k)
      declared->sources.push_back({"", "groupBy", keys[k], tree.group_by.paths[k].text, ""});
    GangDraft& gang = in_.add_gang(tree.shape, {}, declared->group);
    gang.kind = &kDeclared;
    gang.declared = std::move(declared);
    gang.priority_class = tree.priority_class;
    if (tree.gang.queue.empty() && !members.empty())
      gang.header = &with_queue_label(in_, members[0].pod->header.label(kQueueLabel));
    gang.members = std::move(members);
    sort_members(gang.members);
  }

  void refuse(const PodObject& pod, std::string field, const char* code,
              const std::string& message) {
    in_.refused.push_back(
        {&pod,
         {ErrorCode::kInvalidInput,
          with_code(code, message + " (ResourceInterface " + document_.name + ")"),
          in_.context.where(pod.header, {}, std::move(field))}});
  }

  Reading& in_;
  const ResourceInterface& document_;
  Scope scope_;
  const DeclaredTrees made_;
  std::map<std::pair<std::size_t, Keys>, std::vector<GangMember>> members_;  // by tree and keys
  PodList unclassified_;
};

}  // namespace

PodList add_declared_gangs(Reading& in, const ResourceInterface& document) {
  try {
    return DeclaredGrouping(in, document).group();
  } catch (DeclaredFault& fault) {
    in.findings.invalid.clear();
    in.context.errors.push_back(std::move(fault.error));
    return {};
  }
}

}  // namespace tessera::ingest
