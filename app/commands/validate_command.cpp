// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>
#include <memory>

#include "actors/planner/evaluation/sharing.h"
#include "app/commands.h"
#include "app/console/terminal.h"
#include "app/request_check.h"
#include "app/session.h"
#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/field_errors.h"
#include "ingest/link/reference_check.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

constexpr const char* kValidateExamples =
    "Examples:\n"
    "  tessera validate -f jobs/                 objects alone\n"
    "  tessera validate -C dump/ -f jobs/        against the queues and topologies of a cluster\n"
    "  tessera validate -f jobs/ --strict        warnings are errors, for CI\n"
    "Exit: 0 valid, 3 errors\n";

struct ValidateFlags {
  RunFlags run;
  InputFlags input;
};

/// Every error of a field has a type, as those of an API server have.
std::string typed_error_text(const Error& error) {
  if (error.where.field.empty()) return error.text();
  return Error{error.code, ingest::with_fault_type(error.message), error.where}.text();
}

bool refuses_grouped_slices(const Error& error) {
  return error.where.field.find(ingest::annotation::kGroupName) != std::string::npos &&
         error.message.find("podset-slice-") != std::string::npos;
}

int validate(const ValidateFlags& flags) {
  Messages messages = start_messages(flags.run);
  messages.write_errors_with(typed_error_text);
  ExitCode exit;
  const Session session = open_session(flags.run, flags.input, messages, exit);
  const core::Inventory& inventory = session.input->inventory;
  bool has_grouped_slices = false;
  const auto error = [&](const Error& found) {
    has_grouped_slices = has_grouped_slices || refuses_grouped_slices(found);
    messages.error(found);
    exit.add(Exit::kInvalid);
  };
  for (const Error& found : session.input->name_faults) error(found);
  for (const core::Workload& workload : inventory.workloads) {
    for (const Error& found : workload.invalid) error(found);
  }
  // Also where a Workload object or a PodGroup stands for the gang.
  for (const ingest::GangDraft& gang : session.input->grouping->gangs) {
    for (const Error& found : gang.invalid) error(found);
  }
  const ingest::ReferenceFindings references =
      ingest::check_references(inventory, *session.input->grouping);
  for (const Error& found : references.errors) error(found);
  for (const Error& found : check_topology_requests(*session.input, session.profile)) {
    // Kueue takes slices that do not divide. They are an error only against a cluster.
    if (inventory.topologies.empty()) {
      messages.warning(found.text());
    } else {
      error(found);
    }
  }
  tell_warnings(session.input->warnings, messages);
  tell_warnings(references.warnings, messages);
  // Manifests are often validated without the scheduler's configuration.
  if (const auto& fair_use = session.settings.fair_use) {
    for (const std::string& each : core::sharing_warnings(inventory, fair_use, session.profile))
      messages.warning(each);
  }
  tell_not_honoured(*session.input, session.input->to_place, messages);
  tell_not_honoured(*session.input, session.input->waiting_state, messages);

  for (const std::string& note : session.input->notes) messages.note(note);
  if (has_grouped_slices) {
    messages.note(
        "only Kueue before 0.20 refuses slices in a pod set group: every profile except kueue-0.19 "
        "accepts them");
  }

  const std::int64_t objects = session.input->objects;
  std::string text = messages.errors() == 0
                         ? counted(objects, "object is valid", "objects are valid")
                         : counted(messages.errors(), "error", "errors") + " in " +
                               counted(objects, "object", "objects");
  if (messages.warnings() > 0) text += ", " + counted(messages.warnings(), "warning", "warnings");
  if (!write_stdout(text + "\n")) exit.add(Exit::kInternal);
  return finish(flags.run, messages, exit);
}

}  // namespace

void add_validate(CLI::App& app, Run& run) {
  CLI::App* command = app.add_subcommand("validate", "Check manifests for errors");
  const auto flags = std::make_shared<ValidateFlags>();
  flags->input.keep = ingest::Keep::kGangs;
  flags->input.needs_whole_state = false;
  flags->input.like_kueue = true;
  add_cluster_flag(*command, flags->input);
  add_request_flag(*command, flags->input);
  add_run_flags(*command, flags->run);
  command->footer(kValidateExamples);
  command->callback([flags, &run] { run = [flags] { return validate(*flags); }; });
}

}  // namespace tessera::app
