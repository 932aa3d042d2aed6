// SPDX-License-Identifier: Apache-2.0
// ServerConfig: the configuration of `tessera serve` with the files that it names, read and checked
// as a whole. A start and a reload take all of it or nothing. A value.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/http/listener.h"
#include "server/kubernetes/cluster_link.h"
#include "server/routes/tokens.h"
#include "server/scheduler/setup.h"

namespace tessera::server {

/// What the command line says. Each text that is not empty replaces a setting.
struct ServeFlags {
  std::string config, data_dir, address, profile;
  bool unsafe_filesystem = false;
  std::string kubeconfig = {}, context = {}, mode = {};
  bool in_cluster = false, allow_loadtest = false, drop_effects = false;
  std::string labelled_pod = {};

  bool uses_cluster() const { return in_cluster || !kubeconfig.empty(); }
};

struct ServerConfig {
  config::ServerSettings settings;
  Setup setup;
  Tokens tokens;
  http::Tls tls;
  std::optional<http::Address> address, metrics_address, socket;
  std::optional<kubernetes::ConnectorConfig> cluster;  // not read again at a reload
  std::vector<std::string> warnings;
  std::vector<Error> errors;  // with any, the rest must not be used
};

/// `running`: for a reload. Settings that need a restart keep its values, with a warning.
ServerConfig read_server_config(const ServeFlags& flags,
                                const config::ServerSettings* running = nullptr);

}  // namespace tessera::server
