// SPDX-License-Identifier: Apache-2.0
#include "app/samples.h"

#include "actors/explain/planner_view.h"
#include "app/console/command_error.h"
#include "app/console/usage_error.h"
#include "app/simulate/figure_text.h"
#include "app/simulate/generated_trace.h"
#include "config/duration.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

/// Workloads of the state never end. Their pods count as ready, so that they have no deadline: the
/// times in the state are not those of the trace.
void run_for_ever(core::Inventory& state) {
  for (core::Workload& workload : state.workloads) workload.status.pods_ready = true;
}

Result<std::vector<ingest::TraceRow>> draw_samples(const Mix& mix,
                                                   const ingest::RowCluster& cluster,
                                                   TracePlan plan, std::size_t count,
                                                   Messages& messages) {
  constexpr std::int64_t kCentury = 3'155'760'000'000'000'000;
  if (plan.gangs == 0) {
    const std::int64_t enough = enough_gangs(mix, cluster, plan.load);
    plan.gangs = std::min(enough, ingest::kMostRows / static_cast<std::int64_t>(count));
    if (plan.gangs < enough) {
      messages.warning("the cluster needs " + with_commas(enough) +
                       " gangs to fill, but each sample can have only " + with_commas(plan.gangs));
    } else if (enough > kUsualGangs) {
      messages.note(with_commas(enough) + " gangs are drawn to fill the cluster (see --gangs)");
    }
  }
  std::vector<ingest::TraceRow> rows;
  for (std::size_t sample = 0; sample < count; ++sample, ++plan.seed) {
    const std::int64_t begin = rows.empty() ? 0 : rows.back().arrival;
    const Result<std::string> note = generate_trace(
        mix, cluster, plan,
        [&](const ingest::TraceRow& row) { rows.emplace_back(row).arrival += begin; });
    if (!note) return fail(note.error());
    if (sample == 0 && !note->empty()) messages.note(*note);
    if (rows.back().arrival > kCentury)
      return fail(ErrorCode::kUsage,
                  "the samples would last more than 100 years: lower --gangs or raise --load");
  }
  return rows;
}

/// Each sample has failures of its own, since they begin long before its first arrival.
void draw_failures(const Mix& mix, const SampleFlags& flags, Session& session) {
  ingest::Loaded& input = *session.input;
  if (mix.failures.empty() || input.trace.empty()) return;
  double expected = 0;
  for (std::size_t sample = 0; sample < flags.count; ++sample) {
    const std::span<const ingest::TraceEntry> trace = sample_of(session, sample, flags.count);
    const std::int64_t begin = trace.front().arrival, length = trace.back().arrival - begin;
    expected += expected_failures(input.inventory.nodes.size(), mix, length);
    require_few_failures(expected);
    const auto take = [&](const ingest::NodeFailure& drawn) {
      ingest::NodeFailure& failure = input.failures.emplace_back(drawn);
      failure.at += begin;
      failure.first_gang = static_cast<std::size_t>(trace.data() - input.trace.data());
    };
    failure_source(input.inventory.nodes, mix, flags.seed + sample, take)(length);
  }
  for (const auto& [profile, read] : session.other_readings) read->failures = input.failures;
}

Mix draw_in_place_of_files(const SampleFlags& flags, ingest::TraceOptions& options,
                           Messages& messages) {
  if (flags.gangs * static_cast<std::int64_t>(flags.count) > ingest::kMostRows)
    throw UsageError("--gangs times the number of samples must be at most " +
                     std::to_string(ingest::kMostRows));
  std::vector<Error> errors;
  Mix mix = read_mix(flags.mix, errors);
  require_none(errors, messages);
  TracePlan plan{.gangs = flags.gangs, .seed = flags.seed};
  plan.load = options.load.value_or(plan.load);
  options.draw = [mix, plan, count = flags.count, &messages](const ingest::RowCluster& cluster) {
    return draw_samples(mix, cluster, plan, count, messages);
  };
  return mix;
}

/// Gangs that would be evicted for ever.
std::vector<Error> endless_gangs(const Session& session) {
  const std::optional<config::PodsReady>& rule = session.settings.pods_ready;
  if (!rule || rule->backoff_limit_count) return {};
  std::vector<Error> errors;
  for (const ingest::TraceEntry& entry : session.input->trace) {
    if (entry.start < rule->timeout) continue;
    errors.push_back({ErrorCode::kInvalidInput,
                      "is not below waitForPodsReady.timeout (" +
                          config::duration_text(rule->timeout) +
                          "): without backoffLimitCount the gang would be evicted for ever",
                      entry.where});
    errors.back().where.field = "startSeconds";
  }
  return errors;
}

