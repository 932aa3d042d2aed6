// SPDX-License-Identifier: Apache-2.0
// drain: closes the nodes of a server, and says what that means for the gangs on them.
#include <nlohmann/json.hpp>

#include "app/client/batch_sender.h"
#include "app/commands.h"
#include "app/commands/verb_flags.h"
#include "app/console/command_error.h"
#include "app/session.h"
#include "config/duration.h"
#include "model/broken_hosts.h"
#include "output/text/node_summary.h"
#include "output/text/table.h"
#include "server/api/item_table.h"
#include "topology/text/printable.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

struct DrainFlags : VerbFlags {
  std::string reason, grace = "0s";
  bool evict = false, dry_run = false;
};

output::Table touched_gangs(const api::Json& preview) {
  output::Table table({{"NAMESPACE"}, {"WORKLOAD"}, {"PODS"}, {"EFFECT"}});
  for (const api::Json& gang : api::at(preview, "gangs")) {
    table.add({api::text_at(gang, "namespace"), api::text_at(gang, "workload"),
               api::at(gang, "drainedPods").dump() + "/" + api::at(gang, "pods").dump(),
               api::text_at(gang, "effect")});
  }
  return table;
}

void mark_drained(const DrainFlags& flags, std::int64_t grace, api::Json& node) {
  node["spec"]["unschedulable"] = true;
  if (!flags.reason.empty()) node["metadata"]["annotations"][api::kDrainReason] = flags.reason;
  if (!flags.evict) return;
  api::Json taints = api::Json::array();
  for (const api::Json& taint : api::at(node, "spec.taints")) {
    if (api::text_at(taint, "key") != core::kDrainTaint) taints.push_back(taint);
  }
  const std::int64_t seconds = (grace + config::kNanosPerSecond - 1) / config::kNanosPerSecond;
  taints.push_back(
      {{"key", core::kDrainTaint}, {"value", std::to_string(seconds)}, {"effect", "NoSchedule"}});
  node["spec"]["taints"] = std::move(taints);
}

int drain(const DrainFlags& flags) {
  const std::int64_t grace = read_duration("--grace", flags.grace, true);
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  Remote remote(flags.server);
  const api::Json preview = remote.preview_drain(flags.words, flags.evict);
  const output::Table gangs = touched_gangs(preview);

  // One batch is one instant, so no pod moves to a node that is drained next.
  const RemoteKind kind = remote.kind("nodes");
  BatchSender sender(remote, {.namespace_name = "", .format = "", .dry_run = flags.dry_run},
                     messages, exit);
  const auto names = preview.value("nodes", std::vector<std::string>());
  for (const std::string& name : names) {
    api::Json node = remote.json({"GET", kind.path("", name)});
    mark_drained(flags, grace, node);
    sender.add(api::text_of(node), false, kind.shown(name));
  }
  sender.finish();
  if (exit.value() != 0 || flags.run.quiet) return exit.value();
  print(counted(std::ssize(names), "node", "nodes") +
        (flags.dry_run ? " would be drained: " : " drained: ") +
        printable(output::host_list(names, true)) + "\n" +
        (gangs.rows() > 0 ? gangs.text() : "no admitted gang has a pod there\n"));
  return 0;
}

}  // namespace

void add_drain(CLI::App& app, Run& run) {
  const auto [command, flags] =
      add_command(app, run, "drain", "Close nodes or whole racks, and move the pods off them",
                  "  tessera drain gb-r01-n05 --reason 'fan swap'     its gangs may finish\n"
                  "  tessera drain rack/nvl-1 --evict --dry-run       who would move, and where\n"
                  "  tessera drain rack/nvl-1 --evict --grace 10m\n",
                  drain);
  command->add_option("OBJECTS", flags->words, "The nodes, or domains such as rack/nvl-1")
      ->required();
  command->add_option("--reason", flags->reason, "The reason, which get nodes -o wide shows")
      ->type_name("TEXT");
  CLI::Option* evict =
      command->add_flag("--evict", flags->evict,
                        "Move the pods to other nodes, and evict the gangs that cannot move");
  command->add_option("--grace", flags->grace, "How long the pods may still run (default: 0s)")
      ->type_name("DURATION")
      ->needs(evict);
  command->add_flag("--dry-run", flags->dry_run, "List the affected gangs, and change nothing");
  add_verb_flags(*command, *flags);
}

}  // namespace tessera::app
