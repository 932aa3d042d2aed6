// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>

#include "app/commands.h"
#include "app/console/terminal.h"
#include "app/console/usage_error.h"
#include "app/session.h"
#include "ingest/load/find_workload.h"
#include "output/json/explanation_json.h"
#include "output/json/json_text.h"
#include "output/text/explanation.h"
#include "output/text/preemption_text.h"
#include "output/text/replacement_text.h"
#include "output/text/state_text.h"
#include "server/http/clocks.h"
#include "server/kubernetes/reading/gang_record.h"
#include "topology/text/printable.h"

namespace tessera::app {
namespace {

using core::Decision;
using core::Outcome;

constexpr const char* kExplainExamples =
    "Examples:\n"
    "  tessera explain job/eval-a -n ml-train -C dump/           why does it wait?\n"
    "  tessera explain eval-a -C dump/ -f jobs/eval-a.yaml -o json\n"
    "  tessera explain job eval-a --live -v                      with hosts and Kueue's message\n"
    "Exit: 0 placed, 6 never fits, 7 waits, 4 no such workload\n";

struct ExplainFlags {
  RunFlags run;
  InputFlags input;
  OutputFlags output;
  std::string name, after_type, namespace_name, now;
  bool ignore_quota = false, exit_zero = false;
};

void add_result(const Decision& decision, ExitCode& exit) {
  if (decision.outcome == Outcome::kNever) exit.add(Exit::kNever);
  if (decision.outcome == Outcome::kWaits) exit.add(Exit::kWaits);
  if (decision.outcome == Outcome::kInvalid) exit.add(Exit::kInvalid);
}

std::string answer_text(core::OfflineScheduler& engine, const Decision& decision,
                        const ExplainFlags& flags, std::int64_t present) {
  const OutputFlags& output = flags.output;
  const core::Evidence evidence = engine.explain(decision, core::Depth::kRemedies);
  if (output.format == "json") {
    return output::json_text(output::explanation_json(engine, decision, evidence));
  }
  output::ExplanationOptions options;
  options.fold_hosts = output.fold();
  options.node_names = output.format == "wide";
  options.now_seconds = present;
  options.verbose = flags.run.verbose || options.node_names;
  return output::explanation_text(engine, decision, evidence, options);
}

/// The answer for a workload that is finished, admitted or running: there is nothing to plan.
std::string settled_text(const core::OfflineScheduler& engine, std::size_t workload,
                         const OutputFlags& output, std::int64_t present) {
  const core::Inventory& inventory = engine.inventory();
  std::vector<core::Eviction> own = engine.evicted().all;
  std::erase_if(own, [&](const core::Eviction& each) { return each.victim != workload; });
  if (!own.empty() && output.format == "json")
    return output::json_text(output::victim_json(engine, own));
  return printable(ingest::full_name(inventory.workloads[workload])) + " " +
         output::state_text(inventory, workload, output.fold()) + "\n" +
         output::broken_line(inventory, workload, present) + output::victim_lines(engine, own);
}

/// Also accepts the name of a Gang, and the types that `get` has for workloads.
Result<std::size_t> find_explained(const core::Inventory& inventory, std::string_view name,
                                   const std::string& namespace_name) {
  Result<std::size_t> found = ingest::find_workload(inventory, name, namespace_name);
  if (found || found.error().code != ErrorCode::kNotFound) return found;
  for (const std::string_view type : {"gang/", "gangs/", "wl/", "workloads/"}) {
    if (name.starts_with(type)) name.remove_prefix(type.size());
  }
  for (std::size_t i = 0; i < inventory.workloads.size(); ++i) {
    const core::Workload& each = inventory.workloads[i];
    if ((namespace_name.empty() || each.namespace_name == namespace_name) &&
        kubernetes::record_name(each).name == name)
      return i;
  }
  return ingest::find_workload(inventory, name, namespace_name);
}

int explain(const ExplainFlags& flags) {
  if (!flags.after_type.empty() && (flags.name + flags.after_type).find('/') != std::string::npos)
    throw UsageError("unexpected argument \"" + flags.after_type +
                     "\" (a flag such as -f takes one path; repeat the flag)");
  const std::string name = flags.name + (flags.after_type.empty() ? "" : "/" + flags.after_type);
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  Session session = open_session(flags.run, flags.input, messages, exit);
  const core::Inventory& inventory = session.input->inventory;
  std::vector<std::size_t> list = session.input->to_place;
  list.insert(list.end(), session.input->waiting_state.begin(), session.input->waiting_state.end());

  core::EngineOptions options = engine_options(session);
  options.ignore_quota = flags.ignore_quota;
  options.now = read_now(flags.now, flags.input);
  core::OfflineScheduler engine(session.state(), options);
  tell_accounting(session, engine, engine.accounting(), list, flags.output, messages);
  tell_broken(session, messages);
  if (flags.ignore_quota) messages.note("quota is not checked (--ignore-quota)");

  const auto workload = find_explained(inventory, name, flags.namespace_name);
  if (!workload) {
    messages.error(workload.error());
    exit.add(workload.error().code == ErrorCode::kNotFound ? Exit::kNotFound : Exit::kUsage);
    return finish(flags.run, messages, exit);
  }
  const std::vector<Decision> decisions = engine.run(list);
  const auto decision = std::find_if(decisions.begin(), decisions.end(),
                                     [&](const Decision& d) { return d.workload == *workload; });
  const bool planned = decision != decisions.end();
  if (planned) add_result(*decision, exit);
  const std::int64_t present = flags.now.empty() ? now_seconds() : options.now / 1'000'000'000;
  const std::string text = planned ? answer_text(engine, *decision, flags, present)
                                   : settled_text(engine, *workload, flags.output, present);
  if (!write_stdout(text)) exit.add(Exit::kInternal);
  return finish(flags.run, messages, exit, flags.exit_zero);
}

}  // namespace

void add_explain(CLI::App& app, Run& run) {
  CLI::App* command =
      app.add_subcommand("explain", "Explain why a workload waits, and what would let it start");
  const auto flags = std::make_shared<ExplainFlags>();
  command
      ->add_option("WORKLOAD", flags->name,
                   "The workload, as NAME, TYPE/NAME or NAMESPACE/TYPE/NAME")
      ->required();
  command->add_option("NAME", flags->after_type,
                      "Its name, if the first argument is only its type");
  add_cluster_flag(*command, flags->input);
  add_watch_flag(*command, flags->input);
  add_request_flag(*command, flags->input);
  add_profile_flag(*command, flags->input);
  command->add_option("-n,--namespace", flags->namespace_name, "The namespace of the workload");
  add_output_flag(*command, flags->output, {"text", "wide", "json"});
  add_hostlist_flag(*command, flags->output);
  command->add_flag("--ignore-quota", flags->ignore_quota, "Do not check quota");
  add_now_flag(*command, flags->now);
  command->add_flag("--exit-zero", flags->exit_zero,
                    "Exit with 0 even if a workload waits or can never fit");
  add_run_flags(*command, flags->run);
  command->footer(kExplainExamples);
  command->callback([flags, &run] {
    run = [flags] {
      return show_and_watch(flags->input.server, flags->input.watch,
                            [&] { return explain(*flags); });
    };
  });
}

}  // namespace tessera::app
