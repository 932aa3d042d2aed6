// SPDX-License-Identifier: Apache-2.0
// Names of workloads that are made from other objects: `<k>-<n>`, cut at 63 with a
// 5-hex hash when longer or taken.
//
// Called by the linking step, in an order that does not depend on the input's.
#pragma once

#include <string>
#include <unordered_set>
#include <utility>

#include "model/workload.h"

namespace tessera::ingest {

class NameBook {
 public:
  /// Marks a name as taken.
  void take(const std::string& namespace_name, const std::string& name);

  /// Names `workload` after its origin and sets its origin label.
  void name(core::Workload& workload);

 private:
  bool claim(const std::string& namespace_name, const std::string& name);

  std::unordered_set<std::string> taken_;  // "namespace/name"
};

}  // namespace tessera::ingest
