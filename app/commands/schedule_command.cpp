// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>

#include "app/commands.h"
#include "app/console/file_writer.h"
#include "app/console/terminal.h"
#include "app/console/usage_error.h"
#include "app/only_quota.h"
#include "app/output_check.h"
#include "app/session.h"
#include "ingest/fields/timestamp.h"
#include "ingest/load/asked_levels.h"
#include "ingest/load/find_workload.h"
#include "ingest/load/what_if.h"
#include "model/nvlink_domains.h"
#include "output/json/json_text.h"
#include "output/json/workload_json.h"
#include "output/text/decision_table.h"
#include "output/text/node_summary.h"
#include "output/text/preemption_text.h"
#include "output/text/replacement_text.h"
#include "output/text/state_text.h"
#include "output/views/patches.h"
#include "output/views/sbatch_view.h"
#include "server/http/clocks.h"
#include "topology/text/printable.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

using core::Decision;
using core::Outcome;
using OrderedJson = nlohmann::ordered_json;

constexpr const char* kScheduleExamples =
    "Examples:\n"
    "  tessera schedule -C dump/ -f jobs/                  place jobs on the cluster of a dump\n"
    "  tessera schedule -C nodes.yaml -f job.yaml -o wide  Node names instead of host names\n"
    "  tessera schedule -C dump/ -f job.yaml -o json       Kueue Workloads with assignments\n"
    "  tessera schedule -C dump/ -f job.yaml --required rack --replicas 8   what if\n"
    "  tessera schedule -C dump/ --replace                 new nodes for pods on broken ones\n"
    "  tessera schedule -C dump/ -f job.yaml --evict       the result once its victims are gone\n"
    "  tessera schedule -C slurm/ -f train.sbatch -o slurm options for sbatch, with --nodelist\n"
    "Exit: 0 all placed, 6 something never fits, 7 something waits (tessera help exit-codes)\n";

struct ScheduleFlags {
  RunFlags run;
  InputFlags input;
  OutputFlags output;
  std::string namespace_name, only, summary_file, slice, version = "v1beta2", required, preferred;
  bool all_namespaces = false, ignore_quota = false, with_waiting = false, exit_zero = false;
  bool pack = false, replace = false, evict = false;
  int rounds = 0;
  std::int64_t replicas = 0;
};

ingest::WhatIf what_if_of(const ScheduleFlags& flags) {
  ingest::WhatIf what_if;
  if (!flags.required.empty()) what_if.required = flags.required;
  if (!flags.preferred.empty()) what_if.preferred = flags.preferred;
  if (flags.replicas > 0) what_if.replicas = flags.replicas;
  if (!flags.slice.empty()) {
    auto slice = ingest::parse_slice(flags.slice);
    if (!slice) throw UsageError(slice.error().message);
    what_if.slice = std::move(*slice);
  }
  return what_if;
}

/// Keeps only the workloads of -n and --only, then applies the what-if overrides to them.
void narrow(const ScheduleFlags& flags, const ingest::WhatIf& what_if, Session& session,
            Messages& messages, ExitCode& exit) {
  core::Inventory& inventory = session.input->inventory;
  std::vector<std::size_t>& list = session.input->to_place;
  const std::vector<bool> chosen =
      chosen_workloads(session, flags.namespace_name, flags.only, messages, exit);
  const std::size_t hidden = std::erase_if(list, [&](std::size_t i) { return !chosen[i]; });
  if (hidden > 0 && list.empty() && flags.only.empty())
    messages.warning("no workload of -f is in the namespace " + flags.namespace_name);
  if (!what_if.any()) return;
  ingest::add_asked_levels(*session.input, what_if);
  const auto resolved = ingest::resolve_levels(what_if, inventory);
  if (!resolved) throw UsageError(resolved.error().message);
  for (const std::size_t i : list) ingest::apply(*resolved, inventory.workloads[i]);
}

std::vector<std::size_t> with_waiting(std::vector<std::size_t> list, const Session& session) {
  list.append_range(session.input->waiting_state);
  return list;
}

/// The waiting workloads take their turn, but only --with-waiting shows what became of them.
std::vector<Decision> decide(core::OfflineScheduler& engine, const Session& session,
                             const ScheduleFlags& flags) {
  const ingest::Loaded& input = *session.input;
  if (input.to_place.empty() && !flags.with_waiting) return engine.run({});
  std::vector<Decision> decisions = engine.run(with_waiting(input.to_place, session));
  std::erase_if(decisions, [&](const Decision& each) {
    return !flags.with_waiting && each.evictions.empty() &&
           std::ranges::binary_search(input.waiting_state, each.workload);
  });
  return decisions;
}

