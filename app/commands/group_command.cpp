// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>

#include "app/commands.h"
#include "app/console/terminal.h"
#include "app/console/usage_error.h"
#include "app/session.h"
#include "ingest/load/find_workload.h"
#include "output/views/kai_view.h"
#include "output/views/kueue_view.h"
#include "output/views/pod_view.h"
#include "output/views/tree_view.h"

namespace tessera::app {
namespace {

constexpr const char* kGroupExamples =
    "Examples:\n"
    "  tessera group -f jobs/                        the gang tree of each workload\n"
    "  tessera group -f lws.yaml --pods -o yaml      its pods, with labels and environment\n"
    "  tessera group -f job.yaml --as kueue -o yaml  the Workload that Kueue would create\n"
    "  tessera group -f job.yaml -o dot | dot -Tsvg  a picture\n"
    "  tessera group --interface my-kind.yaml -f job.yaml --explain\n"
    "Exit: 0, or 3 if something is wrong; the rest is still shown\n";

struct GroupFlags {
  RunFlags run;
  InputFlags input;
  OutputFlags output;
  std::string as = "tree", dialect, namespace_name, only;
  bool pods = false, inject = false, explain = false;

  output::GroupForm form() const {
    return as == "tree"  ? output::GroupForm::kTree
           : as == "kai" ? output::GroupForm::kKai
                         : output::GroupForm::kKueue;
  }
};

void write_group_list(const GroupFlags& flags, const Session& session,
                      const output::GroupReport& report, const output::TextSink& out) {
  output::ListWriter list(flags.output.format == "yaml", out);
  const output::ItemSink add = [&](const nlohmann::ordered_json& item) { list.add(item); };
  list.begin("items");
  if (flags.pods) {
    write_expected_pods(report.gangs, flags.inject, add);
  } else if (flags.as == "kai") {
    write_kai_objects(report.gangs, session.settings.kinds, add);
  } else {
    for (const output::ShownGang& gang : report.gangs)
      add(flags.as == "tree" ? gang_tree_json(gang) : kueue_workload_json(gang));
  }
  write_findings(*session.input->grouping, report, list);
  list.finish();
}

void write_groups(const GroupFlags& flags, const Session& session,
                  const output::GroupReport& report, const output::TextSink& out) {
  const bool headers = !flags.output.no_headers;
  if (flags.output.format == "dot") return write_tree_graph(report.gangs, out);
  if (flags.output.format != "table") return write_group_list(flags, session, report, out);
  if (report.gangs.empty()) return;
  if (flags.pods) return write_expected_pod_table(report.gangs, flags.inject, headers, out);
  if (flags.as == "tree") return write_tree_table(report.gangs, headers, out);
  (flags.as == "kai" ? output::write_kai_table : output::write_kueue_table)(report.gangs, headers,
                                                                            out);
}

int show_groups(GroupFlags flags) {
  if (flags.output.format == "dot" && (flags.pods || flags.as != "tree"))
    throw UsageError("-o dot draws trees: not with --pods or another --as");
  if (flags.explain && (flags.as != "tree" || flags.output.format == "dot"))
    throw UsageError("--explain is for trees as table, json or yaml");
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  const std::string& dialect = flags.dialect.empty() ? flags.as : flags.dialect;
  flags.input.like_kueue = dialect == "kueue";
  if (dialect != "tree")
    flags.input.dialect = dialect == "kai" ? config::Dialect::kKai : config::Dialect::kKueue;
  flags.input.keep =
      flags.pods || flags.explain ? ingest::Keep::kTemplates : ingest::Keep::kEverything;
  flags.input.profile = "default";  // nothing is decided
  flags.input.needs_whole_state = false;
  // Never freed: that would take a twentieth of a long run, just before the process ends.
  static const Session* volatile kept = nullptr;
  kept = new Session(open_session(flags.run, flags.input, messages, exit));
  const Session& session = *kept;
  const std::vector<bool> wanted =
      chosen_workloads(session, flags.namespace_name, flags.only, messages, exit);
  output::GroupReport report = group_report(*session.input, flags.form(), wanted);
  if (flags.pods) refuse_long_pod_lists(report);
  for (const output::GroupFinding& each : report.errors) {
    messages.error(each.error);
    if (each.error.code != ErrorCode::kNotFound) exit.add(Exit::kInvalid);
  }
  for (const output::GroupFinding& each : report.warnings) messages.warning(each.error.text());
  if (report.gangs.empty() && report.errors.empty())
    messages.note(flags.as == "kueue" ? "no workloads that name a queue of Kueue" : "no workloads");
  bool good = true;
  const output::TextSink out = [&good](std::string_view text) {
    good = good && write_stdout(text);
  };
  write_groups(flags, session, report, out);
  if (flags.explain && std::none_of(report.gangs.begin(), report.gangs.end(),
                                    [](const auto& gang) { return gang.draft.declared; })) {
    messages.note("nothing to explain: no ResourceInterface made a gang");
  } else if (flags.explain && flags.output.format == "table") {
    out("\n");
    write_source_table(report.gangs, !flags.output.no_headers, out);
  }
  if (!good) exit.add(Exit::kInternal);
  return finish(flags.run, messages, exit);
}

}  // namespace

void add_group(CLI::App& app, Run& run) {
  CLI::App* command = app.add_subcommand("group", "Show the gangs that manifests become");
  const auto flags = std::make_shared<GroupFlags>();
  add_request_flag(*command, flags->input);
  command->get_option("-f")->required()->description(
      "The manifests. Give a file, a folder or - for stdin, and repeat the flag for more");
  auto* as =
      command
          ->add_option("--as", flags->as, "Print gang trees, Kueue's Workloads or KAI's PodGroups")
          ->check(CLI::IsMember({"tree", "kueue", "kai"}));
  command
      ->add_option("--dialect", flags->dialect, "Read every workload by the rules of this system")
      ->check(CLI::IsMember({"kueue", "kai"}));
  auto* pods = command->add_flag("--pods", flags->pods, "List the pods that each gang expects")
                   ->excludes(as);
  command
      ->add_flag("--inject", flags->inject, "Add KAI_SEGMENT_INDEX to pods of segments and slices")
      ->needs(pods);
  command
      ->add_flag("--explain", flags->explain,
                 "Show which path of a ResourceInterface gave each value")
      ->excludes(pods);
  add_output_flag(*command, flags->output, {"table", "json", "yaml", "dot"});
  auto* one = command->add_option("-n,--namespace", flags->namespace_name,
                                  "Use only the workloads of this namespace");
  command->add_flag("-A,--all-namespaces")
      ->description("Use the workloads of all namespaces (the default)")
      ->excludes(one);
  command->add_option("--only", flags->only, "Show only the gangs of this workload")
      ->type_name("NS/NAME");
  add_run_flags(*command, flags->run);
  command->footer(kGroupExamples);
  command->callback([flags, &run] {
    flags->input.namespace_name = flags->namespace_name;
    run = [flags] { return show_groups(*flags); };
  });
}

}  // namespace tessera::app
