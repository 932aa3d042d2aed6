// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/declared/declared_trees.h"

#include <algorithm>
#include <map>
#include <memory>

#include "ingest/drafts/shapes.h"
#include "ingest/drafts/tree_annotations.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/field_errors.h"
#include "ingest/kinds/declared/declared_roles.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

/// Unlike dns_label(): one "-" for a character of several bytes, and cut without a hash.
std::string cleaned_name(std::string_view name) {
  std::string clean;
  for (const char c : lower_case(name)) {
    const bool kept = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
    if (kept || (!clean.empty() && (c & 0xC0) != 0x80)) clean += kept ? c : '-';
  }
  clean.resize(std::min(clean.size(), kLongestLabel));
  return clean.erase(clean.find_last_not_of('-') + 1);
}

bool has_templates(const GroupRule& rule) {
  return rule.subgroups.empty()
             ? !rule.pod_template.empty() || !rule.requests.empty()
             : std::all_of(rule.subgroups.begin(), rule.subgroups.end(), has_templates);
}

/// Roles and groups are large, and stay in memory.
template <class T>
void make_room(std::vector<T>& list, std::size_t more) {
  if (list.size() + more > list.capacity())
    list.reserve(list.size() + std::max(more, list.size() / 2));
}

class TreeBuilder {
 public:
  explicit TreeBuilder(Scope& scope) : scope_(scope), in_(scope.in) {}

  DeclaredTrees build() {
    for (const GroupRule& rule : scope_.document.groups)
      scope_.for_each(rule.each,
                      [&](std::size_t) { scope_.repeat(rule.repeat, [&] { add_tree(rule); }); });
    return std::move(out_);
  }

 private:
  /// Where a name came from.
  struct NameSource {
    std::uint32_t line = 0;
    std::string item;

    std::string text() const {
      return "line " + std::to_string(line) + (item.empty() ? "" : " for " + item);
    }
  };
  using Names = std::map<std::string, NameSource>;

  void add_tree(const GroupRule& rule) {
    if (skips(rule)) return;
    scope_.sources.clear();
    subgroup_names_.clear();
    of_group_.clear();
    DeclaredTree tree;
    tree.gang.interface = scope_.document.name;
    tree.gang.group = name_of(rule.name);
    shape_ = tree.shape = std::make_shared<GangShape>();
    // Pods say what is true. Templates stand for them until there are any.
    templated_ = in_.pods.empty() && has_templates(rule);
    names_queue_ = !rule.queue.empty();
    if (!rule.subgroups.empty()) add_tests(scope_, rule.classifier, of_group_);
    if (!fill(rule, shape_->root)) return;
    claim(group_names_, rule, tree.gang.group);
    tree.gang.queue = scope_.text(rule.queue);
    tree.priority_class = scope_.text(rule.priority_class);
    tree.gang.preemptibility = scope_.text(rule.preemptibility);
    tree.group_by = rule.group_by;
    for (Path& key : tree.group_by.paths) {
      if (key.root == Path::Root::kVariable)
        key = {Path::Root::kLiteral, scope_.text(rule.group_by, scope_.value(rule.group_by, key))};
    }
    tree.gang.sources = std::move(scope_.sources);
    settle_declared_tree(in_, *shape_, tree.gang.sources);
    for_each_group(shape_->root, [&](const GroupDraft& group) {
      if (group.segment_size > 0 || (group.is_leaf() && !group.segment))
        out_.leaves.push_back({out_.trees.size(), &group});
    });
    out_.trees.push_back(std::move(tree));
  }

  bool skips(const GroupRule& rule) {
    for (const ConditionRule& condition : rule.when) {
      if (!scope_.test(condition)) return true;
    }
    const Scope::Found found = scope_.first(rule.skip_if);
    if (found.path != nullptr && !found.datum.as_flag())
      scope_.refuse(rule.skip_if, found, "TypeMismatch",
                    "Invalid value: " + found.datum.shown() + ": must be true or false");
    return found.datum.as_flag() == true;
  }

  std::string name_of(const PathList& parts) {
    std::string written;
    for (const Path& part : parts.paths) {
      const Scope::Found found = scope_.value(parts, part);
      if (found.datum.is_null())
        scope_.refuse(parts, found, "NameMissing", "Required value: it names a group");
      written += scope_.text(parts, found);
    }
    std::string name = cleaned_name(written);
    if (name.empty() || name == "default")
      scope_.refuse(parts, {}, "ReservedName",
                    "Invalid value: " + ingest::in_quotes(written) +
                        ": a name needs a letter or digit, and must not be \"default\"");
    return name;
  }