void tell_waiting(std::size_t waiting, Messages& messages) {
  if (waiting == 0) return;
  messages.note(
      counted(static_cast<std::int64_t>(waiting),
              "workload waits in the cluster and takes its turn; --with-waiting shows it",
              "workloads wait in the cluster and take their turn; --with-waiting shows them"));
}

void tell_nothing_to_place(const Session& session, const ScheduleFlags& flags, Messages& messages) {
  messages.note("no workloads to place");
  const ingest::Loaded& input = *session.input;
  if (!flags.input.request.empty() && !flags.input.cluster.empty() && input.errors.empty() &&
      input.settled_request.empty() && !input.waiting_state.empty())
    messages.warning("-f has no workload, but -C has some: are the two swapped?");
}

/// Names the workloads of -f that are not placed since they are state already: they hold a place,
/// run or are finished. A whole dump may come with -f, so the list is cut.
void tell_settled(const Session& session, const ScheduleFlags& flags, Messages& messages) {
  constexpr std::size_t kMostTold = 10;
  const core::Inventory& inventory = session.input->inventory;
  std::size_t told = 0;
  for (const std::size_t i : session.input->settled_request) {
    if (told++ == kMostTold) {
      const auto left =
          static_cast<std::int64_t>(session.input->settled_request.size() - kMostTold);
      return messages.note(counted(left, "more workload of -f holds", "more workloads of -f hold") +
                           " a place already or " + (left == 1 ? "is" : "are") + " finished");
    }
    messages.note(ingest::full_name(inventory.workloads[i]) + " is not placed: it " +
                  output::state_text(inventory, i, flags.output.fold()));
  }
}

/// A flat gang has no level of its own, so --required says less than it seems to.
void tell_required_apart(const Session& session, const ScheduleFlags& flags, Messages& messages) {
  if (flags.required.empty()) return;
  for (const std::size_t i : session.input->to_place) {
    const core::Workload& workload = session.input->inventory.workloads[i];
    if (workload.gang.is_tree()) continue;
    std::set<std::string> apart;
    for (const solver::PodSet& pods : workload.gang.pod_sets) {
      if (pods.count > 0) apart.insert(pods.unit.empty() ? pods.name : "/" + pods.unit);
    }
    if (apart.size() < 2) continue;
    messages.note(ingest::full_name(workload) + ": --required " + flags.required +
                  " applies to each pod set separately, so the gang may span several domains");
  }
}

/// Notes each placed gang that asked for no topology and spans several domains.
void tell_scattered(const core::OfflineScheduler& engine, const std::vector<Decision>& decisions,
                    Messages& messages) {
  for (const Decision& decision : decisions) {
    if (decision.outcome != Outcome::kPlaced) continue;
    const core::Workload& workload = engine.inventory().workloads[decision.workload];
    bool asks = false;
    for (const auto& set : workload.gang.pod_sets) asks = asks || set.topology.explicit_request();
    for (const auto& group : workload.gang.groups) {
      for (const auto& level : group.levels()) asks = asks || level;
    }
    const output::Spread spread = output::spread_of(engine, decision);
    if (asks || spread.groups < 2) continue;
    messages.note(ingest::full_name(workload) + " asks for no topology and spans " +
                  std::to_string(spread.groups) + " " + spread.level + "s; try --preferred " +
                  spread.level);
  }
}

/// Warns if a placed gang shares a ComputeDomain with others, but not an NVLink domain.
void tell_split_domains(const core::OfflineScheduler& engine,
                        const std::vector<Decision>& decisions, Messages& messages) {
  struct Users {
    std::set<std::size_t> gangs;
    core::DomainNames domains;
  };
  std::map<std::string, Users> claimed;
  for (const Decision& each : decisions) {
    const std::string& name = engine.workload(each.workload).claimed_domain;
    if (each.outcome == Outcome::kPlaced && !name.empty()) claimed.try_emplace(name);
  }
  const auto level = core::nvlink_level_of(engine.inventory());
  if (claimed.empty() || !level) return;
  for (const core::Holding& held : engine.holdings()) {
    const core::Workload& workload = engine.workload(held.workload);
    const auto users = claimed.find(workload.claimed_domain);
    if (users == claimed.end() || held.pod_set >= workload.gang.pod_sets.size() ||
        !core::claims_channel(workload.gang.pod_sets[held.pod_set]))
      continue;
    users->second.gangs.insert(held.workload);
    for (const topology::NodeId node : engine.capacity().cells().nodes(held.cell)) {
      if (const auto domain = engine.nodes()[topology::index(node)].labels.find(*level))
        users->second.domains.insert(*domain);
    }
  }
  for (const auto& [name, users] : claimed) {
    if (users.gangs.size() > 1 && users.domains.size() > 1)
      messages.warning(core::split_warning(name, users.domains));
  }
}

