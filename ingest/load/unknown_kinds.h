// SPDX-License-Identifier: Apache-2.0
// UnknownKinds: objects of kinds that no reader takes. They are counted for one warning, and their
// metadata is kept: they may own workloads. Used by the loader only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/load/loaded.h"
#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// The known kind that a misspelt kind of the same group most likely means.
std::string nearest_kind(std::string_view group, std::string_view kind);

class UnknownKinds {
 public:
  void add(ReadContext& context, ObjectHeader header, reader::Value root);
  /// Adds the warning.
  std::vector<KindCount> finish(ReadContext& context) const;

 private:
  std::map<std::pair<std::string, std::string>, std::int64_t> skipped_;  // (apiVersion, kind)
};

}  // namespace tessera::ingest