std::span<const ingest::TraceEntry> window_of(const ingest::Loaded& input, std::size_t window,
                                              std::size_t count) {
  const std::size_t each = input.trace.size() / count;
  return std::span(input.trace)
      .subspan(window * each, window + 1 < count ? each : std::dynamic_extent);
}

/// Each window begins with the earlier gangs that never end, which get the empty cluster. Returns
/// false, and changes nothing, if there would be too many of them.
bool extend_windows(ingest::Loaded& input, std::size_t count) {
  constexpr std::size_t kMostCopies = 100'000;
  std::vector<ingest::TraceEntry> endless;
  std::size_t copies = 0;
  for (std::size_t number = 0; number < count; ++number) {
    const std::span<const ingest::TraceEntry> window = window_of(input, number, count);
    copies += endless.size();
    if (copies > kMostCopies) {
      input.extended_windows.clear();
      return false;
    }
    for (ingest::TraceEntry entry : endless) {
      const auto workload = std::make_shared<core::Workload>(*entry.workload);
      workload->created = entry.arrival = std::max(entry.arrival, window.front().arrival - kNano);
      entry.workload = workload;
      input.extended_windows[number].push_back(std::move(entry));
    }
    if (!endless.empty())
      std::copy(window.begin(), window.end(), std::back_inserter(input.extended_windows[number]));
    std::copy_if(window.begin(), window.end(), std::back_inserter(endless),
                 [](const auto& each) { return each.run == ingest::kRunsForEver; });
  }
  return true;
}

void require_few_resubmissions(const std::vector<ingest::TraceEntry>& trace, std::size_t samples) {
  double expected = 0;
  for (const ingest::TraceEntry& each : trace) {
    if (each.resubmit.every == 0) continue;
    expected += seconds(trace.back().arrival - each.arrival) /
                (seconds(each.resubmit.every) + seconds(each.resubmit.gap));
  }
  if (expected / static_cast<double>(samples) > static_cast<double>(ingest::kMostRows))
    throw UsageError("the trace would have more than " + std::to_string(ingest::kMostRows) +
                     " resubmissions: raise the time between them");
}

}  // namespace

CLI::Option* add_gang_flags(CLI::App& command, InputFlags& input, SampleFlags& flags) {
  add_trace_flag(command, input);
  CLI::Option* mix = command
                         .add_option("--mix", flags.mix,
                                     "Generate the jobs from a mix instead of reading a trace: "
                                     "mixed, locality, llm, sweep, pretraining, campaign or a file")
                         ->check(named_path())
                         ->excludes("--trace")
                         ->excludes("--rows")
                         ->excludes("--gpu-factor")
                         ->excludes("--columns")
                         ->type_name("NAME|FILE");
  command
      .add_option("--gangs", flags.gangs,
                  "The number of gangs in each generated trace (default: 10000, or as many as fill "
                  "the cluster)")
      ->check(between(1, ingest::kMostRows))
      ->needs(mix);
  command.add_option("--seed", flags.seed, "Decides what is drawn (default: 1)")
      ->check(between(0, UINT32_MAX));
  return mix;
}

void add_sample_flags(CLI::App& command, InputFlags& input, SampleFlags& flags) {
  constexpr double kMostSamples = 10'000;
  CLI::Option* mix = add_gang_flags(command, input, flags);
  CLI::Option* windows =
      command
          .add_option(
              "--windows", flags.count,
              "Cut the trace into this many samples (default: " + std::to_string(flags.count) + ")")
          ->check(between(1, kMostSamples));
  command.add_option("--seeds", flags.count, "Generate this many traces as samples")
      ->check(between(1, kMostSamples))
      ->needs(mix)
      ->excludes(windows);
  command
      .add_option("--jobs", flags.jobs,
                  "The number of simulations that run at once (default: the number of cores)")
      ->check(between(1, 1024));
  command
      .add_option("--repair", flags.repair,
                  "Replace lost nodes as the standalone server does, or as in a Kubernetes cluster "
                  "(default: Standalone)")
      ->check(CLI::IsMember({"Standalone", "Cluster"}));
}

