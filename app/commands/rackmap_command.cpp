// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>
#include <memory>
#include <optional>

#include "app/commands.h"
#include "app/console/terminal.h"
#include "app/console/usage_error.h"
#include "app/session.h"
#include "output/text/node_summary.h"
#include "output/text/rack_map.h"
#include "topology/text/nearest.h"
#include "topology/text/printable.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

constexpr const char* kRackmapExamples =
    "Examples:\n"
    "  tessera rackmap -C dump/                  what runs now\n"
    "  tessera rackmap -C dump/ -f jobs/         after the jobs have been placed\n"
    "  tessera rackmap -C dump/ --by gang        who holds which host\n"
    "  tessera rackmap --live --by queue         who holds which rack\n";

struct RackmapFlags {
  RunFlags run;
  InputFlags input;
  std::string by = "gpus", level;
  bool ignore_quota = false, no_headers = false;
};

/// Position of the level with that name or label; that of racks if `level` is empty. Nothing if
/// the topology has no such level.
std::optional<std::size_t> find_level(const output::Census& census, const std::string& level) {
  if (level.empty()) return census.rack_level;
  const std::optional<int> known = census.topology.find_level(level);
  const std::string label =
      known ? census.topology.levels[static_cast<std::size_t>(*known)].label.str() : level;
  for (std::size_t i = 0; i < census.levels.size(); ++i) {
    if (level == census.levels[i].name || label == census.levels[i].label) return i;
  }
  return std::nullopt;
}

/// Refuses a level that no topology has.
void check_level(const std::vector<output::Census>& censuses, const std::string& level) {
  std::vector<std::string> known, lists;
  for (const output::Census& census : censuses) {
    if (find_level(census, level)) return;
    std::vector<std::string> names;
    for (const output::CensusLevel& each : census.levels) names.push_back(each.name);
    known.insert(known.end(), names.begin(), names.end());
    lists.push_back(census.topology.name + " (levels: " + joined(names) + ")");
  }
  if (lists.empty()) return;
  throw UsageError("level \"" + level + "\" is not in topology " + joined(lists, " or ") +
                   did_you_mean(level, known));
}

void tell_outside(const core::OfflineScheduler& engine, const output::Census& census,
                  Messages& messages) {
  std::vector<std::string> names;
  for (const std::size_t position : census.outside) {
    const topology::NodeRecord& node = engine.inventory().nodes[index(census.hosts[position].node)];
    names.push_back(output::node_name(node, output::HostNames::kHostnameLabel));
  }
  if (names.empty()) return;
  messages.note("not on the map, a level's label is missing: " + output::host_list(names, true));
}

int rackmap(const RackmapFlags& flags) {
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  const Session session = open_session(flags.run, flags.input, messages, exit);
  core::EngineOptions options = engine_options(session);
  options.ignore_quota = flags.ignore_quota;
  options.now = read_now(flags.input);
  // Only a live engine counts the pods on cordoned nodes, but it places a request in batches.
  options.live = session.input->to_place.empty();
  core::OfflineScheduler engine(session.state(), options);
  tell_accounting(session, engine, engine.accounting(), session.input->to_place, {}, messages);
  tell_broken(session, messages);
  engine.run(session.input->to_place);
  engine.reserve_for(session.input->waiting_state);

  const output::MapBy by = flags.by == "gang"     ? output::MapBy::kGang
                           : flags.by == "queue"  ? output::MapBy::kQueue
                           : flags.by == "health" ? output::MapBy::kHealth
                                                  : output::MapBy::kGpus;
  const auto censuses =
      output::take_census(engine, output::own_shape(session.input->inventory.nodes));
  if (censuses.empty()) messages.note("no topology: no node carries labels of a level");
  check_level(censuses, flags.level);
  std::string text;
  for (const output::Census& census : censuses) {
    const std::optional<std::size_t> level = find_level(census, flags.level);
    if (!level) continue;  // another topology has it
    tell_outside(engine, census, messages);
    if (censuses.size() > 1 && !flags.no_headers) {
      text += (text.empty() ? "" : "\n") + printable("topology " + census.topology.name) + "\n";
    }
    text += output::rack_map(engine, census, *level, by, !flags.no_headers);
  }
  if (!write_stdout(text)) exit.add(Exit::kInternal);
  return finish(flags.run, messages, exit);
}

}  // namespace

void add_rackmap(CLI::App& app, Run& run) {
  CLI::App* command = app.add_subcommand("rackmap", "Show GPU use and health by rack");
  const auto flags = std::make_shared<RackmapFlags>();
  add_cluster_flag(*command, flags->input);
  add_watch_flag(*command, flags->input);
  add_request_flag(*command, flags->input);
  add_profile_flag(*command, flags->input);
  command
      ->add_option("--by", flags->by,
                   "Show each host's GPUs in use, its gang, its queue, or its health")
      ->check(CLI::IsMember({"gpus", "gang", "queue", "health"}));
  command->add_option("--level", flags->level,
                      "Print one line for each domain of this level (default: the rack, or else "
                      "the level above the host)");
  command->add_flag("--ignore-quota", flags->ignore_quota,
                    "Place the workloads of -f without checking quota");
  add_now_flag(*command, flags->input.now);
  command->add_flag("--no-headers", flags->no_headers, "Do not print the header and the legend");
  add_run_flags(*command, flags->run);
  command->footer(kRackmapExamples);
  command->callback([flags, &run] {
    run = [flags] {
      return show_and_watch(flags->input.server, flags->input.watch,
                            [&] { return rackmap(*flags); });
    };
  });
}

}  // namespace tessera::app
