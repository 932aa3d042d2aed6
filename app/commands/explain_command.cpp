// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>

#include "actors/queues/definitions.h"
#include "app/client/recent_use.h"
#include "app/client/scheduler_records.h"
#include "app/commands.h"
#include "app/console/command_error.h"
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
#include "server/views/summary.h"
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
  std::string name, after_type, namespace_name;
  bool ignore_quota = false, exit_zero = false;
};

void add_result(Outcome outcome, ExitCode& exit) {
  if (outcome == Outcome::kNever) exit.add(Exit::kNever);
  if (outcome == Outcome::kWaits) exit.add(Exit::kWaits);
  if (outcome == Outcome::kInvalid) exit.add(Exit::kInvalid);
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

/// Without the scheduler's queues and profile, nobody can tell which gang gets free room.
void withdraw_promises(core::Evidence& evidence) {
  if (evidence.competition.rivals == 0) return;
  evidence.competition.is_order_fixed = false;
  for (core::Remedy& each : evidence.remedies) each.starts = false;
}

/// One run of the command.
class Inquiry {
 public:
  Inquiry(const ExplainFlags& flags, std::string name)
      : flags_(flags),
        name_(std::move(name)),
        namespace_name_(flags.namespace_name),
        messages_(start_messages(flags.run)) {}

  int run() {
    const std::string text = flags_.input.reads_kubernetes() ? ask_cluster() : ask_input();
    if (!write_stdout(text)) exit_.add(Exit::kInternal);
    return finish(flags_.run, messages_, exit_, flags_.exit_zero);
  }

 private:
  std::string ask_input() {
    session_ = open_session(flags_.run, flags_.input, messages_, exit_);
    const std::vector<std::size_t> list = unplaced();
    const auto workload = find_explained(inventory(), name_, namespace_name_);
    const bool asks_server = workload && flags_.input.reads_server() && !supposes_a_change() &&
                             flags_.input.cluster.empty() && flags_.run.config.empty();
    const auto [record, open_effect] =
        asks_server ? record_of_server(flags_.input.server, inventory().workloads[*workload])
                    : ServerRecord();
    if (record) {
      core::WorkloadStatus& status = session_.input->inventory.workloads[*workload].status;
      status.predecessor = record->predecessor;
      status.in_repair = core::is_continued(record->predecessor);
    }
    start_engine();
    describe_input(list);
    if (!workload) return refuse(workload.error());
    const std::optional<Decision> decision = decide(*workload, list);
    std::string text = record && !(decision && record->agrees_with(*decision))
                           ? recorded_text(*record, engine_->competition(*workload))
                           : computed_text(*workload, decision, {});
    if (open_effect.empty()) return text;
    if (flags_.output.format != "json") return text + printable(open_effect) + "\n";
    messages_.warning(open_effect);
    return text;
  }

  std::string ask_cluster() {
    if (std::count(name_.begin(), name_.end(), '/') == 2) {
      namespace_name_ = name_.substr(0, name_.find('/'));
      name_.erase(0, namespace_name_.size() + 1);
    }
    const ClusterGangs gangs(flags_.input.live, namespace_name_);
    if (!gangs.may_read_cluster()) {
      if (const RecordedGang* gang = gangs.named(name_, namespace_name_)) {
        messages_.note(
            "remedies and the position need the right to list all nodes, pods and Gangs");
        return recorded_text(gang->record, {});
      }
      messages_.note(name_ + ": " + gangs.why_absent());
    }
    InputFlags input = flags_.input;
    input.tells_errors = flags_.run.verbose || !input.request.empty() || !input.cluster.empty();
    session_ = open_session(flags_.run, input, messages_, exit_);
    if (!input.request.empty() && !flags_.ignore_quota) require_queues(session_);
    read_past_use();
    for (core::Workload& each : session_.input->inventory.workloads) {
      const RecordedGang* gang = gangs.of(each);
      if (gang == nullptr) continue;
      each.status.in_repair = gang->in_repair;
      each.status.predecessor = gang->record.predecessor;
    }
    const auto workload = find_explained(inventory(), name_, namespace_name_);
    tell_own_faults(workload ? inventory().workloads[*workload].origin.name
                             : name_.substr(name_.find('/') + 1));
    const RecordedGang* gang =
        workload ? gangs.of(inventory().workloads[*workload]) : gangs.named(name_, namespace_name_);
    if (!workload)
      return gang != nullptr ? recorded_text(gang->record, {}) : refuse(workload.error());
    if (gang != nullptr && !supposes_a_change()) return ask_gang(*workload, *gang, gangs);
    std::vector<std::size_t> list = unplaced();
    std::erase_if(list, [&](std::size_t each) {
      return each != *workload && gangs.of(inventory().workloads[each]) != nullptr;
    });
    start_engine();
    if (input.tells_errors) describe_input(list);
    const std::optional<Decision> decision = decide(*workload, list);
    engine_->suppose_waiting(backlog(gangs));
    const std::string why =
        supposes_a_change() ? "This is a forecast with your flags, and not the scheduler's answer."
        : is_kueue_workload(*workload) ? "This is a forecast. The scheduler's answer is in the "
                                         "conditions and Events of its Workload."
                                       : gangs.why_absent();
    return computed_text(*workload, decision, {.why_unscheduled = why});
  }

  /// A waiting Gang holds no hosts, so only this one is planned.
  std::string ask_gang(std::size_t workload, const RecordedGang& gang, const ClusterGangs& gangs) {
    const bool is_undisturbed =
        gang.record.reason.empty() && inventory().workloads[workload].status.admission;
    const output::WaitRecord record = with_names(gang.record, inventory().workloads[workload]);
    if (!gang.competes() && !is_undisturbed) return recorded_text(record, {});
    const bool is_custom = record.profile == server::kCustomProfile;
    if (const config::Profile* named = session_.settings.find_profile(record.profile);
        named != nullptr && !is_custom)
      session_.profile = *named;
    start_engine();
    if (flags_.run.verbose) describe_input({workload});
    if (is_undisturbed) return computed_text(workload, std::nullopt, {});
    const std::optional<Decision> decision = decide(workload, {workload});
    engine_->suppose_waiting(backlog(gangs));
    const bool agrees = decision && !decision->preemption && gang.record.agrees_with(*decision);
    core::Evidence evidence =
        agrees ? engine_->explain(*decision, core::Depth::kRemedies) : core::Evidence();
    if (!agrees) evidence.competition = engine_->competition(workload);
    const bool lacks_ledger = session_.settings.fair_use && session_.past_use->entries().empty();
    if (lacks_ledger || !is_custom) evidence.competition.account.reset();
    const bool knows_order = !is_custom || (!session_.settings.source.empty() && !lacks_ledger);
    if (!knows_order) {
      evidence.competition.position = 0;
      evidence.competition.ahead.clear();
    }
    if (!knows_order || (!gang.queue.empty() && !inventory().has_queues))
      withdraw_promises(evidence);
    return agrees ? evidence_text(*decision, evidence, {.record = &gang.record})
                  : recorded_text(record, evidence.competition);
  }

  void read_past_use() {
    Remote cluster(access_of(flags_.input.live));
    const kubernetes::StoredUse stored =
        stored_use(cluster, flags_.input.live, LedgerNeed::kOptional);
    if (!session_.settings.fair_use) session_.settings.fair_use = stored.settings;
    session_.continue_from(stored.record);
  }

  /// Adds the names that a waiting Gang does not have.
  output::WaitRecord with_names(output::WaitRecord record, const core::Workload& workload) const {
    if (!workload.gang.pod_sets.empty()) record.pod_set = workload.gang.pod_sets[0].name;
    if (!record.cluster_queue.empty()) return record;
    const core::Definitions definitions(session_.state());
    if (const core::PlanQueue* queue = definitions.directory.enter(workload).queue)
      record.cluster_queue = queue->name;
    return record;
  }

  bool supposes_a_change() const {
    return !flags_.input.request.empty() || !flags_.input.profile.empty() ||
           !flags_.input.now.empty() || flags_.ignore_quota;
  }

  const core::Inventory& inventory() const { return session_.input->inventory; }

  std::vector<std::size_t> unplaced() const {
    std::vector<std::size_t> list = session_.input->to_place;
    list.insert(list.end(), session_.input->waiting_state.begin(),
                session_.input->waiting_state.end());
    return list;
  }

  bool is_kueue_workload(std::size_t workload) const {
    return inventory().workloads[workload].origin_label.empty();
  }

  /// Returns the workloads that wait by their Gangs, in a queue of Kueue, or after decide().
  std::vector<std::size_t> backlog(const ClusterGangs& gangs) const {
    std::set<std::size_t> all;
    for (std::size_t i = 0; i < inventory().workloads.size(); ++i) {
      const RecordedGang* gang = gangs.of(inventory().workloads[i]);
      if (gang != nullptr && gang->competes() && !inventory().workloads[i].status.admission)
        all.insert(i);
    }
    for (const std::size_t each : session_.input->waiting_state) {
      if (is_kueue_workload(each)) all.insert(each);
    }
    for (const Decision& each : decisions_) {
      all.erase(each.workload);
      if (each.outcome != Outcome::kPlaced && !each.grows_from) all.insert(each.workload);
    }
    return {all.begin(), all.end()};
  }

  void start_engine() {
    core::EngineOptions options = engine_options(session_);
    options.ignore_quota = flags_.ignore_quota;
    options.now = read_now(flags_.input);
    engine_.emplace(session_.state(), options);
  }

  void describe_input(const std::vector<std::size_t>& list) {
    tell_accounting(session_, *engine_, engine_->accounting(), list, flags_.output, messages_);
    tell_broken(session_, messages_);
    if (flags_.ignore_quota) messages_.note("quota is not checked (--ignore-quota)");
  }

  void tell_own_faults(const std::string& object_name) {
    const auto is_own = [&](const Error& each) {
      return each.where.object.ends_with(namespace_name_ + "/" + object_name);
    };
    for (const Error& each : session_.input->warnings) {
      if (is_own(each)) messages_.warning(each.text());
    }
    for (const Error& each : session_.input->errors) {
      if (!is_own(each)) continue;
      messages_.error(each);
      exit_.add(Exit::kInvalid);
    }
  }

  std::string refuse(const Error& error) {
    messages_.error(error);
    exit_.add(error.code == ErrorCode::kNotFound ? Exit::kNotFound : Exit::kUsage);
    return {};
  }

  std::optional<Decision> decide(std::size_t workload, const std::vector<std::size_t>& list) {
    decisions_ = engine_->run(list);
    for (const Decision& each : decisions_) {
      if (each.workload != workload) continue;
      tell_missing_cohorts(session_, {&each, 1}, messages_);
      return each;
    }
    return std::nullopt;
  }

  std::int64_t present() const {
    return flags_.input.now.empty() ? now_seconds()
                                    : engine_->options().now / config::kNanosPerSecond;
  }

  std::string computed_text(std::size_t workload, const std::optional<Decision>& decision,
                            const output::ExplanationOptions& options) {
    if (!decision) return settled_text(*engine_, workload, flags_.output, present());
    return evidence_text(*decision, engine_->explain(*decision, core::Depth::kRemedies), options);
  }

  std::string evidence_text(const Decision& decision, const core::Evidence& evidence,
                            output::ExplanationOptions options) {
    add_result(decision.outcome, exit_);
    if (flags_.output.format == "json") {
      nlohmann::ordered_json out = output::explanation_json(*engine_, decision, evidence);
      if (options.record != nullptr)
        out.update({{"reason", options.record->reason}, {"message", options.record->message}});
      return output::json_text(out);
    }
    options.fold_hosts = flags_.output.fold();
    options.node_names = flags_.output.format == "wide";
    options.now_seconds = present();
    options.verbose = flags_.run.verbose || options.node_names;
    return output::explanation_text(*engine_, decision, evidence, options);
  }

  std::string recorded_text(const output::WaitRecord& record, const core::Competition& others) {
    add_result(record.outcome, exit_);
    return flags_.output.format == "json"
               ? output::json_text(output::explanation_json(record, others))
               : output::explanation_text(record, others);
  }

  const ExplainFlags& flags_;
  std::string name_, namespace_name_;
  Messages messages_;
  ExitCode exit_;
  Session session_;
  std::optional<core::OfflineScheduler> engine_;
  std::vector<Decision> decisions_;
};

int explain(const ExplainFlags& flags) {
  if (!flags.after_type.empty() && (flags.name + flags.after_type).find('/') != std::string::npos)
    throw UsageError("unexpected argument \"" + flags.after_type +
                     "\" (a flag such as -f takes one path; repeat the flag)");
  return Inquiry(flags, flags.name + (flags.after_type.empty() ? "" : "/" + flags.after_type))
      .run();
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
  add_lease_flag(*command, flags->input.live);
  add_watch_flag(*command, flags->input);
  add_request_flag(*command, flags->input);
  add_profile_flag(*command, flags->input);
  command->add_option("-n,--namespace", flags->namespace_name, "The namespace of the workload");
  add_output_flag(*command, flags->output, {"text", "wide", "json"});
  add_hostlist_flag(*command, flags->output);
  command->add_flag("--ignore-quota", flags->ignore_quota, "Do not check quota");
  add_now_flag(*command, flags->input.now);
  command->add_flag("--exit-zero", flags->exit_zero,
                    "Exit with 0 even if a workload waits or can never fit");
  add_run_flags(*command, flags->run);
  command->footer(kExplainExamples);
  command->callback([flags, &run] {
    flags->input.namespace_name = flags->namespace_name;
    run = [flags] {
      return show_and_watch(flags->input.server, flags->input.watch,
                            [&] { return explain(*flags); });
    };
  });
}

}  // namespace tessera::app
