// SPDX-License-Identifier: Apache-2.0
// Keeps the manual true: its examples show what the commands print, the files, functions and pages
// that it names exist, and its index is complete.
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "model/reason.h"
#include "tests/app/run_tessera.h"

namespace tessera::app_test {
namespace {

/// The files below a top-level folder that have one of these extensions, as sorted paths from the
/// repository root. Test data is left out.
std::vector<std::string> files_below(const std::string& folder,
                                     const std::vector<std::string>& extensions) {
  const std::filesystem::path top = source_file(folder);
  std::vector<std::string> files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(top)) {
    const std::string extension = entry.path().extension().string();
    if (std::count(extensions.begin(), extensions.end(), extension) == 0) continue;
    const std::string file = folder + "/" + entry.path().lexically_relative(top).string();
    if (!file.starts_with("tests/data/")) files.push_back(file);
  }
  std::sort(files.begin(), files.end());
  return files;
}

std::vector<std::string> manual_pages() {
  std::vector<std::string> pages = files_below("docs", {".md"});
  pages.emplace_back("README.md");
  pages.emplace_back("CONTRIBUTING.md");
  pages.emplace_back("SECURITY.md");
  return pages;
}

/// A line "$ tessera COMMAND", and the lines up to the next such line or the end of the block.
struct Block {
  std::string command;
  std::string output;
};

std::vector<Block> blocks(const std::string& page) {
  std::vector<Block> out;
  bool inside = false;
  for (const std::string& line : lines_of(page)) {
    if (line.starts_with("```")) {
      inside = false;
    } else if (line.starts_with("$ tessera ")) {
      out.push_back({line.substr(10), ""});
      inside = true;
    } else if (inside) {
      out.back().output += line + "\n";
    }
  }
  return out;
}

/// Durations, and the decisions per second of `simulate`, differ from run to run.
std::string without_times(const std::string& text) {
  return std::regex_replace(text, std::regex("[0-9.]+ (ns|us|ms|s)\\b|m +[0-9,]+\n"), "TIME");
}

/// The command is split at spaces; it cannot use quotes, pipes or redirections.
Answer run_in_repository_root(const std::string& command) {
  std::vector<std::string> arguments{"/bin/sh", "-c", R"(cd "$1" && shift && exec "$@")", "sh"};
  arguments.push_back(source_file("."));
  arguments.push_back(std::filesystem::absolute(TESSERA_BINARY).string());
  std::istringstream words(command);
  for (std::string word; words >> word;) arguments.push_back(word);
  return execute(arguments);
}

TEST(Docs, ShowWhatTheCommandsPrint) {
  std::size_t compared = 0;
  for (const std::string& page : manual_pages()) {
    for (const Block& block : blocks(read_file(source_file(page)))) {
      const Answer answer = run_in_repository_root(block.command);
      std::string printed = without_times(answer.out);
      const std::string shown = without_times(block.output);
      // A last line of three dots stands for the rest of the output.
      if (shown.ends_with("\n...\n")) printed = printed.substr(0, shown.size() - 4) + "...\n";
      EXPECT_EQ(printed, shown) << page << ": tessera " << block.command << "\n" << answer.err;
      ++compared;
    }
  }
  EXPECT_GE(compared, 10u);
}

TEST(Docs, ShowConfigurationsThatAreValid) {
  const std::string fence = "```yaml\n";
  const std::string head = fence + "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\n";
  const Scratch scratch;
  std::size_t checked = 0;
  for (const std::string& page : manual_pages()) {
    const std::string text = read_file(source_file(page));
    for (std::size_t at = text.find(head); at != std::string::npos; at = text.find(head, at)) {
      at += fence.size();
      const std::string file = text.substr(at, text.find("```", at) - at);
      const Answer answer = tessera({"config", "check", scratch.file("config.yaml", file)});
      EXPECT_EQ(answer.exit, 0) << page << "\n" << answer.err;
      ++checked;
    }
  }
  EXPECT_GE(checked, 9u);
}

/// "app/main.cpp: main()" in a page: a file or folder, and the name after it, if there is one.
struct Mention {
  std::string file, name;
};

std::vector<Mention> mentions(const std::string& page) {
  static const std::regex kMention(
      "(?:^|[^A-Za-z0-9_./-])"
      "((?:topology|solver|model|config|ingest|actors|output|server|app|tests|bench|deploy|docs|"
      "examples)/[A-Za-z0-9_./-]*"
      "(?:\\.(?:h|cpp|md|yaml|yml|json|sh|sbatch|conf|txt|service)\\b|/(?=`)))"
      "(?:: ([A-Za-z_]+))?");
  std::vector<Mention> out;
  for (std::sregex_iterator at(page.begin(), page.end(), kMention), end; at != end; ++at) {
    out.push_back({(*at)[1], (*at)[2]});
  }
  return out;
}

/// A header and the .cpp beside it count as one file.
std::string text_of(const std::filesystem::path& file) {
  std::string text;
  for (const char* const ending : {".h", ".cpp"}) {
    std::filesystem::path half = file;
    if (half.extension() == ".h" || half.extension() == ".cpp") half.replace_extension(ending);
    if (std::filesystem::is_regular_file(half)) text += read_file(half.string());
  }
  return text;
}

TEST(Docs, NameFilesAndFunctionsThatExist) {
  std::size_t named = 0;
  for (const std::string& page : manual_pages()) {
    for (const Mention& mention : mentions(read_file(source_file(page)))) {
      const std::filesystem::path file = source_file(mention.file);
      EXPECT_TRUE(std::filesystem::exists(file)) << page << " names " << mention.file;
      if (mention.name.empty()) continue;
      ++named;
      EXPECT_NE(text_of(file).find(mention.name), std::string::npos)
          << page << " names " << mention.name << " in " << mention.file;
    }
  }
  EXPECT_GE(named, 20u);
}

bool is_word_character(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

bool is_path_character(char c) { return is_word_character(c) || c == '/' || c == '.' || c == '-'; }

/// The relative paths of Markdown files in a text. std::regex is too slow for all the sources.
std::vector<std::string> cited_pages(const std::string& text) {
  const std::string ending = ".md";
  std::vector<std::string> cited;
  for (std::size_t at = text.find(ending); at != std::string::npos;
       at = text.find(ending, at + 1)) {
    const std::size_t end = at + ending.size();
    if (end < text.size() && is_word_character(text[end])) continue;
    std::size_t begin = at;
    while (begin > 0 && is_path_character(text[begin - 1])) --begin;
    // What starts with a slash is an absolute path or the rest of a URL.
    if (begin < at && text[begin] != '/') cited.push_back(text.substr(begin, end - begin));
  }
  return cited;
}

TEST(Docs, EveryCitedPageExists) {
  std::vector<std::string> files = manual_pages();
  for (const char* const folder : {"topology", "solver", "model", "config", "ingest", "actors",
                                   "output", "server", "app", "tests", "bench", "examples"}) {
    const std::vector<std::string> more = files_below(folder, {".h", ".cpp", ".yaml", ".txt"});
    files.insert(files.end(), more.begin(), more.end());
  }
  std::size_t citations = 0;
  for (const std::string& file : files) {
    const std::filesystem::path path = source_file(file);
    for (const std::string& page : cited_pages(read_file(path.string()))) {
      ++citations;
      EXPECT_TRUE(std::filesystem::exists(path.parent_path() / page) ||
                  (!page.starts_with("../") && std::filesystem::exists(source_file(page))))
          << file << " cites " << page;
    }
  }
  EXPECT_GE(citations, 50u);
}

TEST(Docs, IndexListsEveryPage) {
  const std::string index_page = read_file(source_file("docs/README.md"));
  for (const std::string& page : files_below("docs", {".md"})) {
    if (page == "docs/README.md") continue;
    const std::string target = "(" + page.substr(page.find('/') + 1) + ")";
    EXPECT_NE(index_page.find(target), std::string::npos) << "no link to " << page;
  }
}

TEST(Docs, TheArchitectureListsEachActor) {
  const std::regex actor(
      R"re((?:\(system|\{system_), "(\w+)"|\.spawn\("(\w+)"|class (\w+) : public caf::event_based|behavior (\w+)_shell\(.*Hooks)re");
  const std::string page = read_file(source_file("docs/internals/architecture.md"));
  std::set<std::string> names;
  for (const char* folder : {"actors/runtime", "server/service", "server/kubernetes"}) {
    for (const std::string& file : files_below(folder, {".h", ".cpp"})) {
      for (const std::string& line : lines_of(read_file(source_file(file)))) {
        const auto has = [&](const char* word) { return line.find(word) != std::string::npos; };
        std::smatch found;
        if ((has("system") || has("spawn") || has("caf::")) &&
            std::regex_search(line, found, actor))
          names.insert(found.format("$1$2$3$4"));
      }
    }
  }
  EXPECT_GE(names.size(), 16U);
  for (const std::string& name : names)
    EXPECT_NE(page.find("\n| `" + name + "`"), std::string::npos) << name;
}

TEST(Docs, TheReferenceNamesEachReason) {
  const std::string page = read_file(source_file("docs/reference/reasons-and-exit-codes.md"));
  for (const core::ReasonRow& row : core::reason_rows().subspan(1))
    EXPECT_NE(page.find("`" + std::string(row.name) + "`"), std::string::npos) << row.name;
}

TEST(Readme, IsShort) { EXPECT_LE(read_file(source_file("README.md")).size(), 10'000u); }

TEST(Docs, TheGeneratedReferencesAreCurrent) {
  EXPECT_EQ(tessera({"help", "-o", "markdown"}).out,
            read_file(source_file("docs/reference/cli.md")))
      << "run make docs";
  EXPECT_EQ(tessera({"config", "explain", "-o", "markdown"}).out,
            read_file(source_file("docs/reference/configuration.md")))
      << "run make docs";
}

}  // namespace
}  // namespace tessera::app_test
