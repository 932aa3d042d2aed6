// SPDX-License-Identifier: Apache-2.0
// HyperNode: each node gets a label for each HyperNode above it. A node that is in none is outside
// the topology.
#include <re2/re2.h>

#include <map>
#include <utility>

#include "ingest/drafts/cursor.h"
#include "ingest/drafts/volcano_requests.h"
#include "ingest/drafts/workload_kind.h"
#include "ingest/fields/fields.h"

namespace tessera::ingest {
namespace {

class HyperNodes {
 public:
  explicit HyperNodes(ReadContext& context) : context_(context), nodes_(context.inventory.nodes) {}

  /// Lower tiers come first.
  void add(const ObjectHeader& header, const Cursor& spec, topology::Symbol label) {
    NodeList all;
    for (const Cursor& member : spec.list("members")) {
      const Cursor selector = member.map("selector");
      if (member.text("type", {"Node", "HyperNode"}) != "HyperNode") {
        select(header, selector, all);
      } else if (const auto below = members_.find(selector.map("exactMatch").text("name"));
                 below != members_.end()) {
        all.insert(all.end(), below->second.begin(), below->second.end());
      } else {
        selector.warn("must name a HyperNode of a lower tier by exactMatch: it adds no nodes");
      }
    }
    const topology::Symbol name(header.name);
    bool told = false;
    for (topology::NodeRecord* node : all) {
      const std::optional<topology::Symbol> other = node->labels.find(label);
      if (!other) {
        node->labels.set(label, name);
        members_[header.name].push_back(node);
      } else if (*other != name && !std::exchange(told, true)) {
        spec["members"].invalid("node " + node->name.str() + " is in HyperNode " + other->str() +
                                " of the same tier");
      }
    }
    members_.try_emplace(header.name);
  }

 private:
  using NodeList = std::vector<topology::NodeRecord*>;

  void select(const ObjectHeader& header, const Cursor& selector, NodeList& out) {
    if (const auto labels =
            read_label_selector(context_, header, selector.value, "labelMatch", selector.path)) {
      for (topology::NodeRecord& node : nodes_) {
        if (labels->matches(node.labels)) out.push_back(&node);
      }
      return;
    }
    const Cursor written = selector.map("regexMatch")["pattern"];
    const RE2 pattern(written ? std::string(written.scalar())
                              : "^" + RE2::QuoteMeta(selector.map("exactMatch").text("name")) + "$",
                      RE2::Quiet);
    if (!pattern.ok()) return written.invalid(pattern.error());
    // Nodes are sorted by name, so a pattern that is anchored at both ends bounds the search.
    const std::string& text = pattern.pattern();
    std::string low, high;
    const bool bounded = text.starts_with('^') && text.ends_with('$') &&
                         text.find('|') == std::string::npos &&
                         pattern.PossibleMatchRange(&low, &high, 256);
    auto node = std::partition_point(
        nodes_.begin(), nodes_.end(),
        [&](const topology::NodeRecord& each) { return bounded && each.name.view() < low; });
    for (; node != nodes_.end() && (!bounded || node->name.view() <= high); ++node) {
      const re2::StringPiece host(node->name.view().data(), node->name.view().size());
      if (RE2::PartialMatch(host, pattern)) out.push_back(&*node);
    }
  }

  ReadContext& context_;
  std::vector<topology::NodeRecord>& nodes_;
  std::map<std::string, NodeList> members_;
};

void add_hyper_node_topology(ReadContext& context, const WorkloadKind& kind) {
  constexpr std::int64_t kHighestTier = 14;  // a topology has 16 levels at most
  RuleFindings findings{context};
  std::map<std::int64_t, std::vector<const JobObject*>> tiers;
  for (const JobObject& object : context.references) {
    if (object.kind != &kind) continue;
    const Cursor tier = Cursor(findings, object.header, object.root(), "")["spec"]["tier"];
    const std::int64_t number = tier.value.integer().value_or(-1);
    if (number >= 0 && number <= kHighestTier) {
      tiers[number].push_back(&object);
    } else {
      tier.invalid("must be a number from 0 to " + std::to_string(kHighestTier));
    }
  }
  HyperNodes all(context);
  topology::TopologySpec made{std::string(kHyperNodeTopology), {}};
  for (const auto& [tier, objects] : tiers) {
    topology::TopologyLevel level{topology::Symbol(tier_label(tier)), {}, {}};
    for (const JobObject* object : objects) {
      const Cursor spec(findings, object->header, object->root()["spec"], "spec");
      if (level.alias.empty()) level.alias = spec.text("tierName");
      all.add(object->header, spec, level.label);
    }
    made.levels.insert(made.levels.begin(), std::move(level));
  }
  if (!tiers.empty())
    context.kai_topologies.push_back(std::move(made));  // these end at the nodes too
  context.errors.insert(context.errors.end(), findings.invalid.begin(), findings.invalid.end());
}

}  // namespace

void register_hyper_node(WorkloadKinds& kinds) {
  kinds.push_back({.group = "topology.volcano.sh",
                   .kind = "HyperNode",
                   .versions = {"v1alpha1"},
                   .fields = R"(@object status spec{
        members[selector{exactMatch{name} labelMatch{@selector} regexMatch{pattern}} type] tier
        tierName})",
                   .namespaced = false,
                   .owns = Owns::kNothing,
                   .prepare = add_hyper_node_topology});
}

}  // namespace tessera::ingest