/// Notes placed gangs whose pods have no topology flavor: nothing says that nodes have the room.
void tell_only_quota(const core::OfflineScheduler& engine, const std::vector<Decision>& decisions,
                     Messages& messages) {
  OnlyQuota only_quota;
  for (const Decision& decision : decisions) {
    if (decision.outcome != Outcome::kPlaced) continue;
    for (const core::PodSetDecision& pod_set : decision.pod_sets) {
      if (pod_set.count == 0 || pod_set.delayed || !pod_set.topology_flavor.empty()) continue;
      only_quota.add(engine.inventory().workloads[decision.workload], pod_set.flavors);
    }
    only_quota.end_gang();
  }
  only_quota.tell(messages);
}

/// The answer of one run.
struct Answer {
  std::vector<output::Replaced> replaced;
  std::vector<Decision> decisions;
  std::int64_t nanoseconds = 0;
};

void add_results(const Answer& answer, ExitCode& exit) {
  for (const output::Replaced& each : answer.replaced) {
    if (each.replacement.rejection) exit.add(Exit::kWaits);
  }
  for (const Decision& decision : answer.decisions) {
    if (decision.outcome == Outcome::kNever) exit.add(Exit::kNever);
    if (decision.outcome == Outcome::kWaits) exit.add(Exit::kWaits);
    if (decision.outcome == Outcome::kInvalid) exit.add(Exit::kInvalid);
  }
}

/// The evictions of each victim that has no decision, in the order of their first.
std::vector<std::vector<core::Eviction>> held_victims(const core::OfflineScheduler& engine,
                                                      const Answer& answer) {
  std::vector<std::vector<core::Eviction>> all;
  std::map<std::size_t, std::size_t> places;  // by position; SIZE_MAX: it has a decision
  for (const Decision& each : answer.decisions) places[each.workload] = SIZE_MAX;
  for (const core::Eviction& each : engine.evicted().all) {
    const std::size_t place = places.try_emplace(each.victim, all.size()).first->second;
    if (place == all.size()) all.emplace_back();
    if (place != SIZE_MAX) all[place].push_back(each);
  }
  return all;
}

void tell_without_nodes(const core::OfflineScheduler& engine,
                        const std::vector<Decision>& decisions, Messages& messages) {
  for (const Decision& decision : decisions) {
    if (decision.outcome == Outcome::kPlaced &&
        std::any_of(decision.pod_sets.begin(), decision.pod_sets.end(), [](const auto& each) {
          return each.count > 0 && !each.topology_flavor.empty() && each.placement.empty();
        }))
      messages.warning(ingest::full_name(engine.workload(decision.workload)) +
                       ": Kueue admits fewer pods than one slice, and gives them no nodes; set the "
                       "minimum count to a multiple of the slice size");
  }
}

void tell_repeats(const core::OfflineScheduler& engine, Messages& messages) {
  const auto& [all, repeats] = engine.evicted();
  if (!repeats) return;
  std::set<std::string> names;
  for (const core::Eviction& each : all) {
    if (each.round < repeats->first) continue;
    names.insert(
        {engine.workload(each.by).origin.display(), engine.workload(each.victim).origin.display()});
  }
  messages.warning(joined_with_and(names) + " evict each other for ever (rounds " +
                   std::to_string(repeats->first) + " to " + std::to_string(repeats->second) +
                   " repeat)");
}

