// SPDX-License-Identifier: Apache-2.0
#include "ingest/drafts/tree_annotations.h"

#include <algorithm>
#include <memory>
#include <set>

#include "ingest/fields/field_errors.h"
#include "topology/nodes/integer.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

constexpr std::string_view kTreeDomain = ".kai.scheduler/";
/// The first three in the order of TopologyPart.
constexpr std::string_view kTreeWords[] = {"topology-name", "topology-required",
                                           "topology-preferred", "min-pods", "min-subgroups"};

class TreeAnnotator {
 public:
  TreeAnnotator(Reading& in, GangShape& shape, std::vector<ValueSource>* sources)
      : in_(in),
        shape_(shape),
        sources_(sources),
        annotated_(std::any_of(in.header->annotations.begin(), in.header->annotations.end(),
                               [](const auto& each) { return is_tree_annotation(each.first); })) {}

  void run() {
    if (declared() && (!shape_.root.topology || shape_.root.topology->empty())) {
      set(shape_.root, "root", TopologyPart::kRequired, in_.annotation(kKaiRequired));
      set(shape_.root, "root", TopologyPart::kPreferred, in_.annotation(kKaiPreferred));
    }
    if (declared() || annotated_) visit(shape_.root, "root", nullptr);
  }

 private:
  bool declared() const { return sources_ != nullptr; }

  /// `named`: of the nearest group above that names a topology.
  void visit(GroupDraft& group, const std::string& path, SharedTopology named) {
    const SharedTopology before = group.topology;
    const bool changed = annotated_ && annotate(group, path);
    if (group.topology && !group.topology->asked.topology.empty()) named = group.topology;
    if (group.topology && (declared() || group.topology != before))
      group.topology = with_name(group.topology, named);
    if (declared() || changed) check_minimum(group, path);
    for (GroupDraft& child : group.children) visit(child, path + "." + child.name, named);
  }

  bool annotate(GroupDraft& group, const std::string& path) {
    bool any = false;
    for (std::size_t w = 0; w < std::size(kTreeWords); ++w) {
      const auto found =
          in_.header->annotations.find(std::string(kTreeWords[w]).append(kTreeDomain).append(path));
      if (found == in_.header->annotations.end()) continue;
      any = true;
      if (&group != &shape_.root || kTreeWords[w] == "min-subgroups") shape_.flat_in_kai = false;
      const Cursor field = in_.annotation(found->first);
      if (kTreeWords[w].starts_with("min-")) {
        set_minimum(group, kTreeWords[w] == "min-pods", field);
        note(path, field);
      } else {
        set(group, path, static_cast<TopologyPart>(w), field);
      }
    }
    return any;
  }

  void set(GroupDraft& group, const std::string& path, TopologyPart part, const Cursor& field) {
    if (field.scalar().empty()) return;
    auto made =
        std::make_shared<WrittenTopology>(group.topology ? *group.topology : WrittenTopology());
    set_part(in_, *made, part, field);
    group.topology = std::move(made);
    note(path, field);
  }

  void note(std::string path, const Cursor& field) {
    if (!declared() || !in_.input.explains) return;
    std::replace(path.begin(), path.end(), '.', '/');
    sources_->push_back({path.erase(0, std::size("root")), "annotation",
                         std::string(field.scalar()), "", field.path});
  }

  static void set_minimum(GroupDraft& group, bool pods, const Cursor& field) {
    if (pods != group.is_leaf())
      return field.refuse(
          with_code("Misplaced", pods ? "Forbidden: this group has subgroups: use min-subgroups"
                                      : "Forbidden: this is a leaf: use min-pods"));
    const std::optional<std::int64_t> least = topology::parse_digits(field.scalar());
    if (!least || *least > INT32_MAX)
      return field.invalid(
          with_code("NotAnInteger", "must be a whole number from 0 to 2147483647"));
    group.min_pods = pods ? *least : 0;
    if (!pods) group.min_children = least;
  }

