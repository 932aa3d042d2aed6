// SPDX-License-Identifier: Apache-2.0
#include "app/help_format.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <sstream>

#include "topology/text/wording.h"

namespace tessera::app {
namespace {

/// Breaks the text into lines that end before column 100.
std::string wrapped(const std::string& text, std::size_t first_column) {
  constexpr std::size_t kWidth = 100;
  std::string out;
  std::size_t column = first_column;
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    const bool breaks = column + word.size() >= kWidth;
    if (!out.empty()) out += breaks ? '\n' : ' ';
    column = (breaks ? first_column : column) + word.size() + 1;
    out += word;
  }
  return out;
}

/// CLI11 describes a value as TYPE, TYPE:{a,b} or TYPE:CHECK.
std::string value_name(const CLI::Option& option) {
  std::string name = option.get_type_name();
  if (const std::size_t open = name.find(":{"); open != std::string::npos) {
    name = name.substr(open + 2, name.find('}') - open - 2);
    std::replace(name.begin(), name.end(), ',', '|');
    return name;
  }
  if (name == "TEXT:FILE") return "FILE";
  if (name == "TEXT") {
    name = option.get_single_name().substr(option.get_single_name().rfind('-') + 1);
    for (char& c : name) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  }
  name = name.substr(0, name.find(":INT in"));
  return name == "INT" || name == "UINT" ? "N" : name == "FLOAT" ? "NUMBER" : name;
}

class PlainHelp : public CLI::Formatter {
 public:
  std::string make_option_name(const CLI::Option* option, bool is_positional) const override {
    if (is_positional) return option->get_name(true, false);
    std::vector<std::string> names;
    for (const std::string& name : option->get_snames()) names.push_back("-" + name);
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
    return joined(names);
  }

  std::string make_option_opts(const CLI::Option* option) const override {
    return !option->nonpositional() || option->get_expected_min() == 0 ? ""
                                                                       : " " + value_name(*option);
  }

  std::string make_option_desc(const CLI::Option* option) const override {
    std::vector<std::string> needed;
    for (const CLI::Option* each : option->get_needs()) needed.push_back(each->get_name());
    return wrapped(option->get_description() +
                       (needed.empty() ? "" : ". It requires " + joined(needed)) +
                       (option->get_required() && option->nonpositional() ? " (required)" : ""),
                   get_column_width());
  }
};

}  // namespace

void use_plain_help(CLI::App& app) {
  app.formatter(std::make_shared<PlainHelp>());
  app.get_formatter()->label("Positionals", "Arguments");
  app.get_formatter()->label("SUBCOMMAND", "COMMAND");
  app.set_help_flag("-h,--help", "Show this help");
}

}  // namespace tessera::app
