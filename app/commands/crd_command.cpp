// SPDX-License-Identifier: Apache-2.0
// update-crd: applies the CustomResourceDefinition of Gangs. The chart runs it before an upgrade.
#include <nlohmann/json.hpp>

#include "app/commands/verb_flags.h"
#include "server/kubernetes/ports/resource.h"

namespace tessera::embedded {
std::string_view gang_crd();
}

namespace tessera::app {
namespace {

struct CrdFlags {
  RunFlags run;
  LiveFlags cluster;
};

int update_crd(const CrdFlags& flags) {
  start_messages(flags.run);
  const RemoteKind kind{"apiextensions.k8s.io", "v1", "CustomResourceDefinition",
                        "customresourcedefinitions"};
  const std::string name = kubernetes::gang_resource().name();
  Remote(access_of(flags.cluster))
      .call({"PATCH",
             kind.path("", name),
             {{"fieldManager", "tessera"}, {"force", "true"}},
             std::string(embedded::gang_crd()),
             "application/apply-patch+yaml"});
  print(kind.shown(name) + " applied\n");
  return 0;
}

}  // namespace

void add_update_crd(CLI::App& app, Run& run) {
  const auto [command, flags] = add_command(
      app, run, "update-crd", "Create or update the Gang CustomResourceDefinition in a cluster",
      "  tessera update-crd --context production\n", update_crd);
  add_live_flags(*command, flags->cluster);
  command->remove_option(command->get_option("--live"));
  add_message_flags(*command, flags->run);
}

}  // namespace tessera::app