  void claim(Names& names, const GroupRule& rule, const std::string& name) {
    if (++groups_ > kMostGroupsOfObject)
      scope_.refuse(
          rule.name, {}, "TooMany",
          "Too many: one object may have " + std::to_string(kMostGroupsOfObject) + " groups");
    const NameSource source{rule.name.line, scope_.item_field()};
    const auto [first, is_new] = names.try_emplace(name, source);
    if (is_new) return;
    scope_.refuse(rule.name, {}, &names == &group_names_ ? "DuplicateGroup" : "DuplicateSubGroup",
                  "Duplicate value: " + ingest::in_quotes(name) + ": " + first->second.text() +
                      " and " + source.text() + " both give this name");
  }

  /// False: the group has no leaf.
  bool fill(const GroupRule& rule, GroupDraft& group) {
    group.topology = levels(rule.levels);
    if (const Scope::Found owned = scope_.first(rule.exclusive); owned.path != nullptr) {
      const std::string text = scope_.text(rule.exclusive, owned);
      Cursor field = cursor(rule.exclusive, owned);
      field.inherited = text;
      group.exclusive.level = level_at(in_, field);
    }
    for (const ConditionRule& condition : rule.not_honoured) {
      if (const std::optional<Scope::Found> found = scope_.test(condition))
        in_.not_honoured.push_back(
            "field " + scope_.field(found->path ? found->path : condition.path.paths.data()));
    }
    const std::size_t first_role = shape_->roles.size();
    if (rule.subgroups.empty()) fill_leaf(rule, group);
    make_room(group.children, rule.subgroups.size());
    for (const GroupRule& below : rule.subgroups) {
      scope_.for_each(below.each, [&](std::size_t left) {
        make_room(group.children, left);
        make_room(shape_->roles, left);
        make_room(out_.classifiers, left);
        scope_.repeat(below.repeat, [&] { add_child(below, group); });
      });
    }
    if (!rule.subgroups.empty() && !group.children.empty())
      group.min_children = scope_.count(rule.minimum);
    add_compute_domain(rule, std::span(shape_->roles).subspan(first_role));
    return rule.subgroups.empty() || !group.children.empty();
  }

  /// An entry further down has come first.
  void add_compute_domain(const GroupRule& rule, std::span<PodRole> roles) {
    const auto chosen = std::ranges::find_if(rule.compute_domains, [&](const auto& each) {
      return std::ranges::all_of(each.when,
                                 [&](const auto& test) { return scope_.test(test).has_value(); });
    });
    if (!templated_ || chosen == rule.compute_domains.end()) return;
    const std::string name = name_of(chosen->name);
    for (PodRole& role : roles) {
      if (role.pods.request.get(topology::gpu_resource()) == 0) continue;
      change_resources(in_, role, [&](PodResources& resources) {
        if (resources.needs.compute_domain.empty()) resources.needs.compute_domain = name;
      });
    }
  }

  void add_child(const GroupRule& rule, GroupDraft& parent) {
    if (skips(rule)) return;
    std::vector<ValueSource>& sources = scope_.sources;
    const std::size_t noted = sources.size();
    GroupDraft child;
    child.name = name_of(rule.name);
    if (!fill(rule, child)) return sources.resize(noted);
    claim(subgroup_names_, rule, child.name);
    if (!rule.repeat.empty()) child.replica = child.name;
    for (std::size_t i = noted; i < sources.size(); ++i)
      sources[i].group.insert(0, child.name + (sources[i].group.empty() ? "" : "/"));
    parent.children.push_back(std::move(child));
  }

  Cursor cursor(const PathList& list, const Scope::Found& found) {
    return in_.at(found.datum.value,
                  found.path->root == Path::Root::kLiteral
                      ? std::string(list.key) + " of ResourceInterface " + scope_.document.name
                      : scope_.field(found.path));
  }

  /// If the topology is a binding of Grove, a level is one of its domains.
  void follow_binding(WrittenTopology& written) const {
    solver::GroupTopology& asked = written.asked;
    const std::vector<JobObject>& all = in_.context.references;
    const auto binding = std::find_if(all.begin(), all.end(), [&](const JobObject& each) {
      return each.header.group == "grove.io" && each.header.name == asked.topology;
    });
    if (binding == all.end()) return;
    for (std::optional<topology::Symbol>* level : {&asked.required, &asked.preferred}) {
      reader::Value entry = binding->root()["spec"]["levels"].first();
      while (entry && *level && entry["domain"].text() != (*level)->view()) entry = entry.next();
      if (*level && !entry["key"].text().empty()) *level = topology::Symbol(entry["key"].text());
    }
    const auto& known = in_.context.inventory.topologies;
    if (std::none_of(known.begin(), known.end(),
                     [&](const auto& each) { return each.name == asked.topology; }))
      asked.topology.clear();
  }

