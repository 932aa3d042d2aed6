// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <optional>
#include <unordered_set>

#include "app/client/replay_run.h"
#include "app/commands.h"
#include "app/console/command_error.h"
#include "app/console/file_writer.h"
#include "app/console/signals.h"
#include "app/console/terminal.h"
#include "app/console/usage_error.h"
#include "app/engine.h"
#include "app/left_waiting.h"
#include "app/only_quota.h"
#include "app/output_check.h"
#include "app/report_output.h"
#include "app/samples.h"
#include "app/session.h"
#include "app/simulate/simulation.h"
#include "app/simulate/simulation_report.h"
#include "app/simulate/study_answer.h"
#include "app/trials.h"
#include "output/json/decision_log.h"
#include "server/http/clocks.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

constexpr const char* kSimulateExamples =
    "Examples:\n"
    "  tessera simulate -C dump/ --trace jan.jsonl                  use, waits, decisions/s\n"
    "  tessera simulate -C dump/ --trace jan.jsonl --profile kueue  as Kueue would\n"
    "  tessera simulate -C dump/ --trace jan.csv --windows 6 --profile kueue --profile default\n"
    "  tessera simulate -C dump/ --mix llm --seeds 5 --load 0.8 --report llm.html\n"
    "  tessera simulate -C dump/ --mix pretraining --repair Cluster --profile general\n"
    "  tessera simulate -C dump/ --trace jan.jsonl -o json --decisions jan-decisions.jsonl\n"
    "  tessera simulate -C slurm/ --trace sacct.txt                 against what Slurm did\n"
    "  tessera simulate -C dump/ --trace workloads.json             against what Kueue did\n"
    "A line of the trace: {\"time\": 12.5, \"runSeconds\": 3600, \"workload\": {\"apiVersion\": "
    "\"batch/v1\", \"kind\": \"Job\", ...}}\n"
    "Exit: 0 all gangs started, 3 some are invalid, 6 some can never fit, 7 some still wait at the "
    "end\n";

struct SimulateFlags {
  RunFlags run;
  InputFlags input;
  OutputFlags output;
  SampleFlags samples;
  std::vector<std::string> profiles;  // `input` has the first
  std::string decisions_file, summary_file, report_file, journal;
  bool exit_zero = false;
};

/// Writes `--decisions` while the simulation runs.
class DecisionLog : public core::SimulationObserver {
 public:
  explicit DecisionLog(const std::string& path) : file_(path), opened_(file_.good()) {}

  void admitted(std::int64_t now, const core::Admitted& gang) override {
    write({now, ++seq_, core::index(gang.gang), gang.workload->key(), gang.admission.get(), false,
           gang.grows});
  }
  void evicted(std::int64_t now, const core::SimulatedEviction& eviction) override {
    write({.time = now,
           .seq = ++seq_,
           .gang = core::index(eviction.gang),
           .workload = eviction.workload->key(),
           .evicted = true,
           .by = eviction.by,
           .reason = eviction.reason,
           .lost_seconds = eviction.lost_seconds});
  }
  void released(std::int64_t now, core::GangId gang, const core::Workload& workload) override {
    write({.time = now,
           .seq = ++seq_,
           .gang = core::index(gang),
           .workload = workload.key(),
           .released = true});
  }
  void shrunk(std::int64_t now, const core::Admitted& lost, const std::string& by) override {
    write({.time = now,
           .seq = ++seq_,
           .gang = core::index(lost.gang),
           .workload = lost.workload->key(),
           .admission = lost.admission.get(),
           .shrunk = true,
           .by = by});
  }
  void finished(std::int64_t now, core::GangId gang, const core::Workload& workload) override {
    write({now, ++seq_, core::index(gang), workload.key(), nullptr});
  }

  void replaced(std::int64_t now, const core::Replacement& replacement,
                const core::Workload& workload) override {
    write({now, ++seq_, core::index(replacement.gang), workload.key(), replacement.admission.get(),
           false, false, true});
  }
  bool opened() const { return opened_; }
  Result<void> finish() { return file_.finish(); }

 private:
  void write(const output::LoggedDecision& decision) {
    if (file_.good()) file_.write(output::decision_line(decision));
  }

  FileWriter file_;
  bool opened_;
  std::uint64_t seq_ = 0;
};

/// Hears of every event: hands it to the decision log, if there is one, and counts the gangs for
/// which no node was looked at.
class Listener : public core::SimulationObserver {
 public:
  explicit Listener(DecisionLog* log) : log_(log) {}

