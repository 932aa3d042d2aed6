// SPDX-License-Identifier: Apache-2.0
// UnknownKinds: objects of kinds and versions that no built-in reader takes. They are kept: they
// may own workloads, and a ResourceInterface for them may come later in the input. What is said of
// them waits until everything is read. Used by the loader only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/kinds/registry.h"
#include "ingest/load/loaded.h"
#include "model/document/sink.h"

namespace tessera::ingest {

/// The known kind that a misspelt kind of the same group most likely means.
std::string nearest_kind(std::string_view group, std::string_view kind);

class UnknownKinds {
 public:
  /// Keeps the object as it is. Null: such objects own no pods.
  const KindReader* reader(const ObjectHeader& header);

  /// Counts the object, and holds back what `read()` finds in it. `wrong_version`: the error for a
  /// known kind if no document takes this version.
  void add(ReadContext& context, const ObjectHeader& header, const reader::Object& object,
           std::optional<Error> wrong_version, const std::function<void()>& read);

  struct Skipped {
    std::vector<KindCount> kinds;
    std::vector<Error> of_request;  // the errors in case -f holds no workload
  };
  /// After settle_interfaces(). Tells the findings of declared kinds, and warns of the other kinds.
  Skipped finish(ReadContext& context) const;

 private:
  struct Seen {
    std::int64_t count = 0;
    std::vector<Error> errors, warnings, name_faults, wrong_versions;
    std::optional<Where> first_of_request;
  };
  std::map<std::pair<std::string, std::string>, Seen> seen_;           // by apiVersion and kind
  std::map<std::pair<std::string, std::string>, KindReader> readers_;  // by group and kind
};

}  // namespace tessera::ingest