std::string json_list(core::OfflineScheduler& engine, const Answer& answer, const Session& session,
                      const ScheduleFlags& flags) {
  output::WorkloadJsonOptions options;
  options.version = flags.version == "v1beta1" ? output::AssignmentVersion::kV1Beta1
                                               : output::AssignmentVersion::kV1Beta2;
  if (flags.pack) options.form = output::SliceForm::kPacked;
  options.now = ingest::timestamp_text(wall_time());
  options.kept_fields = &session.input->kept_fields;
  OrderedJson items = OrderedJson::array();
  std::vector<bool> requested(session.input->inventory.workloads.size());
  for (const std::size_t i : session.input->to_place) requested[i] = true;
  for (const auto& [workload, replacement] : answer.replaced)
    items.push_back(output::replaced_json(engine, workload, replacement, options));
  for (const Decision& decision : answer.decisions) {
    // Waiting workloads of the state are planned but not printed: the list shows the request only.
    if (!requested[decision.workload] && decision.evictions.empty()) continue;
    const core::Evidence evidence = engine.explain(decision, core::Depth::kFacts);
    items.push_back(output::workload_json(engine, decision, evidence, options));
  }
  for (const std::vector<core::Eviction>& own : held_victims(engine, answer))
    items.push_back(output::victim_workload_json(engine, own, options));
  const OrderedJson list = {{"apiVersion", "v1"}, {"kind", "List"}, {"items", std::move(items)}};
  return output::json_text(list);
}

std::string time_text(std::int64_t nanoseconds) {
  const std::int64_t hundredths = nanoseconds / 10'000;
  return std::to_string(hundredths / 100) + "." + std::to_string(100 + hundredths % 100).substr(1) +
         " ms";
}

std::string table(core::OfflineScheduler& engine, const Answer& answer, const Session& session,
                  const OutputFlags& output) {
  output::DecisionTableOptions options;
  options.names =
      output.format == "wide" ? output::HostNames::kNodeName : output::HostNames::kHostnameLabel;
  options.fold = output.fold();
  options.headers = !output.no_headers;
  if (output.format != "wide" && output.fold()) options.width = stdout_width();
  const auto count = static_cast<std::int64_t>(answer.decisions.size());
  const std::int64_t gpus = output::summarize_nodes(engine, options.names).gpus;
  const auto evidence_of = [&engine](const Decision& refused) {
    return engine.explain(refused, core::Depth::kReason);
  };
  std::string replaced =
      answer.replaced.empty() ? "" : output::replacement_table(engine, answer.replaced, options);
  if (answer.decisions.empty()) return replaced;
  const std::vector<core::Eviction>& evictions = engine.evicted().all;
  return replaced + (replaced.empty() ? "" : "\n") +
         output::decision_table(engine, answer.decisions, evidence_of, options) +
         (evictions.empty() ? ""
                            : "\n" + output::eviction_table(engine, evictions, options.headers)) +
         output::totals_text(output::total(engine, answer.decisions), gpus) + "; " +
         (evictions.empty() ? "" : output::totals_text(output::total(evictions)) + "; ") +
         counted(count, "decision in ", "decisions in ") + time_text(answer.nanoseconds) +
         ", input " + time_text(session.read_nanoseconds) + "\n";
}

std::string names(const core::OfflineScheduler& engine, const Answer& answer) {
  std::string out;
  const auto add = [&](std::size_t workload) {
    out += "workload.kueue.x-k8s.io/" + printable(engine.workload(workload).name) + "\n";
  };
  for (const output::Replaced& each : answer.replaced) add(each.workload);
  for (const Decision& decision : answer.decisions) add(decision.workload);
  return out;
}

/// False, and a message, if stdout takes no more.
bool write_answer(core::OfflineScheduler& engine, const Answer& answer, const Session& session,
                  const ScheduleFlags& flags, Messages& messages, ExitCode& exit) {
  const std::string& format = flags.output.format;
  bool good = true;
  const auto out = [&good](std::string_view text) { good = good && write_stdout(text); };
  if (format == "patch") {
    for (const Error& error :
         output::write_patches(*session.input, engine, answer.decisions, out)) {
      messages.error(error);
      exit.add(Exit::kInvalid);
    }
    return good;
  }
  if (format == "slurm" && !session.input->errors.empty()) {
    messages.note("no options are printed, because the input has errors: nodes may be in use");
    return good;
  }
  if (format == "slurm") {
    const std::vector<std::size_t>& asked = session.input->to_place;
    std::vector<Decision> own = answer.decisions;
    std::erase_if(own, [&](const Decision& each) {
      return !std::binary_search(asked.begin(), asked.end(), each.workload);
    });
    for (const std::string& note : output::write_sbatch_options(engine, own, out))
      messages.note(note);
    return good;
  }
  if (format == "pods") {
    output::write_pod_table(
        engine, answer.decisions, !flags.output.no_headers, out,
        [&](const output::AddRow& add) { output::add_moved_pods(engine, answer.replaced, add); });
    return good;
  }
  if (format == "json") {
    return write_stdout(json_list(engine, answer, session, flags));
  }
  if (format == "name") return write_stdout(names(engine, answer));
  return write_stdout(table(engine, answer, session, flags.output));
}