  void admitted(std::int64_t now, const core::Admitted& gang) override {
    if (log_ != nullptr) log_->admitted(now, gang);
    bool unplaced = false;
    for (const core::PodSetAssignment& pod_set : gang.admission->pod_sets) {
      unplaced = unplaced || (pod_set.count > 0 && pod_set.levels.empty());
    }
    // A gang that was evicted is admitted again.
    if (!unplaced || !counted_.insert(core::index(gang.gang)).second) return;
    for (const core::PodSetAssignment& pod_set : gang.admission->pod_sets) {
      if (pod_set.count > 0 && pod_set.levels.empty()) {
        only_quota_.add(*gang.workload, pod_set.flavors);
      }
    }
    only_quota_.end_gang();
  }
  void evicted(std::int64_t now, const core::SimulatedEviction& eviction) override {
    if (log_ != nullptr) log_->evicted(now, eviction);
  }
  void released(std::int64_t now, core::GangId gang, const core::Workload& workload) override {
    if (log_ != nullptr) log_->released(now, gang, workload);
  }
  void shrunk(std::int64_t now, const core::Admitted& lost, const std::string& by) override {
    if (log_ != nullptr) log_->shrunk(now, lost, by);
  }
  void finished(std::int64_t now, core::GangId gang, const core::Workload& workload) override {
    if (log_ != nullptr) log_->finished(now, gang, workload);
  }

  void replaced(std::int64_t now, const core::Replacement& replacement,
                const core::Workload& workload) override {
    if (log_ != nullptr) log_->replaced(now, replacement, workload);
  }
  const OnlyQuota& only_quota() const { return only_quota_; }

 private:
  DecisionLog* log_;
  std::unordered_set<std::uint64_t> counted_;
  OnlyQuota only_quota_;
};

/// Nothing if the decisions cannot be written.
std::optional<output::Report> simulate_once(const SimulateFlags& flags, const Session& session,
                                            const core::EngineStart& start, Messages& messages,
                                            ExitCode& exit) {
  std::unique_ptr<DecisionLog> log;
  if (!flags.decisions_file.empty()) log = std::make_unique<DecisionLog>(flags.decisions_file);
  if (log != nullptr && !log->opened()) {
    tell_write_error(log->finish().error(), messages, exit);
    return std::nullopt;
  }
  Listener listener(log.get());
  const bool plots = !flags.report_file.empty();
  Study study(1);
  LeftWaiting left;
  Workers(1, messages).run(1, 0, [&](std::size_t, const auto& reach) {
    study[0].push_back(
        run_trial(session, start, session.input->trace, {true, &listener, plots, plots, reach}));
    left.add(session.input->trace, study[0][0]);
  });
  if (study[0].empty()) throw CommandError(Exit::kInterrupted, "");
  if (log != nullptr && !Interruption::came()) {
    if (const auto written = log->finish(); !written)
      tell_write_error(written.error(), messages, exit);
  }
  listener.only_quota().tell(messages);
  left.tell("", messages, exit);
  SimulationReport& report = study[0][0].report;
  report.errors = messages.errors();
  report.warnings = messages.warnings();
  output::Report out = simulation_summary(report);
  add_queue_table(study, out);
  out.answer = study_answer(study);
  if (plots) out.plots = study_plots(study);
  return out;
}

output::Report simulate_many(const SimulateFlags& flags, const Session& session, Messages& messages,
                             ExitCode& exit) {
  std::vector<config::Profile> profiles{session.profile};
  for (std::size_t i = 1; i < flags.profiles.size(); ++i)
    profiles.push_back(named_profile(session.settings, flags.profiles[i]));
  const std::size_t samples = flags.samples.count;
  const bool plots = !flags.report_file.empty();
  Study study(profiles.size(), std::vector<Trial>(samples));
  std::vector<LeftWaiting> left(profiles.size() * samples);
  std::vector<char> complete(left.size());
  Listener listener(nullptr);
  const std::int64_t began = steady_nanoseconds();
  Workers(flags.samples.jobs, messages)
      .run(left.size(), 0, [&](std::size_t task, const auto& reach) {
        const std::size_t profile = task % profiles.size(), sample = task / profiles.size();
        const Session own = in_one_thread(session, profiles[profile]);
        const core::EngineStart start = make_start(own);
        const auto trace = sample_of(own, sample, samples);
        Trial& trial = study[profile][sample];
        trial =
            run_trial(own, start, trace,
                      {true, task == 0 ? &listener : nullptr, plots, plots && sample == 0, reach});
        left[task].add(trace, trial);
        complete[task] = trial.report.result.stopped ? 0 : 1;
      });
  const std::int64_t wall = steady_nanoseconds() - began;
  const auto done =
      static_cast<std::size_t>(std::find(complete.begin(), complete.end(), 0) - complete.begin()) /
      profiles.size();
  listener.only_quota().tell(messages);
  for (std::size_t profile = 0; profile < profiles.size(); ++profile) {
    study[profile].resize(done);
    LeftWaiting all;
    for (std::size_t sample = 0; sample < done; ++sample) {
      all.add(left[sample * profiles.size() + profile]);
      study[profile][sample].report.errors = messages.errors();
      study[profile][sample].report.warnings = messages.warnings();
    }
    all.tell(" under " + profiles[profile].name, messages, exit);
  }
  output::Report out = study_summary(study, wall, done < samples);
  add_queue_table(study, out);
  if (done < samples) return out;
  out.answer = study_answer(study);
  if (plots) out.plots = study_plots(study);
  return out;
}

