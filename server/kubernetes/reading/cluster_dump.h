// SPDX-License-Identifier: Apache-2.0
// Reads a cluster once, for the commands that answer without a server. It sends only GET requests.
//
// It presents admitted Gangs as Workloads, and leaves out a Workload of Kueue whose owner has a
// Gang or is gone.
#pragma once

#include <expected>
#include <functional>
#include <string>

#include "server/kubernetes/ports/api_server.h"
#include "server/kubernetes/ports/resource.h"

namespace tessera::kubernetes {

struct DumpSink {
  /// A text for the loader: one page of a list, or one object.
  std::function<void(const std::string& resource, std::string_view text, std::size_t objects)> page;
  /// A kind could not be listed, and the others go on.
  std::function<void(const std::string& warning)> skipped;
};

/// Hands over all objects that Tessera reads, the admissions of its Gangs as Workloads, and the
/// queue files of the chart's release. Returns why queues may be missing, or an empty text. Fails
/// if the server does not answer, or if nodes or pods cannot be listed. Waits for the answers.
std::expected<std::string, Answer> dump_cluster(const Access& access, const Name& release,
                                                const DumpSink& sink);

}  // namespace tessera::kubernetes
