// SPDX-License-Identifier: Apache-2.0
// Notices when the gangs of one ComputeDomain come to lie in several NVLink domains.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "server/objects/object_store.h"

namespace tessera::server {

class DomainWatch {
 public:
  /// Takes each change of a gang. Returns a warning if its new nodes have added an NVLink domain to
  /// those of the other gangs, or else an empty text.
  std::string note(const live::GangPtr& before, const live::GangPtr& after,
                   live::ObjectStore& objects);

 private:
  /// The admitted gangs by their ComputeDomain and their key. It is built on first use.
  std::optional<std::map<std::string, std::map<std::string, live::GangPtr>>> gangs_;
};

}  // namespace tessera::server
