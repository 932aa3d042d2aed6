// SPDX-License-Identifier: Apache-2.0
#include "app/client/live_cluster.h"

#include <filesystem>

#include "app/console/command_error.h"
#include "app/console/usage_error.h"
#include "ingest/fields/api_names.h"
#include "server/kubernetes/ports/resource.h"
#include "server/kubernetes/reading/cluster_dump.h"

namespace tessera::app {

kubernetes::Access access_of(const LiveFlags& flags) {
  const std::vector<std::string> files =
      flags.kubeconfig.empty() ? kubernetes::default_kubeconfigs() : std::vector{flags.kubeconfig};
  std::error_code unused;
  if (flags.kubeconfig.empty() && flags.context.empty() &&
      !std::filesystem::exists(files[0], unused)) {
    if (Result<kubernetes::Access> own = kubernetes::in_cluster_access()) return *std::move(own);
  }
  Result<kubernetes::Access> access = kubernetes::read_kubeconfig(files, flags.context);
  if (!access) throw CommandError(Exit::kInvalid, access.error().text());
  return *std::move(access);
}

std::string read_live(const LiveFlags& flags, ingest::Loader& loader, Progress& progress,
                      Messages& messages) {
  std::size_t count = 0;
  const auto page = [&](const std::string& resource, std::string_view text, std::size_t objects) {
    if (!flags.reads_gangs && resource == kubernetes::gang_resource().name()) return;
    loader.read_text(text, resource, ingest::Role::kState);
    progress.say("reading " + resource + ", " + std::to_string(count += objects) +
                 " objects so far");
  };
  const auto read =
      kubernetes::dump_cluster(access_of(flags), lease_of(flags),
                               {page, [&](const std::string& text) { messages.warning(text); }});
  if (read) return *read;
  const int code = read.error().code;
  throw CommandError(code == 401 || code == 403 ? Exit::kDenied : Exit::kUnreachable,
                     "the Kubernetes API server cannot be read: " + read.error().message);
}

kubernetes::Name lease_of(const LiveFlags& flags) {
  kubernetes::Name lease = kubernetes::Name::of_key(flags.lease);
  if (flags.lease != lease.key() || !ingest::object_name_faults(lease.namespace_name).empty() ||
      !ingest::object_name_faults(lease.name).empty())
    throw UsageError("--lease: \"" + flags.lease + "\" does not have the form NAMESPACE/NAME");
  return lease;
}

}  // namespace tessera::app
