// SPDX-License-Identifier: Apache-2.0
// Access: where the API server is and how to log in, from a kubeconfig or from a pod's service
// account. A value. It holds credentials, so no message may quote it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/http/transport.h"
#include "topology/text/result.h"

namespace tessera::kubernetes {

/// A program that prints credentials.
struct ExecPlugin {
  std::vector<std::string> command;      // with its arguments
  std::vector<std::string> environment;  // NAME=VALUE, besides that of this process
  std::string install_hint;
};

struct Access {
  std::string server;  // a URL without a final slash
  http::Channel channel;
  std::string token, token_file;
  std::string certificate_file,
      key_file;  // They are empty if the kubeconfig holds the data itself.
  bool allows_compression = true;
  std::string namespace_name = "default";  // The context names it.
  std::optional<ExecPlugin> exec;
};

/// Of several files, the first that defines a name wins. An empty `context` means the current one.
/// An error names file, line and field.
Result<Access> read_kubeconfig(const std::vector<std::string>& files, const std::string& context);

/// The files that kubectl would read: those of $KUBECONFIG that exist, or ~/.kube/config.
std::vector<std::string> default_kubeconfigs();

Result<Access> in_cluster_access();

/// Reads a file of at most 16 MiB.
Result<std::string> small_file(const std::string& path);

}  // namespace tessera::kubernetes
