// SPDX-License-Identifier: Apache-2.0
// Volumes: the VolumeIndex of a cluster, the pods that use each claim, and the objects that must be
// read again when one of these changes. Mirror owns it.
#pragma once

#include <set>
#include <unordered_map>

#include "ingest/objects/volumes.h"
#include "server/kubernetes/ports/resource.h"

namespace tessera::kubernetes {

class Volumes {
 public:
  /// The kinds that cannot be listed, each with whether Tessera lacks the permission.
  using Unreadable = ingest::VolumeIndex::Unknown;

  static const std::vector<Resource>& resources();

  /// An absent value erases the object. Returns the readers whose answers may have changed.
  std::set<std::string> put(const Resource& resource, const Name& name, reader::Value object);
  /// Returns true if that has changed.
  bool set_unreadable(const Unreadable& resources) { return index_.set_unknown(resources); }
  /// Notes whether a pod runs with a claim. Returns readers, as put() does.
  std::set<std::string> use(const Name& claim, const std::string& pod, bool runs);
  /// `reader` names the object that asks.
  ingest::VolumeIndex::Access access(const Name& claim, std::int64_t pods,
                                     const std::string& reader);
  /// Returns a pod that runs with the claim, or an empty text.
  std::string user_of(const Name& claim) const;
  /// Forgets all readers, and returns them.
  std::set<std::string> forget();

 private:
  std::set<std::string> take_readers(const Name& name);

  ingest::VolumeIndex index_;
  std::unordered_map<std::string, std::set<std::string>> users_;    // These are pods, by claim.
  std::unordered_map<std::string, std::set<std::string>> readers_;  // They are by Name::key().
};

}  // namespace tessera::kubernetes
