// SPDX-License-Identifier: Apache-2.0
// Volumes: the PersistentVolumeClaims, PersistentVolumes and StorageClasses of a cluster, as far as
// they restrict the nodes of a pod. Mirror owns it.
#pragma once

#include <map>
#include <set>
#include <unordered_map>

#include "model/document/value.h"
#include "server/kubernetes/ports/resource.h"

namespace tessera::kubernetes {

class Volumes {
 public:
  struct Access {
    std::string fault = {};  // It says why no pod can use the claim now, as in "does not exist".
    std::string terms = {};  // These are nodeSelectorTerms in JSON, or empty for any node.
    bool bound = false;
    bool single = false;    // Its access mode is ReadWriteOncePod.
    std::string user = {};  // This pod runs with such a claim.
  };

  /// The kinds that cannot be listed, each with whether Tessera lacks the permission. Such a kind
  /// is left to kube-scheduler. For any other, a pod waits until the list works again.
  using Unreadable = std::map<std::string, bool>;

  static const std::vector<Resource>& resources();

  /// An absent value erases the object. Returns the readers whose answers may have changed.
  std::set<std::string> put(const Resource& resource, const Name& name, reader::Value object);
  /// Returns true if that has changed.
  bool set_unreadable(const Unreadable& resources) {
    return std::exchange(unreadable_, resources) != resources;
  }
  /// Notes whether a pod runs with a claim. Returns readers, as put() does.
  std::set<std::string> use(const Name& claim, const std::string& pod, bool runs);
  /// `reader` names the object that asks.
  Access access(const Name& claim, const std::string& reader);
  /// Forgets all readers, and returns them.
  std::set<std::string> forget();

 private:
  struct Claim {
    std::string volume, storage_class;
    bool bound = false, deleted = false, single = false;
  };

  std::set<std::string> take_readers(const Name& name);

  std::unordered_map<std::string, Claim> claims_;
  std::unordered_map<std::string, std::set<std::string>> users_;  // These are pods, by claim.
  // These hold the terms. Only the classes with WaitForFirstConsumer are kept.
  std::unordered_map<std::string, std::string> volumes_, classes_;
  std::unordered_map<std::string, std::set<std::string>> readers_;  // They are by Name::key().
  Unreadable unreadable_;
};

}  // namespace tessera::kubernetes
