// SPDX-License-Identifier: Apache-2.0
// StuckPods: the terminating pods of Tessera's gangs that allow a deletion by force. Unlike the
// mirror, which owns it, it also keeps those that have ended.
#pragma once

#include <map>

#include "server/kubernetes/reading/pod.h"

namespace tessera::kubernetes {

struct StuckPod {
  Name name;
  std::string uid, version, node;
  std::int64_t ends_at = 0;  // Pod describes this.
  bool has_ended = false;
};

class StuckPods {
 public:
  void put(const Pod& pod, reader::Value object) {
    if (!pods_.empty()) erase(pod.name);
    if (!pod.managed || !pod.may_be_forced || !pod.bound || pod.ends_at == 0) return;
    const bool awaits_only_finalizers =
        has_ended(object) && object["metadata"]["deletionGracePeriodSeconds"].integer() == 0;
    if (!awaits_only_finalizers)
      pods_[pod.name.key()] = {pod.name, pod.uid,     pod.version,
                               pod.node, pod.ends_at, has_ended(object)};
  }
  void erase(const Name& name) { pods_.erase(name.key()); }
  const std::map<std::string, StuckPod>& all() const { return pods_; }

 private:
  std::map<std::string, StuckPod> pods_;  // by Name::key()
};

}  // namespace tessera::kubernetes
