// SPDX-License-Identifier: Apache-2.0
// What `tessera group` shows of a text, without the binary; and manifests as short texts.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "config/settings.h"
#include "output/views/group_report.h"

namespace tessera::test {

struct Grouped {
  explicit Grouped(const std::string& text, const config::KindSettings& kinds = {},
                   output::GroupForm form = output::GroupForm::kTree);

  /// Gangs are joined by "; ". A leaf: "name needed/count". A group: "name needed(children)", with
  /// "3p" for a minimum in pods. Then "!required", "~preferred", "=exclusive", "[pods]".
  std::string trees() const;
  /// "field: message", a line each.
  std::string errors() const;
  std::string warnings() const;
  /// The items of `--pods --inject`.
  nlohmann::json pods() const;

  ingest::Loaded loaded;
  output::GroupReport report;
};

config::KindSettings in_dialect(config::Dialect dialect);

/// An object "x" in flow style. In `spec`, POD is a pod template and SPEC a pod spec.
std::string manifest(const std::string& version_and_kind, const std::string& spec,
                     const std::string& metadata = "name: x");

/// The lines of a file of tests/data.
std::vector<nlohmann::json> vectors_of(const std::string& name);
/// The objects and pods of a vector, a line each.
std::string objects_of(const nlohmann::json& vector);
std::string case_text(const std::string& name);

}  // namespace tessera::test
