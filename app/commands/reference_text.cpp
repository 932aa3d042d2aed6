// SPDX-License-Identifier: Apache-2.0
#include "app/commands/reference_text.h"

#include <CLI/CLI.hpp>
#include <array>
#include <map>
#include <sstream>
#include <string_view>
#include <utility>
#include <vector>

namespace tessera::app {
namespace {

struct CommandHelp {
  std::string words, about, help;
  bool has_subcommands = false;
};

/// Adds every command below `parent`, without the footer that it inherits.
void add_helps(const CLI::App& parent, const std::string& words, std::vector<CommandHelp>& out) {
  for (const CLI::App* each : parent.get_subcommands([](const CLI::App*) { return true; })) {
    std::string help = each->get_formatter()->make_help(each, words + " " + each->get_name(),
                                                        CLI::AppFormatMode::Normal);
    help.erase(0, help.find("Usage:"));
    if (each->get_footer() == parent.get_footer()) help.erase(help.rfind(each->get_footer()));
    std::istringstream lines(help);
    help.clear();
    for (std::string line; std::getline(lines, line);) {
      line.erase(line.find_last_not_of(' ') + 1);
      if (!line.empty() || !help.ends_with("\n\n")) help += line + "\n";
    }
    help.erase(help.find_last_not_of('\n') + 1);
    out.push_back({words + " " + each->get_name(), each->get_description(), help + "\n",
                   !each->get_subcommands([](const CLI::App*) { return true; }).empty()});
    add_helps(*each, words + " " + each->get_name(), out);
  }
}

std::vector<CommandHelp> helps_of(const CLI::App& app) {
  std::vector<CommandHelp> helps;
  add_helps(app, app.get_name(), helps);
  return helps;
}

bool is_flag(const std::string& entry) { return entry.starts_with("  -"); }

/// An entry is a flag with all lines of its description, or any other line.
std::vector<std::string> entries_of(const std::string& help) {
  std::vector<std::string> entries;
  std::istringstream lines(help);
  for (std::string line; std::getline(lines, line);) {
    const bool continues = !entries.empty() && is_flag(entries.back()) && line.starts_with("   ");
    (continues ? entries.back() : entries.emplace_back()) += line + "\n";
  }
  return entries;
}

std::string name_of_flag(const std::string& entry) {
  const std::size_t begin = entry.find("--");
  return entry.substr(begin, entry.find_first_of(" ,\n", begin) - begin);
}

/// Maps the name of each flag to its most common entry, if several commands have that.
std::map<std::string, std::string> shared_flags(const std::vector<CommandHelp>& helps) {
  std::map<std::string, int> uses;
  std::map<std::string, std::string> shared;
  for (const CommandHelp& each : helps) {
    for (const std::string& entry : entries_of(each.help)) {
      if (!is_flag(entry) || ++uses[entry] < 2) continue;
      std::string& best = shared[name_of_flag(entry)];
      if (uses[entry] > uses[best]) best = entry;
    }
  }
  return shared;
}

/// Shared flags that commands take together. A command that has all of them names only the set.
struct FlagSet {
  std::string_view name, flags;
};
constexpr auto kFlagSets = std::to_array<FlagSet>({
    {"common", " `--strict` `--verbose` `--quiet` `--color` `--timeout`"},
    {"server",
     " `--server` `--token-file` `--certificate-authority` `--client-certificate` `--client-key`"},
    {"Kubernetes", " `--live` `--kubeconfig` `--context`"},
    {"trace", " `--gpu-factor` `--rows` `--load` `--columns` `--start-time` `--checkpoint`"},
});

std::string with_names_of_sets(std::string flags) {
  for (const FlagSet& set : kFlagSets) {
    if (const std::size_t at = flags.find(set.flags); at != std::string::npos)
      flags.erase(at, set.flags.size()).append(" *").append(set.name).append("*");
  }
  return flags;
}

/// Leaves out the examples, but not the remarks below them.
std::string section_of(const CommandHelp& command,
                       const std::map<std::string, std::string>& shared) {
  std::string own, names, heading;  // A heading waits for the first entry below it.
  for (const std::string& entry : entries_of(command.help)) {
    const auto known = is_flag(entry) ? shared.find(name_of_flag(entry)) : shared.end();
    if (known != shared.end() && known->second == entry) {
      if (known->first != "--help") names += " `" + known->first + "`";
    } else if (entry == "\n") {
      heading = entry;
    } else if (heading == "\n" && entry.ends_with(":\n")) {
      heading += entry;
    } else if (heading.ends_with("Examples:\n")) {
      if (!entry.starts_with("  ")) own += entry;
    } else {
      own += std::exchange(heading, {}) + entry;
    }
  }
  return "\n## " + command.words + "\n\n```text\n" + own + "```\n" +
         (names.empty() ? ""
                        : "\n[Shared flags](#shared-flags):" + with_names_of_sets(names) + "\n");
}

std::string roff(const std::string& text) {
  std::string out;
  for (const char c : text) {
    if ((out.empty() || out.back() == '\n') && c == '.') out += "\\&";
    out += c == '\\' ? "\\e" : c == '-' ? "\\-" : c == '\'' ? "\\(aq" : std::string(1, c);
  }
  return out;
}

std::string verbatim(const std::string& text) { return ".PP\n.nf\n" + roff(text) + ".fi\n"; }

}  // namespace

std::string commands_markdown(const CLI::App& app) {
  const std::vector<CommandHelp> helps = helps_of(app);
  const std::map<std::string, std::string> shared = shared_flags(helps);
  std::string index,
      sections =
          "\n## Shared flags\n\nEach command names those that it takes besides "
          "`--help`, which also shows examples. A word in italics stands for a set:\n\n";
  for (const FlagSet& set : kFlagSets)
    sections.append("- *").append(set.name).append("*:").append(set.flags).append("\n");
  sections += "\n```text\n";
  for (const auto& each : shared) sections += each.second;
  sections += "```\n";
  for (const CommandHelp& each : helps) {
    if (each.has_subcommands) continue;
    std::string anchor = each.words;
    std::replace(anchor.begin(), anchor.end(), ' ', '-');
    index += "| [`" + each.words + "`](#" + anchor + ") | " + each.about + " |\n";
    sections += section_of(each, shared);
  }
  return "# Command line\n\nThis page is generated by `tessera help -o markdown`. Run `make docs` "
         "to update it.\n\n| Command | Purpose |\n|---|---|\n" +
         index + sections;
}

std::string man_page(const CLI::App& app, const std::string& exit_codes) {
  std::string page = ".TH TESSERA 1 \"\" \"tessera " TESSERA_VERSION
                     "\" \"User Commands\"\n"
                     ".SH NAME\ntessera \\- topology\\-aware gang scheduler\n"
                     ".SH SYNOPSIS\n.B tessera\n.I COMMAND\n.RI [ OPTIONS ]\n"
                     ".SH DESCRIPTION\n" +
                     roff(app.get_description()) + "\n.SH COMMANDS\n";
  for (const CommandHelp& each : helps_of(app))
    page += ".SS " + roff(each.words) + "\n" + roff(each.about) + "\n" + verbatim(each.help);
  return page + ".SH EXIT STATUS\n" + verbatim(exit_codes) +
         ".SH FILES\n.TP\n.I /etc/tessera/config.yaml\nThe configuration, unless \\-\\-config or "
         "TESSERA_CONFIG names another file.\n"
         ".TP\n.I /var/lib/tessera\nThe default data folder of the server.\n";
}

}  // namespace tessera::app