  void check_minimum(const GroupDraft& group, const std::string& path) const {
    const bool leaf = group.is_leaf();
    const std::int64_t least = leaf ? group.min_pods : group.children_needed(),
                       all = leaf ? group.count : std::ssize(group.children);
    if (least <= all || (leaf && !shape_.roles[group.role].has_count())) return;
    in_.root.refuse(with_code(
        leaf ? "MinimumAboveCount" : "MinimumAboveChildren",
        "Invalid value: " + path + " needs " +
            (leaf ? counted(least, "pod", "pods") : counted(least, "subgroup", "subgroups")) +
            " and has " + std::to_string(all)));
  }

  SharedTopology with_name(const SharedTopology& own, const SharedTopology& named) {
    if (own->empty() || own == named) return own->empty() ? nullptr : own;
    if (last_asked_ == std::pair(own, named)) return last_;  // segments share their levels
    last_asked_ = {own, named};
    auto made = std::make_shared<WrittenTopology>(*own);
    if (named) {
      made->asked.topology = named->asked.topology;
      made->places.topology = named->places.topology;
    } else if (const std::optional<Cursor> name = default_topology(in_)) {
      set_part(in_, *made, TopologyPart::kName, *name);
    } else {
      in_.context.warnings.push_back(
          {ErrorCode::kInvalidInput, kNoTopologyNamed,
           own->asked.required ? own->places.required : own->places.preferred});
      made = nullptr;
    }
    return last_ = made;
  }

  Reading& in_;
  GangShape& shape_;
  std::vector<ValueSource>* const sources_;
  const bool annotated_;
  std::pair<SharedTopology, SharedTopology> last_asked_;
  SharedTopology last_;
};

void list_keys(const GroupDraft& group, const std::string& path, std::vector<std::string>& keys) {
  if (keys.size() > FieldReader::kMostEntries) return;
  for (const std::string_view word : kTreeWords)
    keys.push_back(std::string(word).append(kTreeDomain).append(path));
  for (const GroupDraft& child : group.children) list_keys(child, path + "." + child.name, keys);
}

}  // namespace

bool is_tree_annotation(std::string_view key) {
  return (key.starts_with("topology-") || key.starts_with("min-")) &&
         key.find(kTreeDomain) != std::string_view::npos;
}

void annotate_tree(Reading& in, GangShape& shape) {
  if (in.kai()) TreeAnnotator(in, shape, nullptr).run();
}

void settle_declared_tree(Reading& in, GangShape& shape, std::vector<ValueSource>& sources) {
  TreeAnnotator(in, shape, &sources).run();
}

void warn_unused_tree_annotations(Reading& in) {
  if (in.gangs.empty() || !in.gangs[0].invalid.empty()) return;
  std::vector<std::string> keys;
  std::set<std::string_view> read;
  for (const auto& [key, value] : in.header->annotations) {
    if (!is_tree_annotation(key)) continue;
    if (keys.empty()) {
      for (const GangDraft& gang : in.gangs) list_keys(gang.shape->root, "root", keys);
      read.insert(in.findings.annotations_read.begin(), in.findings.annotations_read.end());
    }
    if (read.contains(key)) continue;
    const Error unused = in.annotation(key).fault(
        in.kai() ? with_code("UnknownPath", "has no effect: it names no group of this workload" +
                                                in.context.speller.did_you_mean(key, keys))
                 : "has no effect under Kueue's rules");
    if (in.keeps_levels() && key.starts_with("topology-required.") && !value.empty()) {
      for (GangDraft& gang : in.gangs) gang.unmet_levels.push_back(unused);
    } else {
      in.context.warnings.push_back(unused);
    }
  }
}

void set_part(Reading& in, WrittenTopology& topology, TopologyPart part, const Cursor& field) {
  if (part == TopologyPart::kName) {
    topology.asked.topology = field.scalar();
    topology.places.topology = field.fault({}).where;
    return;
  }
  const bool required = part == TopologyPart::kRequired;
  (required ? topology.asked.required : topology.asked.preferred) = level_at(in, field);
  (required ? topology.places.required : topology.places.preferred) = field.fault({}).where;
}

}  // namespace tessera::ingest
