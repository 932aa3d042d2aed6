// SPDX-License-Identifier: Apache-2.0
// loadtest: measures a server through its API, and leaves it as it was.
#include <algorithm>
#include <cstdio>
#include <ctime>
#include <nlohmann/json.hpp>
#include <random>
#include <sstream>

#include "app/commands.h"
#include "app/commands/verb_flags.h"
#include "app/console/command_error.h"
#include "app/console/signals.h"
#include "app/console/usage_error.h"
#include "app/loadtest/cluster_copy.h"
#include "app/loadtest/idle_racks.h"
#include "app/loadtest/load_report.h"
#include "app/loadtest/load_run.h"
#include "app/output_check.h"
#include "app/report_output.h"
#include "app/samples.h"
#include "app/session.h"
#include "app/simulate/figure_text.h"
#include "app/simulate/generated_cluster.h"
#include "server/http/clocks.h"

namespace tessera::app {
namespace {

constexpr std::int64_t kLongestTest = 168 * (3600 * kNano), kUsualDuration = 30 * kNano;

struct LoadtestFlags : VerbFlags {
  OutputFlags output;
  InputFlags input;
  SampleFlags samples;
  ClusterPlan generated{.racks = 0};
  LoadPlan plan;
  double speed = 0;
  int connections = 16;
  std::string duration, warmup, hold = "2s";
  std::string thresholds, cleanup, report_file;
  std::vector<const CLI::Option*> of_trace, of_rate;  // Each of these chooses its kind of test.
};

/// Returns the name of the first of these options that the command line has, or an empty text.
std::string first_given(const std::vector<const CLI::Option*>& options) {
  const auto given =
      std::ranges::find_if(options, [](const CLI::Option* each) { return each->count() > 0; });
  return given == options.end() ? "" : (*given)->get_name();
}

std::int64_t read_test_duration(const std::string& flag, const std::string& text,
                                bool may_be_zero) {
  const std::int64_t length = read_duration(flag, text, may_be_zero);
  if (length > kLongestTest) throw UsageError(flag + " must be at most 168h");
  return length;
}

std::string new_run_name() {
  char name[16] = {};
  std::snprintf(name, sizeof name, "r%07x", std::random_device()() >> 4U);
  return name;
}

TestInput plan_fixed_rate(const LoadtestFlags& flags, LoadRecord& record, Messages& messages) {
  LoadPlan& plan = record.plan;
  plan.duration = flags.duration.empty() ? kUsualDuration
                                         : read_test_duration("--duration", flags.duration, false);
  plan.warmup = read_test_duration("--warmup", flags.warmup.empty() ? "2s" : flags.warmup, true);
  if (plan.final_rate > 0 && !plan.ramps())
    throw UsageError("--ramp-to must be higher than --rate");
  const std::int64_t hold = read_test_duration("--hold", flags.hold, true);
  std::vector<Error> errors;
  Mix mix = read_mix(flags.samples.mix.empty() ? "sweep" : flags.samples.mix, errors);
  require_none(errors, messages);
  if (!mix.permanent.empty() || !mix.failures.empty())
    throw UsageError(
        "a test at a fixed rate has no permanent gangs and no failures: use this mix with -C or "
        "--speed");
  const auto names_more = [](const GangClass& each) {
    return !each.row.queue.empty() || !each.row.priority.empty();
  };
  if (std::ranges::any_of(mix.classes, names_more))
    messages.warning(
        "a test at a fixed rate ignores the queue and the priority of a class: name the cluster "
        "that has them with -C");
  const double at_once =
      std::max(plan.rate, plan.final_rate) * (seconds(hold) + 1) + static_cast<double>(plan.batch);
  return idle_racks(state_of_server(flags.server).inventory, record.run, std::move(mix),
                    {flags.generated.racks, at_once, hold, flags.samples.seed});
}

Session read_cluster_and_trace(const LoadtestFlags& flags, Messages& messages, ExitCode& exit) {
  InputFlags input = flags.input;
  if (flags.generated.racks > 0)
    generate_cluster(flags.generated, [&](std::string_view line) { input.generated += line; });
  if (input.cluster.empty() && input.generated.empty())
    throw UsageError(first_given(flags.of_trace) + " needs a cluster: -C PATH or --racks N");
  SampleFlags samples = flags.samples;
  if (samples.mix.empty() && input.trace.empty()) samples.mix = "mixed";
  Session session = open_samples(flags.run, input, samples, messages, exit);
  tell_warnings(session.input->warnings, messages);
  if (messages.errors() > 0) throw CommandError(static_cast<Exit>(exit.value()), "");
  if (session.input->trace.empty() || session.input->inventory.nodes.empty())
    throw CommandError(Exit::kInvalid, "a load test needs at least one node and one gang");
  return session;
}

TestInput plan_trace(const LoadtestFlags& flags, LoadRecord& record, Messages& messages,
                     ExitCode& exit) {
  if (const std::string other = first_given(flags.of_rate); !other.empty())
    throw UsageError(other + " is for a test at a fixed rate, and " + first_given(flags.of_trace) +
                     " for one with the times of a trace or mix: use --speed");
  LoadPlan& plan = record.plan;
  plan.warmup = flags.warmup.empty() ? 0 : read_test_duration("--warmup", flags.warmup, true);
  plan.duration = flags.duration.empty() ? kUsualDuration
                                         : read_test_duration("--duration", flags.duration, false);
  const Session session = read_cluster_and_trace(flags, messages, exit);
  const std::vector<ingest::TraceEntry>& trace = session.input->trace;
  const std::int64_t length = trace.back().arrival - trace.front().arrival;
  record.speed = flags.speed > 0 ? flags.speed
                 : length == 0   ? 1
                                 : seconds(length) / seconds(plan.warmup + plan.duration);
  plan.times = arrival_times(*session.input, record.speed);
  const std::int64_t rest = topology::saturating_add(plan.times.back() - plan.warmup, 1);
  const bool is_cut = flags.speed > 0 && !flags.duration.empty();
  if (length > 0) plan.duration = is_cut ? std::min(plan.duration, rest) : rest;
  if (plan.duration <= 0) throw UsageError("--warmup is longer than the trace at this --speed");
  if (plan.duration > kLongestTest)
    throw UsageError("the test would last more than 168h: raise --speed");
  messages.note(
      grouped(plan.gangs_before(plan.warmup + plan.duration), "gang arrives", "gangs arrive") +
      " in " + age(plan.warmup + plan.duration));
  return cluster_copy(state_of_server(flags.server), record.run, session.input, record.speed,
                      messages);
}

/// Leaves its nodes and queues on the server.
LoadResult measure(const LoadtestFlags& flags, Remote& remote, const TestInput& input,
                   LoadRecord& record, const Messages& messages) {
  const bool shown = messages.volume() != Volume::kQuiet;
  {
    Progress progress("adding " + grouped(input.nodes, "node", "nodes"), shown);
    add_cluster(remote, input, progress);
  }
  Progress progress("offering gangs", shown);
  const std::clock_t used = std::clock();
  const std::int64_t began = steady_nanoseconds();
  LoadResult result = offer_load(remote, input, record.plan, flags.connections, progress);
  record.client_cores = static_cast<double>(std::clock() - used) / CLOCKS_PER_SEC /
                        seconds(steady_nanoseconds() - began);
  return result;
}

void remove_run(Remote& remote, const TestInput& input, Messages& messages, ExitCode& exit) {
  try {
    Progress progress("cleaning up", messages.volume() != Volume::kQuiet);
    remove_objects(remote, input, progress);
  } catch (const CommandError& error) {
    messages.error(error.what());
    messages.error("objects of the test may be left: run tessera loadtest --cleanup " + input.run);
    exit.add(error.exit());
  }
}

int clean_up_run(const LoadtestFlags& flags) {
  if (flags.cleanup.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789") != std::string::npos)
    throw UsageError("--cleanup takes the value of the label tessera.dev/loadtest");
  start_messages(flags.run);
  Remote remote(flags.server);
  print(grouped(clean_up(remote, flags.cleanup), "object", "objects") + " deleted\n");
  return 0;
}

int loadtest(const LoadtestFlags& flags) {
  if (!flags.cleanup.empty()) return clean_up_run(flags);
  LoadRecord record{new_run_name(), 0, flags.plan};
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  std::vector<Error> errors;
  const auto thresholds = flags.thresholds.empty() ? std::vector<Threshold>()
                                                   : read_thresholds(flags.thresholds, errors);
  require_none(errors, messages);
  InputFlags inputs = flags.input;
  inputs.request = {flags.samples.mix, flags.thresholds, flags.server.token_file};
  check_outputs({{"--report", flags.report_file}}, inputs, {});
  require_writable(flags.report_file);

  Remote remote(flags.server);
  const TestInput input = first_given(flags.of_trace).empty()
                              ? plan_fixed_rate(flags, record, messages)
                              : plan_trace(flags, record, messages, exit);
  record.nodes = input.nodes;
  messages.note("if this process is killed, remove its objects with: tessera loadtest --cleanup " +
                record.run);
  const Interruption interruption;
  std::optional<LoadFigures> figures;
  std::optional<CommandError> fault;
  try {
    LoadResult result = measure(flags, remote, input, record, messages);
    figures = std::move(result.figures);
    fault = result.fault;
  } catch (const CommandError& error) {
    fault = error;
  }
  if (fault) {
    messages.error(fault->what());
    exit.add(fault->exit());
  }
  if (figures) {
    record.interrupted = Interruption::came();
    const output::Report report = load_report(record, *figures, thresholds);
    for (const std::string& warning : report.warnings) messages.warning(warning);
    for (const Threshold& each : thresholds) {
      if (!each.holds(*figures)) exit.add(Exit::kWrong);
    }
    show_report(report, flags.output, flags.report_file, messages, exit);
  }
  remove_run(remote, input, messages, exit);
  return finish(flags.run, messages, exit);
}

void add_trace_test_flags(CLI::App& command, LoadtestFlags& flags) {
  add_paths_flag(command, "-C,--cluster", flags.input.cluster,
                 "The cluster whose nodes and queues the test copies");
  CLI::Option* racks = command
                           .add_option("--racks", flags.generated.racks,
                                       "The number of racks of 18 nodes to generate (default at a "
                                       "fixed rate: enough for the load)")
                           ->check(between(1, kMostTestRacks));
  CLI::Option* queues = command
                            .add_option("--queues", flags.generated.queues,
                                        "The number of equal queues that share these racks")
                            ->check(between(1, 100'000))
                            ->needs(racks);
  command
      .add_flag("--preemption", flags.generated.preemption,
                "These queues evict lower priorities, and reclaim their quota")
      ->needs(queues);
  CLI::Option* mix = add_gang_flags(command, flags.input, flags.samples);
  command.get_option("--gangs")->remove_needs(mix);
  command
      .add_option("--speed", flags.speed,
                  "Run the trace this many times as fast (default: so that it takes --duration)")
      ->check(between(1e-3, 1e9));
  for (const char* name : {"--cluster", "--queues", "--trace", "--speed", "--load", "--gangs",
                           "--start-time", "--checkpoint", "--rows", "--columns", "--gpu-factor"})
    flags.of_trace.push_back(command.get_option(name));
}

void add_rate_test_flags(CLI::App& command, LoadtestFlags& flags) {
  flags.of_rate = {
      command
          .add_option("--rate", flags.plan.rate,
                      "Submit this many gangs per second to idle racks (default: 100)")
          ->check(between(0.01, 1e6)),
      command
          .add_option("--ramp-to", flags.plan.final_rate,
                      "Raise the rate evenly from --rate to this number during --duration")
          ->check(between(0.01, 1e6)),
      command.add_option(
          "--hold", flags.hold,
          "At a fixed rate, each Job runs this long after its admission (default: 2s)"),
      command
          .add_option("--batch", flags.plan.batch,
                      "The number of gangs in one request at a fixed rate (default: 1)")
          ->check(between(1, kMostInBatch))};
}

}  // namespace

void add_loadtest(CLI::App& app, Run& run) {
  const auto [command, flags] = add_command(
      app, run, "loadtest", "Run gangs on a server, and measure how it schedules them",
      "  tessera loadtest -C dump/ --trace jan.csv --speed 3600 --report load.html\n"
      "  tessera loadtest --racks 5556 --queues 40 --preemption --load 1.2 --duration 5m\n"
      "  tessera loadtest --server 127.0.0.1:7272 --rate 200 --duration 10s\n"
      "  tessera loadtest --rate 1000 --ramp-to 20000 --batch 100 --thresholds limits.yaml\n"
      "Exit: 8 the server holds real workloads and runs without --allow-loadtest, 12 a threshold "
      "is missed\n",
      loadtest);
  add_trace_test_flags(*command, *flags);
  add_rate_test_flags(*command, *flags);
  command->add_option("--duration", flags->duration,
                      "How long gangs arrive (default: 30s, or the whole trace with --speed)");
  command->add_option("--warmup", flags->warmup,
                      "How long they arrive before that, without being counted (default: 2s at a "
                      "fixed rate, else 0s)");
  command
      ->add_option("--connections", flags->connections,
                   "The number of concurrent requests (default: 16)")
      ->check(between(1, 1000));
  command
      ->add_option("--thresholds", flags->thresholds,
                   "Exit with 12 if the results miss the thresholds in this file")
      ->check(named_path())
      ->type_name("FILE");
  add_report_flag(*command, flags->report_file);
  command
      ->add_option("--cleanup", flags->cleanup,
                   "Only delete the objects that this interrupted test left behind")
      ->check(named_path())
      ->type_name("RUN");
  add_output_flag(*command, flags->output, {"table", "json"});
  add_verb_flags(*command, *flags);
}

}  // namespace tessera::app
