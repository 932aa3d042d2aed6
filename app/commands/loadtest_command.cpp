// SPDX-License-Identifier: Apache-2.0
// loadtest: measures a server through its API, and leaves it as it was.
#include <algorithm>
#include <cstdio>
#include <ctime>
#include <nlohmann/json.hpp>
#include <random>
#include <sstream>

#include "app/client/load_report.h"
#include "app/client/load_run.h"
#include "app/commands.h"
#include "app/commands/verb_flags.h"
#include "app/console/command_error.h"
#include "app/console/signals.h"
#include "app/console/usage_error.h"
#include "app/output_check.h"
#include "app/report_output.h"
#include "app/session.h"
#include "app/simulate/figure_text.h"
#include "server/http/clocks.h"

namespace tessera::app {
namespace {

struct LoadtestFlags : VerbFlags {
  OutputFlags output;
  LoadPlan plan;
  std::int64_t racks = 0;
  int connections = 16;
  std::string duration = "30s", warmup = "2s", hold = "2s";
  std::string mix = "sweep", thresholds, cleanup, report_file;
};

std::int64_t read_test_duration(const std::string& flag, const std::string& text,
                                bool may_be_zero) {
  constexpr std::int64_t kWeek = 168 * (3600 * kNano);
  const std::int64_t length = read_duration(flag, text, may_be_zero);
  if (length > kWeek) throw UsageError(flag + " must be at most 168h");
  return length;
}

std::string new_run_name() {
  char name[16] = {};
  std::snprintf(name, sizeof name, "r%07x", std::random_device()() >> 4U);
  return name;
}

/// Leaves its objects on the server.
LoadFigures measure(const LoadtestFlags& flags, Remote& remote, LoadObjects& objects,
                    std::int64_t hold, LoadRecord& record, const Messages& messages) {
  const bool shown = messages.volume() != Volume::kQuiet;
  {
    Progress progress("adding " + grouped(objects.nodes(), "node", "nodes"), shown);
    objects.add_cluster(remote, progress);
  }
  Progress progress("offering gangs", shown);
  const std::clock_t used = std::clock();
  const std::int64_t began = steady_nanoseconds();
  LoadFigures figures = offer_load(remote, objects, record.plan, hold, flags.connections, progress);
  record.client_cores = static_cast<double>(std::clock() - used) / CLOCKS_PER_SEC /
                        seconds(steady_nanoseconds() - began);
  return figures;
}

void remove_run(Remote& remote, const LoadObjects& objects, const std::string& run,
                Messages& messages, ExitCode& exit) {
  try {
    Progress progress("cleaning up", messages.volume() != Volume::kQuiet);
    objects.remove(remote, progress);
  } catch (const CommandError& error) {
    messages.error(error.what());
    messages.error("objects of the test may be left: run tessera loadtest --cleanup " + run);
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
  record.plan.duration = read_test_duration("--duration", flags.duration, false);
  record.plan.warmup = read_test_duration("--warmup", flags.warmup, true);
  if (record.plan.final_rate > 0 && !record.plan.ramps())
    throw UsageError("--ramp-to must be higher than --rate");
  const std::int64_t hold = read_test_duration("--hold", flags.hold, true);
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  std::vector<Error> errors;
  const Mix mix = read_mix(flags.mix, errors);
  require_none(errors, messages);
  if (!mix.permanent.empty() || !mix.failures.empty())
    throw UsageError(
        "a load test has no permanent gangs and no failures: use this mix in simulate");
  const auto thresholds = flags.thresholds.empty() ? std::vector<Threshold>()
                                                   : read_thresholds(flags.thresholds, errors);
  require_none(errors, messages);
  InputFlags inputs;
  inputs.request = {flags.mix, flags.thresholds, flags.server.token_file};
  check_outputs({{"--report", flags.report_file}}, inputs, {});
  require_writable(flags.report_file);

  Remote remote(flags.server);
  const double at_once = std::max(record.plan.rate, record.plan.final_rate) * (seconds(hold) + 1) +
                         static_cast<double>(record.plan.batch);
  LoadObjects objects(flags.server, record.run, mix, flags.racks, at_once);
  record.nodes = objects.nodes();
  messages.note("if this process is killed, remove its objects with: tessera loadtest --cleanup " +
                record.run);
  const Interruption interruption;
  std::optional<LoadFigures> figures;
  try {
    figures = measure(flags, remote, objects, hold, record, messages);
  } catch (const CommandError& error) {
    messages.error(error.what());
    exit.add(error.exit());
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
  remove_run(remote, objects, record.run, messages, exit);
  return finish(flags.run, messages, exit);
}

}  // namespace

void add_loadtest(CLI::App& app, Run& run) {
  const auto [command, flags] = add_command(
      app, run, "loadtest", "Submit gangs to a server at a given rate, and measure its latency",
      "  tessera loadtest --server 127.0.0.1:7272 --rate 200 --duration 10s\n"
      "  tessera loadtest --racks 5556 --rate 5000 --batch 100 --thresholds limits.yaml\n"
      "  tessera loadtest --rate 1000 --ramp-to 20000 --batch 100\n"
      "Exit: 8 the server holds real workloads and runs without --allow-loadtest, 12 a threshold "
      "is missed\n",
      loadtest);
  command
      ->add_option("--racks", flags->racks,
                   "The number of racks of 18 nodes to add (default: enough for the load)")
      ->check(between(1, kMostTestRacks));
  command->add_option("--rate", flags->plan.rate, "The number of gangs per second (default: 100)")
      ->check(between(0.01, 1e6));
  command
      ->add_option("--ramp-to", flags->plan.final_rate,
                   "Raise the rate evenly from --rate to this number during --duration")
      ->check(between(0.01, 1e6));
  command->add_option("--duration", flags->duration, "How long to measure (default: 30s)");
  command->add_option("--warmup", flags->warmup,
                      "How long to apply the load before measuring (default: 2s)");
  command->add_option("--hold", flags->hold,
                      "Delete each Job this long after its answer (default: 2s)");
  command
      ->add_option("--mix", flags->mix,
                   "The mix of gang sizes: mixed, llm, sweep or a file (default: sweep)")
      ->check(named_path())
      ->type_name("NAME|FILE");
  command
      ->add_option("--connections", flags->connections,
                   "The number of concurrent requests (default: 16)")
      ->check(between(1, 1000));
  command
      ->add_option("--batch", flags->plan.batch, "The number of gangs in one request (default: 1)")
      ->check(between(1, kMostInBatch));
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
