// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>
#include <map>

#include "app/commands/verb_flags.h"
#include "server/objects/api_kind.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

/// By the words of a command ("tessera log"): what may follow.
using Followers = std::map<std::string, std::vector<std::string>>;

void collect(const CLI::App& command, const std::string& words, Followers& out) {
  std::vector<std::string>& next = out[words];
  for (const CLI::Option* option : command.get_options()) {
    for (const std::string& name : option->get_lnames()) next.push_back("--" + name);
    if (option->get_name() != "OBJECTS" || command.get_name().ends_with("cordon")) continue;
    for (const live::ApiKind* kind : live::api_kinds()) next.push_back(kind->plural);
  }
  for (const CLI::App* below : command.get_subcommands([](const CLI::App*) { return true; })) {
    next.push_back(below->get_name());
    collect(*below, words + " " + below->get_name(), out);
  }
}

std::string bash_script(const Followers& followers) {
  std::string cases;
  // The longer commands first.
  for (auto each = followers.rbegin(); each != followers.rend(); ++each)
    cases += "    '" + each->first + " '*) words='" + joined(each->second, " ") + "' ;;\n";
  return "_tessera() {\n  local words\n  case \"tessera ${COMP_WORDS[*]:1:COMP_CWORD-1} \" in\n" +
         cases +
         "  esac\n  COMPREPLY=($(compgen -W \"$words\" -- \"${COMP_WORDS[COMP_CWORD]}\"))\n}\n"
         "complete -o default -F _tessera tessera\n";
}

/// Works both as the file _tessera in $fpath and when it is sourced.
std::string zsh_script(const Followers& followers) {
  std::string cases;
  for (auto each = followers.rbegin(); each != followers.rend(); ++each)
    cases += "    '" + each->first + " '*) next=(" + joined(each->second, " ") + ") ;;\n";
  return "#compdef tessera\n_tessera() {\n  local -a next\n  case \"tessera ${words[2,CURRENT-1]} "
         "\" in\n" +
         cases +
         "  esac\n  compadd -a next || _files\n}\n"
         "if [[ $funcstack[1] == _tessera ]]; then _tessera; else compdef _tessera tessera; fi\n";
}

std::string fish_script(const Followers& followers) {
  std::string cases;
  for (auto each = followers.rbegin(); each != followers.rend(); ++each)
    cases += "    case '" + each->first + " *'\n      printf '%s\\n' " + joined(each->second, " ") +
             "\n";
  return "function __tessera\n  switch (string join -- ' ' tessera (commandline -opc)[2..] '')\n" +
         cases + "  end\nend\ncomplete -c tessera -a '(__tessera)'\n";
}

}  // namespace

void add_completion(CLI::App& app, Run& run) {
  CLI::App* command = app.add_subcommand(
      "completion", "Print the script that completes commands and flags in a shell");
  const auto shell = std::make_shared<std::string>();
  command->add_option("SHELL", *shell, "The shell: bash, zsh or fish")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "fish"}));
  command->footer(
      "Examples:\n  source <(tessera completion bash)\n  tessera completion fish | source\n");
  command->callback([shell, &app, &run] {
    run = [shell, &app] {
      Followers followers;
      collect(app, "tessera", followers);
      print(*shell == "fish"  ? fish_script(followers)
            : *shell == "zsh" ? zsh_script(followers)
                              : bash_script(followers));
      return 0;
    };
  });
}

}  // namespace tessera::app
