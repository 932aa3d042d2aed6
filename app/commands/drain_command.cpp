// SPDX-License-Identifier: Apache-2.0
// drain: closes the nodes of a server, and says what that means for the gangs on them.
#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "app/client/batch_sender.h"
#include "app/commands.h"
#include "app/commands/verb_flags.h"
#include "app/console/command_error.h"
#include "app/console/usage_error.h"
#include "app/session.h"
#include "config/duration.h"
#include "output/text/node_summary.h"
#include "output/text/replacement_text.h"
#include "output/text/table.h"
#include "output/text/topology_census.h"
#include "server/api/item_table.h"
#include "topology/text/printable.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

struct DrainFlags : VerbFlags {
  std::string reason, grace = "0s";
  bool evict = false, dry_run = false;
};

/// Positions in Inventory::nodes.
using DrainedNodes = std::set<std::size_t>;

/// A domain is named as `rackmap` shows it, or by its value if no other domain has that.
void add_domain(const std::vector<output::Census>& censuses, const std::string& level,
                const std::string& name, DrainedNodes& nodes) {
  std::set<std::string> levels, matches;
  for (const output::Census& census : censuses) {
    const std::optional<int> known = census.topology.find_level(level);
    for (const output::CensusLevel& each : census.levels) {
      levels.insert(each.name);
      if (!known ||
          census.topology.levels[static_cast<std::size_t>(*known)].label.view() != each.label)
        continue;
      for (const output::Domain& domain : each.domains) {
        if (domain.name != name && domain.path.back().view() != name) continue;
        matches.insert(domain.name);
        for (const std::size_t host : domain.hosts) nodes.insert(index(census.hosts[host].node));
      }
    }
  }
  if (matches.size() > 1)
    throw UsageError(level + "/" + name + " may mean " + joined_with_and(matches));
  levels.insert("node");
  if (matches.empty())
    throw CommandError(Exit::kNotFound, "the server has no " + level + " \"" + name +
                                            "\" (levels: " + joined(levels) + ")");
}

DrainedNodes named_nodes(const Session& session, const std::vector<std::string>& words) {
  const std::vector<topology::NodeRecord>& all = session.input->inventory.nodes;
  const core::OfflineScheduler engine(session.state(), engine_options(session));
  const std::vector<output::Census> censuses = output::take_census(engine, output::own_shape(all));
  DrainedNodes nodes;
  for (const std::string& word : words) {
    const std::size_t slash = word.find('/');
    const std::string level = slash == std::string::npos ? "node" : word.substr(0, slash);
    const std::string name = word.substr(slash + 1);
    if (level != "node" && level != "nodes" && level != "no" && level != "host") {
      add_domain(censuses, level, name, nodes);
      continue;
    }
    const auto node = std::find_if(all.begin(), all.end(),
                                   [&](const auto& each) { return each.name.view() == name; });
    if (node == all.end())
      throw CommandError(Exit::kNotFound, "the server has no node \"" + name + "\"");
    nodes.insert(static_cast<std::size_t>(node - all.begin()));
  }
  return nodes;
}

/// The gangs on those nodes. With `evict`, their pods are replaced on a copy of the state.
output::Table touched_gangs(const Session& session, const DrainedNodes& nodes, bool evict) {
  core::Inventory state = session.input->inventory;
  std::set<std::string_view> hosts;
  for (const std::size_t node : nodes) {
    hosts.insert(state.nodes[node].hostname().view());
    state.nodes[node].unschedulable = true;
    state.nodes[node].taints.push_back(
        {topology::Symbol(core::kDrainTaint), topology::Symbol("0")});
  }
  core::OfflineScheduler engine(std::move(state), engine_options(session));
  std::map<std::size_t, core::Replacement> plans;
  for (output::Replaced& each : evict ? engine.replace() : std::vector<output::Replaced>())
    plans[each.workload] = std::move(each.replacement);
  output::Table table({{"NAMESPACE"}, {"WORKLOAD"}, {"PODS"}, {"EFFECT"}});
  for (core::BrokenGang& gang : core::broken_gangs(engine.inventory())) {
    std::erase_if(gang.hosts, [&](const auto& each) { return !hosts.contains(each.host.view()); });
    if (gang.hosts.empty()) continue;
    const core::Workload& workload = engine.workload(gang.workload);
    const core::Replacement& plan = plans[gang.workload];
    table.add(
        {workload.namespace_name, workload.origin.display(),
         std::to_string(gang.pods()) + "/" + std::to_string(workload.status.admission->pods()),
         !evict           ? "runs on"
         : plan.admission ? "moves to " + output::targets_text(engine, plan, {})
         : plan.rejection ? "is evicted: " + output::failure_text(engine, *plan.rejection)
                          : "is evicted"});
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
  ExitCode exit, of_state;
  InputFlags input;
  input.server = flags.server;
  input.watch = true;  // so it reads the default server too
  const Session session = open_session(flags.run, input, messages, of_state);
  const DrainedNodes nodes = named_nodes(session, flags.words);
  const output::Table gangs = touched_gangs(session, nodes, flags.evict);

  // One batch is one instant, so no pod moves to a node that is drained next.
  Remote remote(flags.server);
  const RemoteKind kind = remote.kind("nodes");
  BatchSender sender(remote, {.namespace_name = "", .format = "", .dry_run = flags.dry_run},
                     messages, exit);
  std::vector<std::string> names;
  for (const std::size_t position : nodes) {
    names.push_back(session.input->inventory.nodes[position].name.str());
    api::Json node = remote.json({"GET", kind.path("", names.back())});
    mark_drained(flags, grace, node);
    sender.add(api::text_of(node), false, kind.shown(names.back()));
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
  command->add_option("OBJECTS", flags->words, "NODE... or LEVEL/DOMAIN...")->required();
  command->add_option("--reason", flags->reason, "Shown by get nodes -o wide")->type_name("TEXT");
  CLI::Option* evict =
      command->add_flag("--evict", flags->evict,
                        "Move the pods to other nodes, and evict the gangs that cannot move");
  command->add_option("--grace", flags->grace, "How long the pods may still run (default: 0s)")
      ->type_name("DURATION")
      ->needs(evict);
  command->add_flag("--dry-run", flags->dry_run, "List what it would touch, and change nothing");
  add_verb_flags(*command, *flags);
}

}  // namespace tessera::app
