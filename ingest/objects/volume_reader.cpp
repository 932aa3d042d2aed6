// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/volume_reader.h"

#include <ranges>

#include "ingest/objects/node_filter_reader.h"
#include "ingest/objects/volumes.h"

namespace tessera::ingest {
namespace {

using reader::Value;
using topology::AskedText;
using topology::LabelOperator;
using Phase = VolumeObject::Phase;

std::optional<NodeTerms> allowed_topologies(Value storage_class) {
  NodeTerms terms;
  for (Value term = storage_class["allowedTopologies"].first(); term; term = term.next()) {
    if (term["matchLabelExpressions"].size() == 0) continue;
    auto& rules = terms.emplace_back().expressions;
    for (Value rule = term["matchLabelExpressions"].first(); rule; rule = rule.next()) {
      rules.push_back({AskedText(rule["key"].text()), LabelOperator::kIn, {}});
      for (Value value = rule["values"].first(); value; value = value.next())
        rules.back().values.emplace_back(value.text());
    }
  }
  return terms.empty() ? std::nullopt : std::optional(terms);
}

/// Older volumes name their zones in labels, separated by "__". kube-scheduler does not apply these
/// to a node without a zone.
std::optional<NodeTerms> labelled_zones(Value volume) {
  constexpr std::string_view kZone = "topology.kubernetes.io/zone", kSeparator = "__";
  const Value labels = volume["metadata"]["labels"];
  const std::string_view zones =
      (labels[kZone] ? labels[kZone] : labels["failure-domain.beta.kubernetes.io/zone"]).text();
  if (zones.empty()) return std::nullopt;
  topology::LabelRequirement listed{AskedText(kZone), LabelOperator::kIn, {}};
  for (const auto zone : std::views::split(zones, kSeparator))
    listed.values.emplace_back(std::string_view(zone));
  return NodeTerms{{{listed}, {}}, {{{listed.key, LabelOperator::kDoesNotExist, {}}}, {}}};
}

Phase phase_of(Value claim) {
  if (!claim["metadata"]["deletionTimestamp"].text().empty()) return Phase::kDeleted;
  const std::string_view phase = claim["status"]["phase"].text();
  return phase.empty() ? Phase::kNotCreated : phase == "Bound" ? Phase::kBound : Phase::kPending;
}

}  // namespace

void read_volume_object(ReadContext& context, const ObjectHeader& header, Value root) {
  const Value spec = root["spec"];
  VolumeObject read{{header.kind, header.namespace_name, header.name}};
  if (header.kind == kStorageClassKind) {
    read.binds_late = root["volumeBindingMode"].text() == "WaitForFirstConsumer";
    read.nodes = allowed_topologies(root);
  } else if (header.kind == kVolumeKind) {
    read.nodes = read_node_selector(context, header, spec["nodeAffinity"]["required"],
                                    "spec.nodeAffinity.required");
    if (!read.nodes) read.nodes = labelled_zones(root);
  } else {
    read.volume = spec["volumeName"].text();
    read.storage_class = spec["storageClassName"].text();
    read.phase = phase_of(root);
    read.is_for_one_pod = spec["accessModes"].first().text() == "ReadWriteOncePod";
  }
  context.volume_objects.push_back(std::move(read));
}

}  // namespace tessera::ingest
