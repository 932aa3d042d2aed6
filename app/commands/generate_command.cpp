// SPDX-License-Identifier: Apache-2.0
// generate cluster and generate trace.
#include <map>

#include "app/commands.h"
#include "app/commands/verb_flags.h"
#include "app/console/usage_error.h"
#include "app/samples.h"
#include "app/session.h"
#include "app/simulate/generated_cluster.h"
#include "app/simulate/generated_trace.h"
#include "ingest/tables/trace_table.h"

namespace tessera::app {
namespace {

/// Prints in large pieces.
class LinePrinter {
 public:
  void add(std::string_view line) {
    constexpr std::size_t kPiece = 1U << 16U;
    if (waiting_.append(line).size() >= kPiece) flush();
  }
  void flush() {
    print(waiting_);
    waiting_.clear();
  }

 private:
  std::string waiting_;
};

int print_cluster(const ClusterPlan& plan) {
  if (plan.preemption && plan.queues == 0)
    throw UsageError("--preemption needs queues: --queues N");
  LinePrinter out;
  generate_cluster(plan, [&](std::string_view line) { out.add(line); });
  out.flush();
  return 0;
}

struct GenerateTraceFlags {
  RunFlags run;
  InputFlags input;
  ingest::TraceOptions options;
  TracePlan plan;
  std::string mix, from, limits, repair = "1h";
  double failure_rate = 0;
};

using TakeRow = std::function<void(const ingest::TraceRow&)>;

/// The result is a note, or empty.
Result<std::string> convert_table(const GenerateTraceFlags& flags, const TracePlan& plan,
                                  std::vector<ingest::TraceRow> rows,
                                  const ingest::RowCluster& cluster, const TakeRow& take) {
  if (const Result<void> cut = flags.options.cut(rows); !cut) return fail(cut.error());
  std::string note;
  if (flags.options.load && !rows.empty()) {
    ingest::LoadMeter meter(cluster);
    for (const ingest::TraceRow& row : rows)
      meter.add(row.arrival, row.run, cluster.gang_of(row).gpus());
    const Result<ingest::Stretch> stretch = meter.stretch_to(plan.load);
    if (!stretch) return fail(stretch.error());
    for (ingest::TraceRow& row : rows) row.arrival = (*stretch)(row.arrival);
    note = meter.slice_note(plan.load);
  }
  const auto set_limit = limit_source(plan.limits, plan.seed);
  for (ingest::TraceRow& row : rows) {
    if (!flags.limits.empty()) set_limit(row);
    take(row);
  }
  return note;
}

int print_trace(const GenerateTraceFlags& flags) {
  if (!flags.input.has_state()) throw UsageError("the cluster is missing: -C PATH");
  if (flags.mix.empty() && flags.from.empty())
    throw UsageError("the gangs are missing: --mix NAME or --from FILE");
  if (flags.mix.empty() && !ingest::is_table(flags.from))
    throw UsageError("--from reads a file that ends in .csv or .swf, also with .gz");
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  std::vector<Error> errors;
  const Mix mix = flags.mix.empty() ? Mix() : read_mix(flags.mix, errors);
  require_none(errors, messages);
  const Session session = open_session(flags.run, flags.input, messages, exit);
  if (session.input->inventory.nodes.empty() && messages.errors() > 0) return exit.value();
  const ingest::RowCluster cluster(session.input->inventory);
  TracePlan plan = flags.plan;
  plan.load = flags.options.load.value_or(plan.load);
  if (plan.gangs == 0 && flags.from.empty()) plan.gangs = enough_gangs(mix, cluster, plan.load);
  plan.limits = flags.limits == "none"    ? Limits::kNone
                : flags.limits == "exact" ? Limits::kExact
                                          : Limits::kLoose;
  LinePrinter out;
  std::int64_t number = 0;
  const std::vector<topology::NodeRecord>& nodes = session.input->inventory.nodes;
  const auto print_failure = [&](const ingest::NodeFailure& each) { out.add(failure_line(each)); };
  require_few_failures(expected_failures(nodes.size(), mix, 0));
  const std::array sources = {
      failure_source(nodes, {flags.failure_rate, read_duration("--repair-time", flags.repair)},
                     plan.seed, print_failure),
      failure_source(nodes, mix, plan.seed, print_failure)};
  const TakeRow take = [&](ingest::TraceRow row) {
    flags.options.complete(row);
    for (const FailureSource& add_failures : sources) add_failures(row.arrival);
    out.add(cluster.line_text(row, number++));
  };
  ingest::TraceTable table =
      flags.from.empty() ? ingest::TraceTable() : ingest::read_table(flags.from, flags.options);
  ingest::count_dates_from_first({&table, 1});
  ingest::check_queues(cluster, table);
  for (const std::vector<GangClass>* classes : {&mix.permanent, &mix.classes}) {
    for (const GangClass& each : *classes) {
      if (const std::string doubt = cluster.queue_doubt(each.row); !doubt.empty())
        table.warnings.push_back({ErrorCode::kInvalidInput, doubt, each.where});
    }
  }
  const Result<std::string> note =
      flags.from.empty() ? generate_trace(mix, cluster, plan, take)
                         : convert_table(flags, plan, std::move(table.rows), cluster, take);
  out.flush();
  if (!note) table.errors.push_back(note.error());
  if (note && !note->empty()) table.notes.push_back(*note);
  for (const std::string& each : table.notes) messages.note(each);
  for (const Error& each : table.warnings) messages.warning(each.text());
  require_none(table.errors, messages);
  return finish(flags.run, messages, exit);
}

void add_generate_cluster(CLI::App& parent, Run& run) {
  const auto [command, plan] = add_command(
      parent, run, "cluster", "Print the Nodes of a cluster of equal racks",
      "  tessera generate cluster --racks 48 > cluster.jsonl\n"
      "  tessera generate cluster --racks 48 --queues 3 --down 0.02 > cluster.jsonl\n"
      "  tessera generate cluster --racks 480 --queues 30 --preemption > cluster.jsonl\n",
      print_cluster);
  command->add_option("--racks", plan->racks, "The number of racks")
      ->check(between(1, 10'000'000))
      ->required();
  command->add_option("--trays", plan->trays, "The number of nodes in a rack (default: 18)")
      ->check(between(1, 10'000));
  command->add_option("--gpus", plan->gpus, "The number of GPUs in a node (default: 4)")
      ->check(between(1, 1024));
  command
      ->add_option("--racks-per-block", plan->racks_per_block,
                   "The number of racks that share a zone label (default: 8)")
      ->check(between(1, 10'000'000));
  command
      ->add_option("--down", plan->down,
                   "The fraction of the nodes that are not ready (default: 0)")
      ->check(between(0, 1));
  command
      ->add_option("--queues", plan->queues,
                   "Add this many queues, which share the cluster equally and may borrow")
      ->check(between(0, 100'000));
  command->add_flag("--preemption", plan->preemption,
                    "Let the queues evict lower priorities and reclaim their quota");
  command->add_flag("--kwok", plan->kwok, "Mark and taint the nodes for kwok");
  command
      ->add_option("--seed", plan->seed,
                   "The seed that chooses the nodes that are down (default: 1)")
      ->check(between(0, UINT32_MAX));
}

void add_generate_trace(CLI::App& parent, Run& run) {
  const auto [command, flags] = add_command(
      parent, run, "trace", "Print a trace of Jobs for the cluster of -C",
      "  tessera generate trace -C cluster.jsonl --mix mixed --load 0.8 > trace.jsonl\n"
      "  tessera generate trace -C cluster.jsonl --from jobs.csv --rows 0:5000 > trace.jsonl\n"
      "A mix has the load 0.85 and the limits 1-5. A table keeps its own.\n",
      print_trace);
  add_cluster_flag(*command, flags->input);
  CLI::Option* from = command->add_option("--from", flags->from, "Convert this CSV or SWF file")
                          ->check(named_path())
                          ->type_name("FILE");
  add_trace_options(*command, flags->options);
  CLI::Option* mix = command
                         ->add_option("--mix", flags->mix,
                                      "Generate the jobs from a mix: mixed, locality, llm, sweep, "
                                      "pretraining, campaign or a file")
                         ->check(named_path())
                         ->excludes(from)
                         ->excludes("--rows")
                         ->excludes("--gpu-factor")
                         ->excludes("--columns")
                         ->type_name("NAME|FILE");
  command
      ->add_option(
          "--gangs", flags->plan.gangs,
          "The number of gangs to generate (default: 10000, or as many as fill the cluster)")
      ->check(between(1, 1e9))
      ->needs(mix);
  command
      ->add_option("--limits", flags->limits,
                   "Give the jobs no time limit, their run time, or 1 to 5 times their run time")
      ->check(CLI::IsMember({"none", "exact", "1-5"}));
  CLI::Option* rate = command
                          ->add_option("--failure-rate", flags->failure_rate,
                                       "Add this many failures per node and day")
                          ->check(between(0, 24));
  command
      ->add_option("--repair-time", flags->repair, "How long a failed node is down (default: 1h)")
      ->type_name("DURATION")
      ->needs(rate);
  command->add_option("--seed", flags->plan.seed, "The seed of the random numbers (default: 1)")
      ->check(between(0, UINT32_MAX));
  add_run_flags(*command, flags->run);
}

}  // namespace

void add_generate(CLI::App& app, Run& run) {
  CLI::App* parent = app.add_subcommand("generate", "Print a cluster or a trace as JSON lines")
                         ->require_subcommand(0, 1);
  add_generate_cluster(*parent, run);
  add_generate_trace(*parent, run);
}

}  // namespace tessera::app
