// SPDX-License-Identifier: Apache-2.0
// Asks the API server which of the kinds that Tessera reads it serves. Any thread; it waits for the
// answers.
#pragma once

#include <expected>
#include <vector>

#include "server/kubernetes/ports/api_client.h"
#include "server/kubernetes/ports/resource.h"

namespace tessera::kubernetes {

struct Discovery {
  /// A version of an API group that did not answer.
  struct Failure {
    std::string group, version, message;
    std::string text() const {
      return "the API " + group + "/" + version + " is skipped: " + message;
    }
  };
  /// Each kind of live::api_kinds() that is served, in the first version of the server's order that
  /// Tessera reads. It leaves out DaemonSets and ReplicationControllers, whose pods stand alone.
  std::vector<Resource> served;
  std::vector<Failure> failures;
  /// The installed definition of Gang lacks this field of the status, if it is not empty.
  std::string missing_gang_field;

  /// Returns true if the kind is not among `served`, but a version that failed may serve it.
  bool hides(const live::ApiKind& kind) const;
};

using CallApi = std::function<Answer(Request)>;
/// Fails only if the core group or the list of groups cannot be read.
std::expected<Discovery, Answer> discover(const CallApi& call);

/// The request for one page of all objects. `after`: the token that the last page gave.
Request list_request(const Resource& resource, std::string_view after);

}  // namespace tessera::kubernetes