int simulate(const SimulateFlags& flags) {
  const bool many = flags.profiles.size() > 1 || flags.samples.count > 1;
  if (many && !flags.decisions_file.empty())
    throw UsageError("--decisions needs one profile and one sample");
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  Session session = open_samples(flags.run, flags.input, flags.samples, messages, exit,
                                 named_profiles(flags.profiles));
  check_outputs({{"--decisions", flags.decisions_file},
                 {"--summary-json", flags.summary_file},
                 {"--report", flags.report_file}},
                flags.input, session);
  require_writable(flags.report_file);
  if (!flags.report_file.empty()) session.settings.actor_threads = 0;
  const core::EngineStart start = make_start(session);
  tell_samples(session, start, flags.output, messages);
  tell_unprotected(session, session.profile, messages);
  for (std::size_t i = 1; i < flags.profiles.size(); ++i)
    tell_unprotected(session, named_profile(session.settings, flags.profiles[i]), messages);
  const Interruption interruption;
  const std::optional<output::Report> report =
      many ? simulate_many(flags, session, messages, exit)
           : simulate_once(flags, session, start, messages, exit);
  if (!report) return finish(flags.run, messages, exit);
  show_report(*report, flags.output, flags.report_file, messages, exit);
  if (!Interruption::came()) save_file(flags.summary_file, report->json, messages, exit);
  return finish(flags.run, messages, exit, flags.exit_zero);
}

int simulate_journal(const SimulateFlags& flags) {
  if (flags.profiles.size() > 1) throw UsageError("--from-journal takes one --profile");
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  ReplayOptions options{
      flags.journal,      {},   flags.input.profile,           flags.decisions_file,
      flags.summary_file, true, flags.output.format == "json", !flags.output.no_headers};
  if (!flags.run.config.empty()) options.settings = read_settings(flags.run.config, messages, exit);
  if (messages.errors() == 0) exit.add(run_replay(options));
  return exit.value();
}

}  // namespace

void add_simulate(CLI::App& app, Run& run) {
  CLI::App* command = app.add_subcommand("simulate", "Replay a trace of jobs in virtual time");
  const auto flags = std::make_shared<SimulateFlags>();
  add_cluster_flag(*command, flags->input);
  add_sample_flags(*command, flags->input, flags->samples);
  add_report_flag(*command, flags->report_file);
  command
      ->add_option("--from-journal", flags->journal,
                   "Take the cluster and the jobs from the data folder of a stopped server, and "
                   "exit with 12 if it decided differently")
      ->check(named_path())
      ->excludes("--cluster")
      ->excludes("--trace")
      ->excludes("--mix")
      ->excludes("--windows")
      ->excludes("--rows")
      ->excludes("--load")
      ->excludes("--gpu-factor")
      ->excludes("--columns")
      ->excludes("--start-time")
      ->excludes("--checkpoint")
      ->excludes("--repair")
      ->excludes("--report")
      ->excludes("--server")
      ->excludes("--snapshot")
      ->type_name("DIR");
  add_profiles_flag(*command, flags->input, flags->profiles);
  add_output_flag(*command, flags->output, {"table", "json"});
  command
      ->add_option("--decisions", flags->decisions_file,
                   "Write admissions, evictions and ends to this file, as JSON lines")
      ->check(named_path())
      ->type_name("FILE");
  command
      ->add_option("--summary-json", flags->summary_file, "Write the totals to this file, as JSON")
      ->check(named_path())
      ->type_name("FILE");
  command->add_flag("--exit-zero", flags->exit_zero,
                    "Exit with 0 even if a workload waits or can never fit");
  add_run_flags(*command, flags->run);
  command->footer(kSimulateExamples);
  command->callback([flags, &run] {
    run = [flags] { return flags->journal.empty() ? simulate(*flags) : simulate_journal(*flags); };
  });
}

}  // namespace tessera::app
