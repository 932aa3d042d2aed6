// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/names.h"

#include <algorithm>
#include <cctype>
#include <cstdint>

#include "ingest/fields/api_names.h"
#include "topology/text/wording.h"

namespace tessera::ingest {

void NameBook::take(const std::string& namespace_name, const std::string& name) {
  taken_.insert(namespace_name + "/" + name);
}

bool NameBook::claim(const std::string& namespace_name, const std::string& name) {
  return taken_.insert(namespace_name + "/" + name).second;
}

void NameBook::name(core::Workload& workload) {
  const core::Origin& origin = workload.origin;
  const std::string word = lower_case(origin.kind);
  const std::string identity = origin.api_version + "/" + origin.kind + "/" + origin.name;
  const std::string replica = origin.replica.empty() ? "" : "-" + origin.replica;
  const std::string label = word + "." + origin.name;
  workload.origin_label = label.size() <= kLongestLabel ? label : with_hash(label, identity);

  const std::string base = word + "-" + origin.name + replica;
  workload.name = base.size() <= kLongestLabel ? base : with_hash(base, identity + replica);
  for (int attempt = 0; !claim(workload.namespace_name, workload.name); ++attempt) {
    workload.name = with_hash(base, identity + replica + "#" + std::to_string(attempt));
  }
}

}  // namespace tessera::ingest
