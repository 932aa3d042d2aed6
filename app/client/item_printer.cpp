// SPDX-License-Identifier: Apache-2.0
#include "app/client/item_printer.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <sstream>

#include "app/console/usage_error.h"
#include "output/json/json_text.h"
#include "output/views/list_writer.h"
#include "topology/text/printable.h"

namespace tessera::app {
namespace {

using api::Json;
using FieldPath = std::vector<std::string>;
using Cells = std::vector<std::string>;

constexpr std::string_view kCustom = "custom-columns=";

/// ".spec.podSets[0].count"; a backslash keeps a dot in a key.
FieldPath path_of(std::string text) {
  if (text.starts_with('{') && text.ends_with('}')) text = text.substr(1, text.size() - 2);
  if (text.empty() || text.find_first_of("*?@{ ") != std::string::npos)
    throw UsageError("\"" + text + "\" is no plain path (right: .spec.podSets[0].count)");
  FieldPath path(1);
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '.' || text[i] == '[' || text[i] == ']') {
      path.emplace_back();
    } else {
      path.back() += text[text[i] == '\\' && i + 1 < text.size() ? ++i : i];
    }
  }
  std::erase(path, "");
  return path;
}

Json value_at(const Json& object, const FieldPath& path) {
  const Json* at = &object;
  for (const std::string& key : path) {
    const std::size_t index = std::isdigit(static_cast<unsigned char>(key[0])) != 0
                                  ? std::strtoul(key.c_str(), nullptr, 10)
                                  : SIZE_MAX;
    if (at->is_array() ? index >= at->size() : !at->contains(key)) return {};
    at = at->is_array() ? &(*at)[index] : &(*at)[key];
  }
  return *at;
}

std::string cell_of(const Json& value) {
  return printable(value.is_string() ? value.get<std::string>()
                   : value.is_null() ? "<none>"
                                     : api::text_of(value));
}

}  // namespace

std::string yaml_of(const Json& json) { return output::yaml_text(nlohmann::ordered_json(json)); }

class ItemPrinter::State {
  friend class ItemPrinter;

 public:
  explicit State(PrintOptions options) : options_(std::move(options)) {
    const std::string& format = options_.format;
    if (!options_.sort_by.empty()) sort_by_ = path_of(options_.sort_by);
    if (format.starts_with(kCustom)) {
      std::istringstream columns(format.substr(kCustom.size()) + ",");
      for (std::string each; std::getline(columns, each, ',');) {
        const std::size_t colon = each.find(':');
        if (colon == std::string::npos)
          throw UsageError("a column is TITLE:.path, not \"" + each + "\"");
        titles_.push_back(each.substr(0, colon));
        columns_.push_back(path_of(each.substr(colon + 1)));
      }
    } else if (!is_table() && !is_text() && format != "name") {
      throw UsageError("-o " + format +
                       " is not one of table, wide, json, yaml, name, custom-columns=TITLE:.path");
    }
  }

 private:
  struct Line {
    Json key, object;
    Cells cells;
  };
  bool is_table() const { return options_.format == "table" || options_.format == "wide"; }
  bool is_text() const { return options_.format == "json" || options_.format == "yaml"; }

  void add_table(const RemoteKind& kind, Json& table) {
    const bool namespaces = options_.namespaces && kind.namespaced;
    const auto cells_of = [&](const std::string& first, const auto& cell) {
      Cells cells(namespaces ? 1 : 0, first);
      for (std::size_t i = 0; i < table["columnDefinitions"].size(); ++i) {
        if (options_.format == "wide" || table["columnDefinitions"][i]["priority"] == 0)
          cells.push_back(cell(i));
      }
      return cells;
    };
    Cells titles = cells_of("NAMESPACE", [&](std::size_t i) {
      std::string title = cell_of(table["columnDefinitions"][i]["name"]);
      for (char& c : title) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
      return title;
    });
    if (titles != titles_) {
      write_lines();
      if (!widths_.empty()) print("\n");
      widths_.clear();
      titles_ = std::move(titles);
    }
    for (Json& row : table["rows"]) {
      if (options_.kinds) row["cells"][0] = kind.shown(cell_of(row["cells"][0]));
      add(row["object"], cells_of(api::text_at(row, "object.metadata.namespace"),
                                  [&](std::size_t i) { return cell_of(row["cells"][i]); }));
    }
  }

