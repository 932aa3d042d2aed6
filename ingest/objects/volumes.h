// SPDX-License-Identifier: Apache-2.0
// PersistentVolumeClaims, PersistentVolumes and StorageClasses, as far as they restrict the nodes
// of a pod. Every mode decides here what a pod may do with a claim.
#pragma once

#include <map>

#include "ingest/devices/records.h"
#include "model/document/value.h"

namespace tessera::ingest {

inline constexpr std::string_view kVolumeClaimKind = "PersistentVolumeClaim",
                                  kVolumeKind = "PersistentVolume",
                                  kStorageClassKind = "StorageClass";

inline bool is_volume_kind(std::string_view kind) {
  return kind == kVolumeClaimKind || kind == kVolumeKind || kind == kStorageClassKind;
}

struct VolumeObject {
  using Key = std::tuple<std::string, std::string, std::string>;  // Kind, namespace and name.
  enum class Phase : std::uint8_t { kNotCreated, kPending, kBound, kDeleted };

  Key key;
  std::optional<NodeTerms> nodes = {};  // These can use a volume, or those of a class.
  bool binds_late = false;              // A class has WaitForFirstConsumer.
  // The rest is that of a claim.
  std::string volume = {}, storage_class = {};
  Phase phase = Phase::kNotCreated;
  bool is_for_one_pod = false;  // Its access mode is ReadWriteOncePod.
};

/// Returns the names of the claims that a pod or a template mounts.
std::vector<std::string> volume_claims(reader::Value metadata, reader::Value spec,
                                       bool with_ephemeral);

class VolumeIndex {
 public:
  struct Access {
    std::string fault = {};  // It says why no pod can use the claim now.
    std::optional<NodeTerms> nodes = {};
    bool is_bound = false, is_for_one_pod = false;
    /// Unless the claim is usable, another volume or class of this name may change the answer.
    std::optional<std::string> awaited = {};
  };
  /// The resources that are not known, each with whether that lasts. Such a kind is left to
  /// kube-scheduler. For any other, a pod waits until the kind is known.
  using Unknown = std::map<std::string, bool>;

  VolumeIndex() = default;
  /// A kind of which no API server has made any of these objects is taken to be left out.
  explicit VolumeIndex(const std::vector<VolumeObject>& all);

  void put(VolumeObject object);
  void erase(const VolumeObject::Key& key) { objects_.erase(key); }
  /// Returns true if that has changed.
  bool set_unknown(const Unknown& resources);

  /// `pods` are made from one template at once.
  Access access(const std::string& namespace_name, const std::string& claim,
                std::int64_t pods = 1) const;

 private:
  const VolumeObject* find(std::string_view kind, const std::string& namespace_name,
                           const std::string& name) const;
  Access access_to(const VolumeObject* claim) const;
  std::string unless_unknown(const std::string& resource, const char* fault) const;

  std::map<VolumeObject::Key, VolumeObject> objects_;
  Unknown unknown_;
};

/// Returns the message that makes a gang Invalid.
std::string volume_refusal(const std::string& claim, const std::string& fault);

/// The node affinities of a pod's volumes may combine to so many terms.
inline constexpr std::size_t kMostVolumeTerms = 64;
inline constexpr const char* kVolumeTermsRefusal =
    "spec.volumes: their node affinities combine to more than 64 terms";

}  // namespace tessera::ingest
