// SPDX-License-Identifier: Apache-2.0
// update-crd: applies the CustomResourceDefinition of Gangs. The chart runs it before an upgrade.
// install-crds: adds the definitions of PodGroup and ResourceInterface to a cluster that lacks
// them.
#include <nlohmann/json.hpp>

#include "app/commands/verb_flags.h"
#include "app/console/command_error.h"
#include "server/kubernetes/ports/resource.h"

namespace tessera::embedded {
std::string_view gang_crd();
std::string_view pod_group_crd();
std::string_view pod_group_rules();
std::string_view interface_crd();
}  // namespace tessera::embedded

namespace tessera::app {
namespace {

struct CrdFlags {
  RunFlags run;
  LiveFlags cluster;
};

RemoteKind definitions_kind() {
  return {"apiextensions.k8s.io", "v1", "CustomResourceDefinition", "customresourcedefinitions"};
}

void apply(Remote& cluster, const RemoteKind& kind, const std::string& name, std::string text) {
  cluster.call({"PATCH",
                kind.path("", name),
                {{"fieldManager", "tessera"}, {"force", "true"}},
                std::move(text),
                "application/apply-patch+yaml"});
}

int update_crd(const CrdFlags& flags) {
  start_messages(flags.run);
  Remote cluster(access_of(flags.cluster));
  const std::string name = kubernetes::gang_resource().name();
  apply(cluster, definitions_kind(), name, std::string(embedded::gang_crd()));
  print(definitions_kind().shown(name) + " applied\n");
  return 0;
}

/// Returns what it has done. Both writes fail if somebody else has written the definition
/// meanwhile.
const char* install_definition(Remote& cluster, const std::string& name, std::string text) {
  const std::string all = definitions_kind().path("");
  api::Json found =
      cluster.json({"GET", all, {{"fieldSelector", "metadata.name=" + name}}})["items"];
  if (found.empty()) {
    cluster.call({"POST", all, {{"fieldManager", "tessera"}}, std::move(text), "application/yaml"});
    return "created";
  }
  api::Json& metadata = found[0]["metadata"];
  if (metadata["labels"]["app.kubernetes.io/managed-by"] != "tessera")
    return "left unchanged, because it lacks the label app.kubernetes.io/managed-by=tessera";
  constexpr std::string_view kMetadata = "\nmetadata:\n";
  text.insert(text.find(kMetadata) + kMetadata.size(),
              "  resourceVersion: " + metadata["resourceVersion"].dump() + "\n");
  apply(cluster, definitions_kind(), name, std::move(text));
  return "applied";
}

/// The rules concern only a field that KAI's own definition drops, so they are harmless beside it.
/// The kinds work without them, so a user who may only write definitions gets no error.
void install_pod_group_rules(Remote& cluster) {
  const std::string name = "tessera-podgroup-rules", text(embedded::pod_group_rules());
  const std::size_t second = text.find("\n---\n") + 1;
  const RemoteKind policies{"admissionregistration.k8s.io", "v1", "ValidatingAdmissionPolicy",
                            "validatingadmissionpolicies"};
  const RemoteKind bindings{"admissionregistration.k8s.io", "v1",
                            "ValidatingAdmissionPolicyBinding",
                            "validatingadmissionpolicybindings"};
  try {
    apply(cluster, policies, name, text.substr(0, second));
    apply(cluster, bindings, name, text.substr(second));
    print(policies.shown(name) + " applied\n");
  } catch (const CommandError& denied) {
    print(policies.shown(name) + " left out: " + denied.what() + "\n");
  }
}

int install_crds(const CrdFlags& flags) {
  start_messages(flags.run);
  Remote cluster(access_of(flags.cluster));
  for (const auto& [name, text] :
       {std::pair("podgroups.scheduling.run.ai", embedded::pod_group_crd()),
        std::pair("resourceinterfaces.kai.scheduler", embedded::interface_crd())}) {
    const char* done = install_definition(cluster, name, std::string(text));
    print(definitions_kind().shown(name) + " " + done + "\n");
  }
  install_pod_group_rules(cluster);
  return 0;
}

void add_crd_flags(CLI::App& command, CrdFlags& flags) {
  add_live_flags(command, flags.cluster);
  command.remove_option(command.get_option("--live"));
  add_message_flags(command, flags.run);
}

}  // namespace

void add_update_crd(CLI::App& app, Run& run) {
  const auto [command, flags] = add_command(
      app, run, "update-crd", "Create or update the Gang CustomResourceDefinition in a cluster",
      "  tessera update-crd --context production\n", update_crd);
  add_crd_flags(*command, *flags);
}

void add_install_crds(CLI::App& app, Run& run) {
  const auto [command, flags] =
      add_command(app, run, "install-crds",
                  "Add the kinds PodGroup and ResourceInterface to a cluster that lacks them",
                  "  tessera install-crds --context production\n", install_crds);
  add_crd_flags(*command, *flags);
}

}  // namespace tessera::app
