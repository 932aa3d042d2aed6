// SPDX-License-Identifier: Apache-2.0
// ProvisioningConfigs: checks the ProvisioningRequestConfigs of files, and the references to them.
//
// No decision depends on them outside a cluster, whose connector reads them itself.
#pragma once

#include <string>
#include <vector>

#include "ingest/fields/field_tree.h"
#include "ingest/objects/read_context.h"

namespace tessera::ingest {

class ProvisioningConfigs {
 public:
  /// Returns true if the object is such a config. It also notes what an AdmissionCheck names.
  bool take(ReadContext& context, FieldCheck& fields, ObjectHeader header, reader::Value root);
  /// Warns of each name that no config has, unless the input has none.
  void finish(ReadContext& context) const;

 private:
  std::vector<std::string> names_;
  std::vector<std::pair<std::string, Where>> references_;
};

}  // namespace tessera::ingest
