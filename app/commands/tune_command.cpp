// SPDX-License-Identifier: Apache-2.0
// tune: searches profiles by simulation, alone or as one shard of many.
#include <algorithm>
#include <cstdlib>

#include "app/commands.h"
#include "app/commands/verb_flags.h"
#include "app/console/signals.h"
#include "app/console/usage_error.h"
#include "app/engine.h"
#include "app/output_check.h"
#include "app/report_output.h"
#include "app/result_files.h"
#include "app/samples.h"
#include "app/simulate/tune/race_report.h"
#include "app/simulate/tune/space.h"
#include "app/simulate/tune/trace_length.h"
#include "app/trials.h"
#include "server/http/clocks.h"
#include "topology/nodes/integer.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

constexpr std::size_t kMostCandidates = 10'000;

struct TuneFlags {
  RunFlags run;
  InputFlags input;
  OutputFlags output;
  SampleFlags samples{.mix = "", .count = 12};
  std::size_t held_back = 6, runs = 24;
  std::string baseline, space, objective, time, out = "tuned.yaml";
  std::string results, shard, report_file;
};

struct TuneShard {
  std::size_t index = 0, count = 0;
};

TuneShard read_shard(const std::string& text) {
  const std::size_t slash = std::min(text.find('/'), text.size());
  std::string index = text.substr(0, slash);
  if (index == "auto") {
    const char* given = std::getenv("JOB_COMPLETION_INDEX");
    if (given == nullptr) given = std::getenv("SLURM_ARRAY_TASK_ID");
    if (given == nullptr)
      throw UsageError(
          "--shard auto needs JOB_COMPLETION_INDEX or SLURM_ARRAY_TASK_ID in the environment");
    index = given;
  }
  const auto part = topology::parse_digits(index);
  const auto parts = topology::parse_digits(text.substr(std::min(slash + 1, text.size())));
  if (!part || !parts || *part >= *parts)
    throw UsageError("--shard " + index + text.substr(slash) +
                     " is not I/N with I from 0 to N - 1");
  return {static_cast<std::size_t>(*part), static_cast<std::size_t>(*parts)};
}

/// Gives the figures of cells from the result files, or simulates them.
class CellRunner {
 public:
  CellRunner(const TuneFlags& flags, const Session& session, ResultFiles& files, RaceRecord& record,
             const Messages& messages)
      : samples_(flags.samples.count),
        session_(session),
        files_(files),
        record_(record),
        workers_(flags.samples.jobs, messages) {}

  std::optional<std::vector<Figures>> figures(const std::vector<Cell>& cells, std::size_t later) {
    std::vector<Figures> out;
    std::vector<std::size_t> missing;
    for (const Cell& cell : cells) {
      const std::optional<Figures> kept = files_.find(cell);
      if (!kept) missing.push_back(out.size());
      out.push_back(kept.value_or(Figures()));
    }
    record_.reused += std::ssize(cells) - std::ssize(missing);
    std::atomic<std::int64_t> done = 0;
    const std::int64_t began = steady_nanoseconds();
    workers_.run(missing.size(), later, [&](std::size_t task, const auto& reach) {
      const Cell& cell = cells[missing[task]];
      const Session own = in_one_thread(session_, *cell.profile);
      const Trial trial =
          run_trial(own, make_start(own), sample_of(own, cell.sample, samples_), {.reach = reach});
      if (trial.report.result.stopped) return;
      files_.keep(cell, out[missing[task]] = figures_of(trial.report.result));
      ++done;
    });
    record_.wall_nanoseconds += steady_nanoseconds() - began;
    record_.simulated += done;
    return Interruption::came() ? std::nullopt : std::optional(std::move(out));
  }

  /// By the pace so far.
  bool ends_before(std::size_t simulations, std::int64_t deadline) const {
    const std::int64_t each =
        record_.wall_nanoseconds / std::max<std::int64_t>(1, record_.simulated);
    return steady_nanoseconds() + each * static_cast<std::int64_t>(simulations) <= deadline;
  }

