// SPDX-License-Identifier: Apache-2.0
// What the commands that talk to a server share: their flags, and how they are declared.
#pragma once

#include <CLI/App.hpp>
#include <memory>
#include <string>
#include <vector>

#include "app/commands.h"
#include "app/flags.h"

namespace tessera::app {

struct VerbFlags {
  RunFlags run;
  ServerFlags server;
  std::vector<std::string> words;  // TYPE NAME... or TYPE/NAME...
  std::string namespace_name = "default";
};

/// Declares a command that runs `verb` with flags of its own, and returns both.
template <class Flags>
std::pair<CLI::App*, Flags*> add_command(CLI::App& parent, Run& run, const char* name,
                                         const char* what, const char* examples,
                                         int (*verb)(const Flags&)) {
  CLI::App* command = parent.add_subcommand(name, what);
  const auto flags = std::make_shared<Flags>();
  command->footer(std::string("Examples:\n") + examples);
  command->callback([flags, verb, &run] { run = [flags, verb] { return verb(*flags); }; });
  return {command, flags.get()};
}

/// --server and its kin, and the flags of every run but --config.
inline void add_verb_flags(CLI::App& command, VerbFlags& flags) {
  add_server_flags(command, flags.server);
  add_message_flags(command, flags.run);
}

inline CLI::Option* add_object_words(CLI::App& command, VerbFlags& flags) {
  command.add_option("-n,--namespace", flags.namespace_name, "The namespace of the objects");
  return command.add_option("OBJECTS", flags.words, "The objects, as TYPE/NAME... or TYPE NAME...");
}

}  // namespace tessera::app
