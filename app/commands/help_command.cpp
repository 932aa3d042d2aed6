// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>
#include <memory>

#include "app/commands.h"
#include "app/commands/reference_text.h"
#include "app/console/exit_code.h"
#include "app/console/terminal.h"
#include "app/console/usage_error.h"
#include "model/reason.h"
#include "output/text/table.h"
#include "topology/text/nearest.h"

namespace tessera::app {
namespace {

struct ExitRow {
  Exit exit;
  const char* meaning;
};
constexpr ExitRow kExits[] = {
    {Exit::kDone, "done, everything asked is placed or true"},
    {Exit::kInternal, "internal error, or not enough memory"},
    {Exit::kUsage, "usage: unknown command, flag or value"},
    {Exit::kInvalid, "invalid input or configuration (the valid rest was still answered)"},
    {Exit::kNotFound, "not found"},
    {Exit::kConflict,
     "conflict: a stale version, an object in use, a data folder in use, a lost Lease"},
    {Exit::kNever, "something can never fit (0 with --exit-zero)"},
    {Exit::kWaits, "something waits (0 with --exit-zero)"},
    {Exit::kDenied, "the server or the cluster denies it: no token, or another role"},
    {Exit::kUnreachable, "the server or the cluster does not answer or is not ready"},
    {Exit::kTimeout, "the time of --timeout is over"},
    {Exit::kStoreDamaged, "the store is damaged or has a newer format"},
    {Exit::kWrong,
     "verify: the answer breaks a rule; replay, snapshot diff: something differs; loadtest: a "
     "threshold is missed"},
    {Exit::kInterrupted, "interrupted"},
};

std::string reasons() {
  output::Table table({{"REASON"}, {"KUEUE"}, {"SLURM"}, {"MEANING"}});
  for (const core::ReasonRow& row : core::reason_rows().subspan(1)) {
    table.add({std::string(row.name), std::string(row.kueue), std::string(row.slurm),
               std::string(row.meaning)});
  }
  return table.text();
}

std::string exit_codes() {
  output::Table table({{"CODE", output::Table::Align::kRight}, {"MEANING"}});
  for (const ExitRow& row : kExits) {
    table.add({std::to_string(static_cast<int>(row.exit)), row.meaning});
  }
  return table.text() + "If several apply, the first of 1, 2, 3, 11, 9, 10, 8, 5, 4, 6, 7 wins.\n";
}

std::string topic_text(const CLI::App& app, const std::string& topic) {
  if (topic.empty())
    return app.get_formatter()->make_help(&app, "tessera", CLI::AppFormatMode::Normal);
  if (topic == "reasons") return reasons();
  if (topic == "exit-codes") return exit_codes();
  std::vector<std::string> known = {"reasons", "exit-codes"};
  for (const CLI::App* command : app.get_subcommands([](const CLI::App*) { return true; })) {
    if (command->get_name() == topic) return command->help("tessera");
    known.push_back(command->get_name());
  }
  throw UsageError("no help on \"" + topic + "\"" + did_you_mean(topic, known));
}

}  // namespace

void add_help(CLI::App& app, Run& run) {
  CLI::App* command =
      app.add_subcommand("help", "Show help on a command, the reasons or the exit codes");
  const auto topic = std::make_shared<std::string>();
  command->add_option("TOPIC", *topic, "A command, reasons or exit-codes");
  const auto format = std::make_shared<std::string>();
  command->add_option("-o,--output", *format, "Print the reference of all commands in this format")
      ->check(CLI::IsMember({"markdown", "man"}))
      ->excludes("TOPIC");
  command->footer("Examples:\n  tessera help reasons\n  tessera help exit-codes\n");
  command->callback([topic, format, &app, &run] {
    run = [topic, format, &app] {
      const std::string text = format->empty()    ? topic_text(app, *topic)
                               : *format == "man" ? man_page(app, exit_codes())
                                                  : commands_markdown(app);
      return static_cast<int>(write_stdout(text) ? Exit::kDone : Exit::kInternal);
    };
  });
}

}  // namespace tessera::app