  std::size_t jobs() const { return workers_.jobs(); }

 private:
  std::size_t samples_;
  const Session& session_;
  ResultFiles& files_;
  RaceRecord& record_;
  Workers workers_;
};

/// Fills in the plan while the session is opened, since the space needs the settings.
Session open_tuning(const TuneFlags& flags, RacePlan& plan, Messages& messages, ExitCode& exit) {
  plan.samples = flags.samples.count;
  plan.held_back = flags.held_back;
  if (plan.held_back < kLeastSamples || plan.held_back + kLeastSamples > plan.samples)
    throw UsageError("--hold-back " + std::to_string(plan.held_back) + " of " +
                     std::to_string(plan.samples) + " samples must leave at least 3 on each side");
  std::vector<Error> errors;
  plan.objective = read_objective(flags.objective, errors);
  require_none(errors, messages);
  if (const Metric& aim = plan.objective.metric; aim.maximise != aim.is_share())
    messages.warning(flags.objective + ": the objective is a " +
                     (!aim.maximise         ? "lower "
                      : aim.wait != nullptr ? "longer "
                                            : "higher ") +
                     aim.name() + " (did you mean " + (aim.maximise ? "minimise" : "maximise") +
                     "?)");
  InputFlags input = flags.input;
  input.profile = flags.baseline;
  return open_samples(
      flags.run, input, flags.samples, messages, exit, [&](const config::Settings& settings) {
        plan.baseline = flags.baseline.empty() ? settings.profile_with_rules()
                                               : named_profile(settings, flags.baseline);
        if (const config::Profile kueue = config::kueue_0_19_profile();
            flags.baseline.empty() && plan.baseline.name != kueue.name)
          plan.peer = kueue;
        const Space space = flags.space.empty()
                                ? default_space(settings, plan.baseline)
                                : read_space(flags.space, settings, plan.baseline, errors);
        require_none(errors, messages);
        for (const std::string& each : idle_axes(space))
          messages.warning(flags.space + ": " + each);
        plan.candidates = draw_candidates(
            space, settings, flags.time.empty() ? flags.runs : kMostCandidates, flags.samples.seed);
        std::vector<config::Profile> all = plan.candidates;
        if (plan.peer) all.push_back(*plan.peer);
        return all;
      });
}

bool may_preempt(const core::Inventory& cluster) {
  return !cluster.kai_queues.empty() ||
         std::any_of(cluster.cluster_queues.begin(), cluster.cluster_queues.end(),
                     [](const auto& queue) { return queue.preemption.any(); });
}

void tell_unmeasured(const RaceResult& result, Messages& messages) {
  if (result.never_start > 0)
    messages.warning(
        counted(result.never_start, "gang never starts", "gangs never start") +
        " under the baseline, and no wait counts such gangs: `tessera simulate` names them");
  if (!result.candidates.empty() && result.candidates[0].objective.samples == 0)
    messages.warning("no sample has the " + result.candidates[0].objective.metric.name() +
                     ", since no such gang started: choose another --objective");
}

