// SPDX-License-Identifier: Apache-2.0
// StoredObject: what a row of the journal says of an object besides its text. A value.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "model/inventory.h"

namespace tessera::core {

struct StoredObject {
  std::string api_version, kind, namespace_name, name, uid;
  std::int64_t created = 0, generation = 0;
  std::uint64_t version = 0;
  std::vector<std::uint64_t> sizes;  // of the three parts of its body

  // In the journal: as of live::Change.
  bool deleted = false, fact = false, edit = false;
  std::vector<std::string> anew = {};
  bool resizes = false;

  // In a snapshot: what it was read as, so that recovery does not read it again.
  std::vector<std::uint64_t> ties = {};
  std::shared_ptr<const topology::NodeRecord> node = {};
  std::shared_ptr<const PodRecord> pod = {};
  bool ready = false;
};

}  // namespace tessera::core
