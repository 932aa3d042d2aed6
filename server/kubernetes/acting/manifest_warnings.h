// SPDX-License-Identifier: Apache-2.0
// ManifestWarnings: turns each warning of the readers, such as a misspelled annotation, into one
// Event on the object that the user wrote. The connector owns it.
#pragma once

#include "server/kubernetes/acting/pod_requests.h"
#include "server/kubernetes/reading/mirror.h"

namespace tessera::kubernetes {

class ManifestWarnings {
 public:
  /// Both arguments outlive this.
  ManifestWarnings(const Mirror& mirror,
                   const std::unordered_map<std::string, live::GangPtr>& gangs)
      : mirror_(mirror), gangs_(gangs) {}

  /// Replaces the warnings of the object with that key.
  void set(const std::string& key, const live::Manifest& object,
           const std::vector<std::string>& notes);
  /// Adds what the gang's claims ask for in vain. That can show only after its job was read, when
  /// their templates, classes and devices have come.
  void add(const core::WorkloadState& gang);
  /// Returns the new warnings about objects that are meant for Tessera. With `all`, it looks again
  /// at those that were not, because the pods of a PodGroup can come later.
  std::vector<Event> take(bool all);

 private:
  struct Entry {
    std::string namespace_name;
    core::Origin origin;
    bool has_owner = false;
    std::map<std::string, bool> notes = {};  // The value says whether the note was sent.
  };

  bool is_meant_for_tessera(const Entry& entry) const;

  const Mirror& mirror_;
  const std::unordered_map<std::string, live::GangPtr>& gangs_;
  std::unordered_map<std::string, Entry> entries_;
  std::set<std::string> changed_, postponed_;  // These are keys of `entries_`.
};

}  // namespace tessera::kubernetes