  void add_object(const RemoteKind& kind, Json& object) {
    Cells cells;
    for (const FieldPath& path : columns_) cells.push_back(cell_of(value_at(object, path)));
    if (options_.format == "name") cells = {kind.shown(api::text_at(object, "metadata.name"))};
    add(object, std::move(cells));
  }

  void add(Json& object, Cells cells) {
    ++count_;
    Line& line = lines_.emplace_back(
        Line{sort_by_ ? value_at(object, *sort_by_) : Json(), {}, std::move(cells)});
    if (is_text()) line.object = std::move(object);
    if (is_text() && !sort_by_) write_lines();
  }

  void write_object(const Json& object) {
    if (!options_.alone) return list().add(nlohmann::ordered_json(object));
    print(options_.format == "json" ? output::json_text(nlohmann::ordered_json(object))
                                    : (written_++ == 0 ? "" : "---\n") + yaml_of(object));
  }

  output::ListWriter& list() {
    if (!list_) list_.emplace(options_.format == "yaml", print).begin("items");
    return *list_;
  }

  void write_lines() {
    if (sort_by_)
      std::stable_sort(lines_.begin(), lines_.end(),
                       [](const Line& a, const Line& b) { return a.key < b.key; });
    if (!lines_.empty() && widths_.empty() && options_.headers && !titles_.empty())
      lines_.insert(lines_.begin(), Line{{}, {}, titles_});
    for (const Line& line : lines_) {
      widths_.resize(line.cells.size());
      for (std::size_t i = 0; i < widths_.size(); ++i)
        widths_[i] = std::max(widths_[i], line.cells[i].size());
    }
    std::string text;
    for (const Line& line : std::exchange(lines_, {})) {
      if (is_text()) write_object(line.object);
      for (std::size_t i = 0; i < line.cells.size(); ++i)
        text += line.cells[i] + (i + 1 == line.cells.size()
                                     ? "\n"
                                     : std::string(widths_[i] + 2 - line.cells[i].size(), ' '));
    }
    print(text);
  }

  const PrintOptions options_;
  std::optional<FieldPath> sort_by_;
  std::vector<FieldPath> columns_;
  Cells titles_;
  std::vector<std::size_t> widths_;  // empty until a line of these titles is printed
  std::vector<Line> lines_;
  std::optional<output::ListWriter> list_;
  std::size_t count_ = 0, written_ = 0;
};

ItemPrinter::ItemPrinter(PrintOptions options)
    : state_(std::make_unique<State>(std::move(options))) {}
ItemPrinter::~ItemPrinter() = default;

void ItemPrinter::prepare(http::Request& request) const {
  if (!state_->is_table()) return;
  request.accept = "application/json;as=Table;v=v1;g=meta.k8s.io";
  if (state_->sort_by_) request.query["includeObject"] = "Object";
}

void ItemPrinter::add(const RemoteKind& kind, Json& answer) {
  if (state_->is_table()) return state_->add_table(kind, answer);
  if (answer["kind"] == kind.kind) return state_->add_object(kind, answer);
  for (Json& each : answer["items"]) {
    // Kubernetes leaves these fields out of the items of its built-in kinds.
    each.emplace("apiVersion", answer["apiVersion"]);
    each.emplace("kind", kind.kind);
    state_->add_object(kind, each);
  }
}

std::size_t ItemPrinter::flush() {
  state_->write_lines();
  if (state_->is_text() && !state_->options_.alone) state_->list().finish();
  return state_->count_;
}

}  // namespace tessera::app
