// SPDX-License-Identifier: Apache-2.0
// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/volumes.h"

#include <ranges>

#include "ingest/objects/node_filter_reader.h"

namespace tessera::ingest {
namespace {

using reader::Value;
using topology::AskedText;
using topology::LabelOperator;
using Phase = VolumeObject::Phase;

constexpr const char *kClaims = "persistentvolumeclaims", *kVolumes = "persistentvolumes",
                     *kClasses = "storageclasses.storage.k8s.io";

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

std::vector<std::string> volume_claims(Value metadata, Value spec, bool with_ephemeral) {
  std::vector<std::string> names;
  for (Value volume = spec["volumes"].first(); volume; volume = volume.next()) {
    if (const Value claim = volume["persistentVolumeClaim"])
      names.emplace_back(claim["claimName"].text());
    if (with_ephemeral && volume["ephemeral"])
      names.push_back(
          std::string(metadata["name"].text()).append("-").append(volume["name"].text()));
  }
  return names;
}

VolumeIndex::VolumeIndex(const std::vector<VolumeObject>& all)
    : unknown_{{kClaims, true}, {kVolumes, true}, {kClasses, true}} {
  for (const VolumeObject& each : all) {
    const std::string& kind = std::get<0>(each.key);
    if (kind != kVolumeClaimKind) unknown_.erase(kind == kVolumeKind ? kVolumes : kClasses);
    if (each.phase != Phase::kNotCreated) unknown_.erase(kClaims);
    put(each);
  }
}

void VolumeIndex::put(VolumeObject object) {
  const VolumeObject::Key key = object.key;
  objects_.insert_or_assign(key, std::move(object));
}

bool VolumeIndex::set_unknown(const Unknown& resources) {
  return std::exchange(unknown_, resources) != resources;
}

const VolumeObject* VolumeIndex::find(std::string_view kind, const std::string& namespace_name,
                                      const std::string& name) const {
  const auto found = objects_.find({std::string(kind), namespace_name, name});
  return found == objects_.end() ? nullptr : &found->second;
}

std::string VolumeIndex::unless_unknown(const std::string& resource, const char* fault) const {
  const auto lasts = unknown_.find(resource);
  if (lasts == unknown_.end()) return fault;
  return lasts->second ? "" : "is not known while " + resource + " cannot be listed";
}

VolumeIndex::Access VolumeIndex::access(const std::string& namespace_name, const std::string& claim,
                                        std::int64_t pods) const {
  const VolumeObject* own = find(kVolumeClaimKind, namespace_name, claim);
  Access out = access_to(own);
  out.is_for_one_pod = own != nullptr && own->is_for_one_pod;
  if (out.fault.empty() && out.is_for_one_pod && pods > 1)
    out.fault = "is ReadWriteOncePod, but several pods mount it";
  return out;
}

VolumeIndex::Access VolumeIndex::access_to(const VolumeObject* claim) const {
  if (claim == nullptr) return {.fault = unless_unknown(kClaims, "does not exist"), .awaited = ""};
  if (claim->phase == Phase::kDeleted) return {.fault = "is being deleted", .awaited = ""};
  const VolumeObject* volume = find(kVolumeKind, "", claim->volume);
  if (claim->phase == Phase::kBound) {
    if (volume != nullptr) return {.nodes = volume->nodes, .is_bound = true};
    return {.fault = claim->volume.empty() ? "" : unless_unknown(kVolumes, "has no volume"),
            .is_bound = true,
            .awaited = claim->volume};
  }
  const VolumeObject* of_class = find(kStorageClassKind, "", claim->storage_class);
  if (of_class != nullptr && of_class->binds_late && claim->volume.empty())
    return {.nodes = of_class->nodes, .awaited = claim->storage_class};
  // A claim that is applied together with its job is bound soon.
  if (claim->phase == Phase::kNotCreated)
    return {.nodes = volume == nullptr ? std::nullopt : volume->nodes, .awaited = claim->volume};
  return {.fault = unless_unknown(kClasses, "is not bound"), .awaited = claim->storage_class};
}

std::string volume_refusal(const std::string& claim, const std::string& fault) {
  return "spec.volumes: the volume claim " + claim + " " + fault;
}

}  // namespace tessera::ingest