std::string summary_json(const core::OfflineScheduler& engine,
                         const std::vector<Decision>& decisions, const Messages& messages) {
  const output::DecisionTotals totals = output::total(engine, decisions);
  const output::NodeSummary nodes = output::summarize_nodes(engine, output::HostNames::kNodeName);
  const output::EvictionTotals evicted = output::total(engine.evicted().all);
  OrderedJson results = OrderedJson::array();
  for (const Decision& decision : decisions) {
    const core::Workload& workload = engine.inventory().workloads[decision.workload];
    results.push_back({{"namespace", workload.namespace_name},
                       {"name", workload.name},
                       {"origin", workload.origin.display()},
                       {"result", core::outcome_name(decision.outcome)},
                       {"reason", core::reason_name(decision.reason)}});
  }
  const OrderedJson summary = {{"apiVersion", "tessera.dev/v1alpha1"},
                               {"kind", "Summary"},
                               {"profile", engine.options().profile.name},
                               {"nodes", nodes.nodes},
                               {"usable", nodes.usable},
                               {"gpus", nodes.gpus},
                               {"placed", totals.placed},
                               {"waits", totals.waits},
                               {"never", totals.never},
                               {"invalid", totals.invalid},
                               {"placedPods", totals.pods},
                               {"placedGpus", totals.gpus},
                               {"evictions", evicted.gangs},
                               {"evictedPods", evicted.pods},
                               {"lostGpuSeconds", evicted.lost_gpu_seconds},
                               {"errors", messages.errors()},
                               {"warnings", messages.warnings()},
                               {"results", std::move(results)}};
  return output::json_text(summary);
}

int schedule(const ScheduleFlags& flags) {
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  const ingest::WhatIf what_if = what_if_of(flags);
  const std::int64_t now = read_now(flags.input);
  InputFlags input = flags.input;
  input.keep_fields = flags.output.format == "json";
  if (flags.output.format == "patch") input.keep = ingest::Keep::kGangs;
  Session session = open_session(flags.run, input, messages, exit);
  check_outputs({{"--summary-json", flags.summary_file}}, flags.input, session);
  if (!flags.ignore_quota) require_queues(session);
  narrow(flags, what_if, session, messages, exit);

  core::EngineOptions options = engine_options(session);
  options.ignore_quota = flags.ignore_quota;
  options.rounds = flags.rounds;
  options.clock = steady_nanoseconds;
  options.ends_evictions = flags.evict;
  options.now = now;
  core::OfflineScheduler engine(session.state(), options);
  const std::vector<std::size_t>& request = session.input->to_place;
  const std::vector<std::size_t> list =
      flags.with_waiting ? with_waiting(request, session) : request;
  tell_accounting(session, engine, engine.accounting(), list, flags.output, messages);
  if (flags.ignore_quota) messages.note("quota is not checked (--ignore-quota)");
  tell_required_apart(session, flags, messages);
  tell_settled(session, flags, messages);
  if (!flags.with_waiting) tell_waiting(session.input->waiting_state.size(), messages);
  if (!flags.replace) tell_broken(session, messages);
  if (list.empty() && !flags.replace) tell_nothing_to_place(session, flags, messages);

  Answer answer;
  {
    const Progress progress("deciding", messages.volume() != Volume::kQuiet);
    const std::int64_t start = steady_nanoseconds();
    if (flags.replace) answer.replaced = engine.replace();
    answer.decisions = decide(engine, session, flags);
    answer.nanoseconds = steady_nanoseconds() - start;
  }
  if (flags.replace && answer.replaced.empty()) messages.note("no admitted gang lacks nodes");
  tell_repeats(engine, messages);
  tell_without_nodes(engine, answer.decisions, messages);
  tell_scattered(engine, answer.decisions, messages);
  tell_split_domains(engine, answer.decisions, messages);
  tell_only_quota(engine, answer.decisions, messages);
  tell_missing_cohorts(session, answer.decisions, messages);
  add_results(answer, exit);
  if (!write_answer(engine, answer, session, flags, messages, exit)) exit.add(Exit::kInternal);
  if (!flags.summary_file.empty()) {
    const auto written =
        write_file(flags.summary_file, summary_json(engine, answer.decisions, messages));
    if (!written) {
      messages.error(written.error());
      exit.add(Exit::kNotFound);
    }
  }
  return finish(flags.run, messages, exit, flags.exit_zero);
}

