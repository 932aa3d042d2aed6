// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <sstream>

#include "app/commands.h"
#include "app/console/terminal.h"
#include "app/session.h"
#include "config/explain.h"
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

/// Returns the schema of a key of the map that `parent` describes. A null value is an empty map.
api::Json& schema_below(api::Json& parent, const std::string& key) {
  api::Json& map = parent.contains("items") ? parent["items"] : parent;
  map["type"] = {"object", "null"};
  map["additionalProperties"] = false;
  return map["properties"][key];
}

/// It checks the names of keys and the values of choices. `config check` checks the rest.
int print_schema() {
  api::Json root = api::Json::object();
  for (const char* key : {"apiVersion", "kind"}) schema_below(root, key)["type"] = "string";
  for (const config::FieldSummary& field : config::field_summaries()) {
    api::Json* schema = &root;
    std::istringstream keys(field.path);
    for (std::string key; std::getline(keys, key, '.');) schema = &schema_below(*schema, key);
    (*schema)["description"] = field.about;
    if (field.is_list_of_maps)
      schema->update({{"type", {"array", "null"}}, {"items", api::Json::object()}});
    for (const std::string& choice : field.choices) {
      (*schema)["enum"].push_back(choice);
      // YAML reads these words as booleans unless they are quoted.
      if (choice == "true" || choice == "false" || choice == "Off")
        (*schema)["enum"].push_back(choice == "true");
    }
  }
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
