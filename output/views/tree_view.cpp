// SPDX-License-Identifier: Apache-2.0
#include "output/views/tree_view.h"

#include <functional>
#include <map>
#include <nlohmann/json.hpp>

#include "ingest/fields/field_text.h"
#include "output/json/pod_set_json.h"
#include "topology/nodes/integer.h"
#include "topology/text/printable.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

using ingest::GroupDraft;

class GangTreeView {
 public:
  explicit GangTreeView(const ingest::GangDraft& gang) : gang_(gang), shape_(*gang.shape) {
    for (const ingest::GangMember& each : gang.members)
      pods_[each.leaf].push_back(each.pod->header.name);
  }

  std::string rule() const {
    if (gang_.declared) return "ResourceInterface/" + gang_.declared->interface;
    return gang_.kind == nullptr ? "Default" : std::string("BuiltIn/").append(gang_.kind->kind);
  }
  const char* dialect() const {
    if (gang_.origin.kind == ingest::kSlurmJobKind) return "slurm";
    return gang_.dialect == config::Dialect::kKai ? "kai" : "kueue";
  }

  nlohmann::ordered_json json(const GroupDraft& group) const {
    nlohmann::ordered_json out = object_for(11);
    out["name"] = group.name;
    if (group.segment) out["segment"] = *group.segment;
    if (counts_pods(group))
      out[group.segment_size > 0 && group.min_children ? "minPodsInSegments" : "minPods"] =
          group.min_pods;
    if (counts_children(group)) out["minChildren"] = group.children_needed();
    if (group.segment_size > 0) out["segmentSize"] = group.segment_size;
    if (group.topology) {
      const solver::GroupTopology& asked = group.topology->asked;
      nlohmann::ordered_json& levels = out["topology"] = object_for(3);
      if (!asked.topology.empty()) levels["topology"] = asked.topology;
      if (asked.required) levels["required"] = asked.required->view();
      if (asked.preferred) levels["preferred"] = asked.preferred->view();
    }
    if (group.exclusive.level)
      out["exclusive"] = {
          {"level", group.exclusive.level->view()},
          {"scope", solver::kScopeNames[static_cast<std::size_t>(group.exclusive.scope)]}};
    if (group.spread.level)
      out["spread"] = {{"level", group.spread.level->view()}, {"most", group.spread.most}};
    if (group.max_domains.level)
      out["maxDomains"] = {{"level", group.max_domains.level->view()},
                           {"most", group.max_domains.most}};
    if (group.is_leaf()) add_role(group, out);
    for (const GroupDraft& child : group.children) out["children"].push_back(json(child));
    return out;
  }

  static std::string minimum(const GroupDraft& group) {
    const std::string pods = counts_pods(group) ? counted(group.min_pods, "pod", "pods") : "";
    return !counts_children(group) ? pods
                                   : counted(group.children_needed(), "group", "groups") +
                                         (pods.empty() ? "" : ", ") + pods;
  }

  /// Without a count: the given pods.
  std::int64_t pods(const GroupDraft& group) const {
    std::int64_t all = 0;
    for_each_group(group, [&](const GroupDraft& each) {
      if (each.is_leaf())
        all += !shape_.roles[each.role].has_count() && pods_.contains(&each)
                   ? std::ssize(pods_.at(&each))
                   : each.count;
    });
    return all;
  }

  std::string levels(const GroupDraft& group) const {
    std::vector<std::string> parts;
    const solver::GroupTopology asked =
        group.topology ? group.topology->asked : solver::GroupTopology();
    if (asked.required) parts.push_back("required " + asked.required->str());
    if (asked.preferred) parts.push_back("preferred " + asked.preferred->str());
    if (group.prefers_near && !group.topology)
      parts.emplace_back("preferred the level above the host");
    if (group.exclusive.level) parts.push_back("exclusive " + group.exclusive.level->str());
    if (group.spread.level) parts.push_back("spread over " + group.spread.level->str());
    if (group.max_domains.level)
      parts.push_back("at most " + std::to_string(group.max_domains.most) + " of " +
                      group.max_domains.level->str());
    if (group.is_leaf()) {
      const solver::TopologyRequest& request = shape_.roles[group.role].pods.topology;
      for (const solver::SliceLayer& layer : request.layers)
        parts.push_back("slices of " + std::to_string(layer.size) + " in " + layer.level.str());
      if (request.balance) parts.push_back("balanced over " + request.balance->str());
    }
    return (asked.topology.empty() ? "" : asked.topology + ": ") + joined(parts);
  }

 private:
  static bool counts_pods(const GroupDraft& group) { return group.is_leaf() || group.min_pods > 0; }
  static bool counts_children(const GroupDraft& group) {
    return !counts_pods(group) || group.min_children;
  }

  void add_role(const GroupDraft& leaf, nlohmann::ordered_json& out) const {
    const ingest::PodRole& role = shape_.roles[leaf.role];
    if (role.has_count()) out["count"] = leaf.count;
    out["role"] = role.pods.name;
    if (const auto& rule = role.pods.index) {
      nlohmann::ordered_json& index = out["index"] = object_for(4);
      index["label"] = rule->label;
      index["offset"] = rule->offset;
      if (!rule->sub_label.empty()) {
        index["subLabel"] = rule->sub_label;
        index["subCount"] = rule->sub_count;
      }
    }
    for (const solver::SliceLayer& layer : role.pods.topology.layers)
      out["slices"].push_back({{"level", layer.level.view()}, {"size", layer.size}});
    if (!role.given) out["request"] = amounts_json(role.pods.request);
    out["pods"] = pods_.contains(&leaf) ? pods_.at(&leaf) : std::vector<std::string_view>();
  }