void add_what_if_flags(CLI::App& command, ScheduleFlags& flags) {
  const std::string group = "What if (overrides of the request)";
  auto* required =
      command.add_option("--required", flags.required, "Require one domain of this level")
          ->type_name("LEVEL")
          ->group(group);
  command.add_option("--preferred", flags.preferred, "Prefer one domain of this level")
      ->type_name("LEVEL")
      ->group(group)
      ->excludes(required);
  command
      .add_option("--slice", flags.slice,
                  "Divide the largest pod set into slices of PODS pods that each stay in one "
                  "domain of LEVEL. With auto for PODS, make even slices on the fewest domains")
      ->type_name("LEVEL:PODS")
      ->group(group);
  command
      .add_option("--replicas", flags.replicas, "Change the number of pods of the largest pod set")
      ->check(CLI::Range(1, 1'000'000))
      ->type_name("N")
      ->group(group);
  command.add_option("--only", flags.only, "Place only this workload")
      ->type_name("NS/NAME")
      ->group(group);
  command.add_flag("--ignore-quota", flags.ignore_quota, "Do not check quota")->group(group);
}

}  // namespace

void add_schedule(CLI::App& app, Run& run) {
  CLI::App* command =
      app.add_subcommand("schedule", "Place workloads on a cluster, without changing it");
  const auto flags = std::make_shared<ScheduleFlags>();
  add_cluster_flag(*command, flags->input);
  add_request_flag(*command, flags->input);
  add_profile_flag(*command, flags->input);
  add_lease_flag(*command, flags->input.live);
  command->add_option(
      "-n,--namespace", flags->namespace_name,
      "Use only the workloads of this namespace. Those of -f that name none get it");
  command->add_flag("-A,--all-namespaces", flags->all_namespaces,
                    "Use the workloads of all namespaces (the default)");
  add_output_flag(*command, flags->output,
                  {"table", "wide", "json", "name", "pods", "patch", "slurm"});
  add_hostlist_flag(*command, flags->output);
  command->add_flag(
      "--with-waiting", flags->with_waiting,
      "Also show the workloads that wait in the cluster. They take their turn in any case");
  command->add_flag("--replace", flags->replace,
                    "First find nodes for admitted gangs that have pods on broken nodes, or that "
                    "still lack nodes");
  command->add_flag("--evict", flags->evict, "Assume that evicted gangs end at once, and continue");
  add_now_flag(*command, flags->input.now);
  command
      ->add_option("--rounds", flags->rounds,
                   "Stop after this many rounds (default: when nothing changes)")
      ->check(CLI::Range(0, 1'000'000));
  command
      ->add_option(
          "--assignment-version", flags->version,
          "The API version of the Workloads in -o json. v1beta2 is short for v1beta2-prefix")
      ->check(CLI::IsMember({"v1beta1", "v1beta2", "v1beta2-prefix"}));
  command->add_flag("--pack", flags->pack, "Write more compact v1beta2 assignments in -o json")
      ->excludes("--assignment-version");
  command
      ->add_option("--summary-json", flags->summary_file, "Write the totals to this file, as JSON")
      ->check(named_path())
      ->type_name("FILE");
  command->add_flag("--exit-zero", flags->exit_zero,
                    "Exit with 0 even if a workload waits or can never fit");
  add_what_if_flags(*command, *flags);
  add_run_flags(*command, flags->run);
  command->footer(kScheduleExamples);
  command->callback([flags, &run] {
    flags->input.namespace_name = flags->namespace_name;
    run = [flags] {
      if (flags->all_namespaces && !flags->namespace_name.empty()) {
        throw UsageError("-A and -n exclude each other");
      }
      if (flags->replace && (flags->output.format == "patch" || flags->output.format == "slurm"))
        throw UsageError("--replace does not go with -o " + flags->output.format);
      return schedule(*flags);
    };
  });
}

}  // namespace tessera::app