int tune(const TuneFlags& flags) {
  const std::int64_t deadline =
      flags.time.empty() ? 0 : steady_nanoseconds() + read_duration("--time", flags.time);
  const TuneShard shard = flags.shard.empty() ? TuneShard() : read_shard(flags.shard);
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  RacePlan plan;
  const Session session = open_tuning(flags, plan, messages, exit);
  const std::string out = shard.count > 0 ? "" : flags.out,
                    report_file = shard.count > 0 ? "" : flags.report_file;
  InputFlags inputs = flags.input;
  inputs.request = {flags.space, flags.objective, flags.samples.mix};
  check_outputs({{"--out", out}, {"--report", report_file}}, inputs, session);
  for (const std::string& file : {out, report_file}) require_writable(file);
  tell_samples(session, make_start(in_one_thread(session, plan.baseline)), flags.output, messages);
  plan.may_preempt = may_preempt(session.input->inventory);

  ResultFiles files(flags.results, session, plan.samples);
  RaceRecord record{files.trace_hash(), command_text(), TESSERA_VERSION, flags.samples.seed};
  const Interruption interruption;
  std::optional<CellRunner> runner(std::in_place, flags, session, files, record, messages);
  if (shard.count > 0) {
    std::vector<Cell> cells = all_cells(plan), own;
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (i % shard.count == shard.index) own.push_back(cells[i]);
    }
    runner->figures(own, 0);
    runner.reset();
    show_report(shard_report(record, Interruption::came()), flags.output, "", messages, exit);
    return finish(flags.run, messages, exit);
  }
  RacePorts ports{std::bind_front(&CellRunner::figures, &*runner), {}, runner->jobs()};
  if (deadline > 0)
    ports.affords = [&](std::size_t more) { return runner->ends_before(more, deadline); };
  const RaceResult result = race(plan, ports);
  runner.reset();
  record.gangs = std::ssize(session.input->trace);
  if (!result.recommended() && !result.interrupted)
    record.gangs_needed =
        gangs_needed(session.input->trace, session.input->inventory, plan, result);
  tell_unmeasured(result, messages);
  tell_unprotected(session, result.recommended() ? *result.held_back->profile : plan.baseline,
                   messages);
  if (result.recommended() &&
      save_file(out, tuned_configuration(session.settings, plan, result, record), messages, exit))
    record.written = out;
  show_report(race_report(plan, result, record), flags.output, report_file, messages, exit);
  return finish(flags.run, messages, exit);
}

}  // namespace

void add_tune(CLI::App& app, Run& run) {
  const auto [command, flags] = add_command(
      app, run, "tune", "Search for a better profile by simulation",
      "  tessera tune -C cluster.jsonl --mix mixed\n"
      "  tessera tune -C dump/ --trace jan.csv --baseline general --time 10m --report tune.html\n"
      "  tessera tune -C dump/ --trace jan.csv --results results/ --shard auto/16\n"
      "Exit: 0 whether or not a profile is recommended\n",
      tune);
  const auto add_file = [tune = command](const char* name, std::string& file, const char* what) {
    return tune->add_option(name, file, what)->check(named_path())->type_name("FILE");
  };
  add_cluster_flag(*command, flags->input);
  add_sample_flags(*command, flags->input, flags->samples);
  command
      ->add_option("--hold-back", flags->held_back,
                   "The number of samples that are kept for the verdict (default: 6)")
      ->check(between(0, 10'000));
  command->add_option("--baseline", flags->baseline,
                      "The profile to beat (default: the one that the configuration selects)");
  add_file(
      "--space", flags->space,
      "The profiles to try (default: all configured ones, and the keys that change placement)");
  add_file("--objective", flags->objective,
           "What to improve (default: the p95 wait of gangs above 64 GPUs)");
  command->add_option("--runs", flags->runs, "Try at most this many candidates (default: 24)")
      ->check(between(1, kMostCandidates));
  command->add_option("--time", flags->time, "Try as many candidates as fit into this time")
      ->excludes("--runs");
  add_file("--out", flags->out,
           "Write a recommended profile to this configuration file (default: tuned.yaml)");
  add_file("--results", flags->results, "Keep the figures of each simulation here, and reuse them")
      ->type_name("DIR");
  command
      ->add_option("--shard", flags->shard,
                   "Only simulate part I of N; auto takes I from an Indexed Job or a Slurm array")
      ->check(named_path())
      ->needs("--results")
      ->excludes("--time")
      ->type_name("I/N");
  add_report_flag(*command, flags->report_file);
  add_output_flag(*command, flags->output, {"table", "json"});
  add_run_flags(*command, flags->run);
}

}  // namespace tessera::app
