// SPDX-License-Identifier: Apache-2.0
#include "tests/output/views/grouped.h"

#include <tuple>

#include "ingest/load/load.h"
#include "output/views/pod_view.h"
#include "output/views/tree_view.h"
#include "tests/support/gzip_lines.h"
#include "topology/text/wording.h"

namespace tessera::test {
namespace {

ingest::Loaded load_to_show(const std::string& text, const config::KindSettings& kinds) {
  config::Settings settings;
  settings.kinds = kinds;
  ingest::Loader loader(settings);
  loader.keep(ingest::Keep::kTemplates);
  loader.read_text(text, "in", ingest::Role::kRequest);
  return loader.finish();
}

std::string tree_line(nlohmann::ordered_json group) {
  std::string line = group["name"];
  if (!line.empty()) line += " ";
  if (group.contains("children")) {
    std::vector<std::string> children;
    for (const auto& child : group["children"]) children.push_back(tree_line(child));
    for (const char* key : {"minPods", "minPodsInSegments"})
      line += group.contains(key) ? group[key].dump() + "p" : "";
    line += (group.contains("minChildren") ? group["minChildren"].dump() : "") + "(" +
            joined(children) + ")";
  } else {
    line += group["minPods"].dump() + (group.contains("count") ? "/" + group["count"].dump() : "");
  }
  for (const auto& [mark, part, key] : {std::tuple("!", "topology", "required"),
                                        {"~", "topology", "preferred"},
                                        {"=", "exclusive", "level"}}) {
    if (!group[part].contains(key)) continue;
    const std::string level = group[part][key];
    line += mark + level.substr(level.find('/') + 1);
  }
  return group["pods"].empty()
             ? line
             : line + "[" + joined(group["pods"].get<std::vector<std::string>>(), " ") + "]";
}

std::string finding_lines(const std::vector<output::GroupFinding>& list) {
  std::string lines;
  for (const auto& each : list) lines += each.error.where.field + ": " + each.error.message + "\n";
  return lines;
}

}  // namespace

Grouped::Grouped(const std::string& text, const config::KindSettings& kinds, output::GroupForm form)
    : loaded(load_to_show(text, kinds)),
      report(
          group_report(loaded, form, std::vector<bool>(loaded.inventory.workloads.size(), true))) {}

std::string Grouped::trees() const {
  std::vector<std::string> lines;
  for (const output::ShownGang& gang : report.gangs)
    lines.push_back(tree_line(gang_tree_json(gang)["tree"]));
  return joined(lines, "; ");
}

std::string Grouped::errors() const { return finding_lines(report.errors); }
std::string Grouped::warnings() const { return finding_lines(report.warnings); }

nlohmann::json Grouped::pods() const {
  nlohmann::json all;
  write_expected_pods(report.gangs, true, [&](const nlohmann::ordered_json& pod) {
    all.push_back(nlohmann::json(pod));
  });
  return all;
}

config::KindSettings in_dialect(config::Dialect dialect) {
  config::KindSettings kinds;
  kinds.dialect = dialect;
  return kinds;
}

std::string manifest(const std::string& version_and_kind, const std::string& spec,
                     const std::string& metadata) {
  const std::size_t blank = version_and_kind.find(' ');
  std::string text = "---\napiVersion: " + version_and_kind.substr(0, blank) +
                     "\nkind:" + version_and_kind.substr(blank) + "\nmetadata: {" + metadata +
                     "}\nspec: {" + spec + "}\n";
  for (const auto& [word, with] : {std::pair<std::string, const char*>("POD", "{spec: SPEC}"),
                                   {"SPEC", "{containers: [{name: node}]}"}}) {
    for (std::size_t at = text.find(word); at != std::string::npos; at = text.find(word, at))
      text.replace(at, word.size(), with);
  }
  return text;
}

std::vector<nlohmann::json> vectors_of(const std::string& name) {
  std::vector<nlohmann::json> vectors;
  for (const std::string& line : read_gzip_lines(TESSERA_TEST_DATA "/" + name + ".jsonl.gz"))
    vectors.push_back(nlohmann::json::parse(line));
  return vectors;
}

std::string objects_of(const nlohmann::json& vector) {
  std::string text;
  for (const char* part : {"objects", "pods"}) {
    if (!vector.contains(part)) continue;
    for (const nlohmann::json& object : vector[part]) text += object.dump() + "\n";
  }
  return text;
}

std::string case_text(const std::string& name) {
  return joined(read_gzip_lines(TESSERA_TEST_DATA "/cases/" + name + ".yaml.gz"), "\n");
}

}  // namespace tessera::test