  /// It may have a name without levels, or levels without a name.
  SharedTopology levels(const LevelRule& rule) {
    if (&rule == same_rule_) return same_levels_;
    bool same = !in_.input.explains;
    std::shared_ptr<WrittenTopology> made;
    for (const auto& [list, part] : {std::pair(&rule.topology, TopologyPart::kName),
                                     std::pair(&rule.required, TopologyPart::kRequired),
                                     std::pair(&rule.preferred, TopologyPart::kPreferred)}) {
      for (const Path& path : list->paths) same = same && path.root != Path::Root::kVariable;
      const Scope::Found found = scope_.first(*list);
      if (found.path == nullptr) continue;
      const std::string text = scope_.text(*list, found);
      Cursor field = cursor(*list, found);
      field.inherited = text;
      if (!made) made = std::make_shared<WrittenTopology>();
      set_part(in_, *made, part, field);
    }
    if (made) follow_binding(*made);
    if (same && made) {
      same_rule_ = &rule;
      same_levels_ = made;
    }
    return made;
  }

  void fill_leaf(const GroupRule& rule, GroupDraft& leaf) {
    std::optional<std::int64_t> replicas = scope_.count(rule.replicas);
    if (replicas) replicas = std::max<std::int64_t>(0, *replicas - rule.without);
    const std::optional<std::int64_t> least =
        rule.minimum.empty() ? replicas : scope_.count(rule.minimum, rule.skip_zero);
    if (!least) {
      const PathList& list = rule.minimum.empty() ? rule.replicas : rule.minimum;
      scope_.refuse(list, {{}, list.paths.data()}, "MinimumMissing",
                    "Required value: no minimum in " + path_texts(list));
    }
    const std::int64_t factor = scope_.count(rule.multiplier).value_or(1);
    leaf.min_pods = *least * factor;
    leaf.count = replicas.value_or(*least) * factor;
    if (const std::int64_t most = std::max(leaf.min_pods, leaf.count); most > INT32_MAX)
      scope_.refuse(rule.multiplier, {}, "NotAnInteger",
                    "Invalid value: " + std::to_string(most) + " pods: must be " + kWholeNumber);
    leaf.role = shape_->roles.size();
    PodRole& role = role_of(rule, leaf.name.empty() ? "main" : leaf.name, leaf.count);
    role.counted = replicas.has_value();
    add_tests(scope_, rule.classifier, out_.classifiers.emplace_back(of_group_));
    cut(rule, role, leaf);
    if (!role.has_count()) leaf.count = 0;
  }

  PodRole& role_of(const GroupRule& rule, const std::string& name, std::int64_t count) {
    if (!templated_) return add_given_role(*shape_, name);
    return add_declared_role(scope_, rule, *shape_, name, count, !names_queue_);
  }

  void cut(const GroupRule& rule, PodRole& role, GroupDraft& leaf) {
    const SegmentRule& asked = rule.segments;
    const std::optional<std::int64_t> size = scope_.count(asked.size);
    if (!size) return;
    const Scope::Found found = scope_.first(asked.size);
    if (*size == 0)
      scope_.refuse(asked.size, found, "SegmentSize",
                    "Invalid value: \"0\": a segment has at least 1 pod");
    if (leaf.count == 0 || leaf.min_pods > leaf.count) return;
    const Cursor field = in_.at(found.datum.value, scope_.field(found.path));
    const std::string label(asked.index_label.empty() && in_.kind != nullptr ? in_.kind->index_label
                                                                             : asked.index_label);
    if (label.empty())
      return field.warn(with_code("NoIndexLabel", "has no effect: ResourceInterface " +
                                                      scope_.document.name +
                                                      " names no segments.indexLabel"));
    if (leaf.count > *size * kMostSegments)
      scope_.refuse(asked.size, found, "TooManySegments",
                    "Too many: " + std::to_string(leaf.count) + " pods make more than " +
                        std::to_string(kMostSegments) + " segments");
    role.pods.index = {label, "", 0, asked.index_offset};
    role.counted = true;
    cut_segments(in_, role, leaf, *size, leaf.name.empty() ? "segment-" : leaf.name + "-", field);
    mark_segments(leaf, *size, levels(asked.levels));
    for (GroupDraft& segment : leaf.children) {
      if (segment.name.size() > kLongestLabel) segment.name = dns_label(segment.name);
      claim(subgroup_names_, rule, segment.name);
    }
  }

  Scope& scope_;
  Reading& in_;
  DeclaredTrees out_;
  Names group_names_;
  std::int64_t groups_ = 0;
  const LevelRule* same_rule_ = nullptr;  // the last one that is the same for all items
  SharedTopology same_levels_;

  // Of the tree that is being built.
  SharedShape shape_;
  Names subgroup_names_;
  Classifier of_group_;
  bool templated_ = false, names_queue_ = false;
};

}  // namespace

DeclaredTrees declared_trees(Scope& scope) { return TreeBuilder(scope).build(); }

}  // namespace tessera::ingest