  const ingest::GangDraft& gang_;
  const ingest::GangShape& shape_;
  std::map<const GroupDraft*, std::vector<std::string_view>> pods_;
};

}  // namespace

void for_each_path(const GroupDraft& group,
                   const std::function<void(const GroupDraft&, const std::string&)>& visit,
                   const std::string& path) {
  visit(group, path);
  for (const GroupDraft& child : group.children)
    for_each_path(child, visit, path == "." ? child.name : path + "/" + child.name);
}

nlohmann::ordered_json gang_tree_json(const ShownGang& gang) {
  const ingest::GangDraft& draft = gang.draft;
  const GangTreeView view(draft);
  nlohmann::ordered_json out = object_for(15);
  out["apiVersion"] = "tessera.dev/v1alpha1";
  out["kind"] = "GangTree";
  out["workload"] = gang.workload.key();
  out["origin"] = lower_case(draft.origin.kind) + "/" + draft.origin.name;
  out["replica"] = draft.number;
  out["rule"] = view.rule();
  out["group"] = draft.declared ? draft.declared->group : "";
  out["dialect"] = view.dialect();
  out["owner"] = owner_json(*draft.header);
  out["queue"] = gang.workload.queue;
  out["priorityClass"] = gang.workload.priority_class;
  out["preemptibility"] = draft.kai.preemptibility;
  if (!draft.kai.preemption_delay.empty()) out["preemptionDelay"] = draft.kai.preemption_delay;
  if (!draft.kai.staleness.empty()) out["stalenessGracePeriod"] = draft.kai.staleness;
  out["tree"] = view.json(draft.shape->root);
  if (!draft.declared) return out;
  for (const ingest::ValueSource& each : draft.declared->sources) {
    out["sources"].push_back({{"group", each.group.empty() ? "." : each.group},
                              {"field", each.field},
                              {"value", each.value},
                              {"path", each.path},
                              {"from", each.from}});
  }
  return out;
}

void write_source_table(const std::vector<ShownGang>& gangs, bool headers, const TextSink& out) {
  const auto rows = [&](const std::function<void(std::vector<std::string>)>& add) {
    for (const ShownGang& gang : gangs) {
      if (!gang.draft.declared) continue;
      for (const ingest::ValueSource& each : gang.draft.declared->sources) {
        add({gang.draft.origin.display(), each.group.empty() ? "." : each.group, each.field,
             each.value, each.path,
             each.path.empty() && each.from.empty() ? "the document" : each.from});
      }
    }
  };
  stream_table({{"WORKLOAD"}, {"GROUP"}, {"FIELD"}, {"VALUE"}, {"PATH"}, {"FROM"}}, headers, rows,
               out);
}

void write_tree_table(const std::vector<ShownGang>& gangs, bool headers, const TextSink& out) {
  const auto rows = [&](const std::function<void(std::vector<std::string>)>& add) {
    for (const ShownGang& gang : gangs) {
      const GangTreeView view(gang.draft);
      const std::string name = gang.draft.origin.display();
      for_each_path(gang.draft.shape->root, [&](const GroupDraft& group, const std::string& path) {
        std::string rule = path == "." ? view.rule() + " (" + view.dialect() + ")" : "";
        if (group.segment_size > 0)
          rule += (rule.empty() ? "segments of " : ", segments of ") +
                  std::to_string(group.segment_size);
        add({gang.workload.namespace_name, name, path, GangTreeView::minimum(group),
             std::to_string(view.pods(group)), view.levels(group), rule});
      });
    }
  };
  stream_table({{"NAMESPACE"},
                {"WORKLOAD"},
                {"GROUP"},
                {"MINIMUM"},
                {"PODS", Table::Align::kRight},
                {"TOPOLOGY"},
                {"RULE"}},
               headers, rows, out);
}

void write_tree_graph(const std::vector<ShownGang>& gangs, const TextSink& out) {
  const auto line = [](const std::string& text) {
    const std::string escaped = ingest::in_quotes(text);
    return text.empty() ? text : escaped.substr(1, escaped.size() - 2) + "\\n";
  };
  out("digraph gangs {\n  rankdir=LR;\n  node [shape=box];\n");
  std::size_t nodes = 0;
  for (const ShownGang& gang : gangs) {
    const GangTreeView view(gang.draft);
    std::map<const GroupDraft*, std::string> parents;
    std::string text;
    for_each_group(gang.draft.shape->root, [&](const GroupDraft& group) {
      const std::string id = "g" + std::to_string(nodes++);
      text += "  " + id + " [label=\"" +
              line(group.name.empty() ? gang.workload.key() : group.name) +
              line(counted(view.pods(group), "pod", "pods") + ", needs " +
                   GangTreeView::minimum(group)) +
              line(view.levels(group)) + "\"];\n";
      if (parents.contains(&group)) text += "  " + parents[&group] + " -> " + id + ";\n";
      for (const GroupDraft& child : group.children) parents[&child] = id;
    });
    out(text);
  }
  out("}\n");
}

}  // namespace tessera::output
