// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>

#include "app/commands.h"
#include "app/console/terminal.h"
#include "app/session.h"
#include "config/explain.h"
#include "config/key_table.h"
#include "config/profile_rules.h"
#include "config/schema.h"
#include "config/view.h"

namespace tessera::app {
namespace {

struct ConfigFlags {
  RunFlags run;
  config::ViewOptions view;
  std::string file, field, format;
};

int view(const ConfigFlags& flags) {
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  const config::Settings settings = read_settings(flags.run.config, messages, exit);
  if (!write_stdout(config::view(settings, flags.view))) exit.add(Exit::kInternal);
  return finish(flags.run, messages, exit);
}

int check(const ConfigFlags& flags) {
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  const config::Settings settings = read_settings(flags.file, messages, exit);
  for (const config::Profile& profile : settings.profiles) {
    for (const config::ProfileField* field :
         config::differences(profile, config::default_profile())) {
      if (const char* why = field->why_without_effect(profile))
        messages.note("profile " + profile.name + ": " + field->path + " has no effect " + why);
    }
  }
  if (const std::string note = config::unselected_profiles_note(settings); !note.empty())
    messages.note(note);
  if (settings.fair_use && !settings.fair_use->caveat().empty())
    messages.note(settings.fair_use->caveat());
  if (settings.fair_use && !settings.fair_use->across_queues)
    messages.note(config::kOnlyScopedQueues);
  if (messages.errors() == 0 && !write_stdout(flags.file + ": valid\n")) exit.add(Exit::kInternal);
  return finish(flags.run, messages, exit);
}

int explain_field(const ConfigFlags& flags) {
  const Result<std::string> text =
      flags.format.empty() ? config::explain(flags.field) : config::reference_markdown();
  if (!text) throw CommandError(Exit::kNotFound, text.error().message);
  print(*text);
  return 0;
}

api::Json schema_of(const config::Key& key);

api::Json schema_of_map(const config::Key& map) {
  api::Json schema{{"type", {"object", "null"}}, {"additionalProperties", false}};
  for (const config::Key& each : map.keys) schema["properties"][each.name] = schema_of(each);
  return schema;
}

api::Json schema_of_choice(const config::Form& form) {
  api::Json values = form.choices;
  // YAML reads these words as booleans unless they are quoted.
  if (form.is_flag() || form.choices[0] == "Off") values.push_back(false);
  if (form.is_flag()) values.push_back(true);
  values.push_back(nullptr);
  return {{"enum", values}};
}

/// Each key may be null, since that removes a default of the chart.
api::Json schema_of_value(const config::Key& key) {
  using enum config::Form::Type;
  const config::Form& form = key.form;
  api::Json scalar{{"type", {"string", "number", "boolean", "null"}}};
  const auto list_of = [](const api::Json& item) {
    return api::Json{{"type", {"array", "null"}}, {"items", item}};
  };
  switch (form.type) {
    case kMap:
      return schema_of_map(key);
    case kMaps:
      return list_of(schema_of_map(key));
    case kTexts:
      return list_of(scalar);
    case kAmounts:
      return {{"type", {"object", "null"}}, {"additionalProperties", scalar}};
    case kChoice:
      return schema_of_choice(form);
    case kChoices:
      return list_of(schema_of_choice(form));
    case kNumber:
    case kCount:
      return {{"type", form.type == kCount ? api::Json{"integer", "string", "null"}
                                           : api::Json{"integer", "null"}},
              {"minimum", form.range.least},
              {"maximum", form.range.most}};
    case kDuration:
      return {{"type", {"string", "integer", "null"}},
              {"maximum", 0},
              {"pattern", "^(0|([0-9.]+(d|h|m|s|ms|us|\u00b5s|ns))*)$"}};
    case kText:
    case kBytes:
      break;
  }
  return scalar;
}

api::Json schema_of(const config::Key& key) {
  api::Json schema = schema_of_value(key);
  if (!key.about.empty()) schema["description"] = key.about;
  return schema;
}

/// It checks the names of keys and the forms of values. `config check` checks the rest.
int print_schema() {
  api::Json root = schema_of(config::root_key());
  for (const char* key : {"apiVersion", "kind"}) root["properties"][key]["type"] = "string";
  print(root.dump(2) + "\n");
  return 0;
}

}  // namespace

void add_config(CLI::App& app, Run& run) {
  CLI::App* parent = app.add_subcommand("config", "Show, explain or check the configuration");
  parent->require_subcommand(0, 1);
  const auto flags = std::make_shared<ConfigFlags>();

  CLI::App* shown = parent->add_subcommand("view", "Print the configuration in use");
  shown->add_flag("--effective", flags->view.effective,
                  "Include the built-in profiles and the defaults");
  shown->add_flag("--show-source", flags->view.show_source, "Show where each line comes from");
  add_run_flags(*shown, flags->run);
  shown->footer(
      "Examples:\n"
      "  tessera config view --effective --show-source\n"
      "  tessera config view --config examples/profiles/default.yaml\n");
  shown->callback([flags, &run] { run = [flags] { return view(*flags); }; });

  CLI::App* explained = parent->add_subcommand("explain", "Explain a field of the configuration");
  explained->add_option("FIELD", flags->field, "The path of the field (default: the top level)");
  explained
      ->add_option("-o,--output", flags->format, "Print the reference of all fields in this format")
      ->check(CLI::IsMember({"markdown"}))
      ->excludes("FIELD");
  explained->footer(
      "Examples:\n  tessera config explain server.limits\n  tessera config explain "
      "profiles.algorithm.required\n");
  explained->callback([flags, &run] { run = [flags] { return explain_field(*flags); }; });

  parent->add_subcommand("schema", "Print the JSON Schema of the configuration file")
      ->footer("Examples:\n  tessera config schema > tessera.schema.json\n")
      ->callback([&run] { run = print_schema; });

  CLI::App* checked = parent->add_subcommand("check", "Check a configuration file");
  checked->add_option("FILE", flags->file, "The configuration file")->required();
  add_run_flags(*checked, flags->run);
  checked->footer("Examples:\n  tessera config check config.yaml\nExit: 0 valid, 3 errors\n");
  checked->callback([flags, &run] { run = [flags] { return check(*flags); }; });
}

}  // namespace tessera::app
