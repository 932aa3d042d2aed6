// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/volumes.h"

#include <utility>

namespace tessera::ingest {
namespace {

using reader::Value;
using Phase = VolumeObject::Phase;

constexpr const char *kClaims = "persistentvolumeclaims", *kVolumes = "persistentvolumes",
                     *kClasses = "storageclasses.storage.k8s.io";

}  // namespace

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