Session open_samples(const RunFlags& run, InputFlags input, const SampleFlags& flags,
                     Messages& messages, ExitCode& exit, const OtherProfiles& others) {
  if (!input.has_state()) throw UsageError("the cluster is missing: -C PATH");
  if (input.trace.empty() && flags.mix.empty())
    throw UsageError("the trace is missing: --trace FILE");
  const Mix mix =
      flags.mix.empty() ? Mix() : draw_in_place_of_files(flags, input.trace_options, messages);
  Session session = open_session(run, input, messages, exit, others);
  session.repairs_as_cluster = flags.repair == "Cluster";
  const std::size_t gangs = session.input->trace.size();
  const bool too_few = flags.count > std::max<std::size_t>(1, gangs);
  if (messages.errors() > 0 && (too_few || (gangs == 0 && !flags.mix.empty())))
    throw CommandError(static_cast<Exit>(exit.value()), "");
  if (too_few) {
    throw UsageError("--windows " + std::to_string(flags.count) +
                     " needs as many gangs, but the trace has " + std::to_string(gangs));
  }
  run_for_ever(session.input->inventory);
  for (const auto& [profile, read] : session.other_readings) {
    run_for_ever(read->inventory);
    if (read->trace.size() != gangs)
      throw CommandError(Exit::kInvalid,
                         "profiles " + session.profile.name + " and " + profile.name +
                             " accept different lines of the trace: correct the lines above");
  }
  require_few_resubmissions(session.input->trace, flags.mix.empty() ? 1 : flags.count);
  if (flags.mix.empty()) {
    for (const auto& [profile, read] : session.other_readings) extend_windows(*read, flags.count);
    if (!extend_windows(*session.input, flags.count))
      messages.warning(
          "too many gangs have no run time, so each is only in its own window: use --mix and "
          "--seeds for jobs that never end");
  }
  draw_failures(mix, flags, session);
  return session;
}

void tell_samples(const Session& session, const core::EngineStart& start, const OutputFlags& output,
                  Messages& messages) {
  const core::Positions unused;  // nothing here says who holds what
  const core::PlannerView cluster(session.input->inventory, *start.planner, unused);
  tell_accounting(session, cluster, start.planner->accounting(), {}, output, messages);
  if (const std::int64_t waiting = std::ssize(session.input->waiting_state); waiting > 0)
    messages.note(counted(waiting, "waiting workload in -C is not simulated",
                          "waiting workloads in -C are not simulated"));
  if (session.input->trace.empty()) messages.note("no gangs in the trace");
  const std::vector<ingest::TraceEntry>& trace = session.input->trace;
  const auto recovers = [](const ingest::TraceEntry& each) {
    return each.checkpoint > 0 || each.recovers_from_memory;
  };
  if (!session.input->failures.empty() && std::none_of(trace.begin(), trace.end(), recovers))
    messages.note(
        "the trace has node failures but no checkpoints, so a job that loses a node starts from "
        "its beginning (see --checkpoint)");
  const core::Inventory& state = session.input->inventory;
  if (session.settings.fair_use && state.cluster_queues.empty() && state.kai_queues.empty())
    messages.warning(
        "admissionFairSharing has no effect, because the cluster has no queue objects (see "
        "`tessera generate cluster --queues`)");
  require_none(endless_gangs(session), messages);
}

void tell_unprotected(const Session& session, const config::Profile& profile, Messages& messages) {
  const std::vector<ingest::TraceEntry>& trace = session.input->trace;
  if (profile.protected_gpus == 0 || trace.empty()) return;
  std::int64_t largest = 0;
  for (const ingest::TraceEntry& each : trace)
    largest = std::max(largest, each.workload->least_gpus());
  if (largest >= profile.protected_gpus) return;
  messages.note("profile " + profile.name + " protects no gang: replacement.protectedGpus is " +
                std::to_string(profile.protected_gpus) + ", and the largest gang has " +
                counted(largest, "GPU", "GPUs"));
}

void require_few_failures(double expected) {
  if (expected > static_cast<double>(ingest::kMostRows))
    throw UsageError("the mix would draw more than " + std::to_string(ingest::kMostRows) +
                     " node failures: lower their rate, or the number of samples");
}

std::span<const ingest::TraceEntry> sample_of(const Session& session, std::size_t sample,
                                              std::size_t count) {
  const auto& extended = session.input->extended_windows;
  return extended.contains(sample) ? extended.at(sample) : window_of(*session.input, sample, count);
}

}  // namespace tessera::app
