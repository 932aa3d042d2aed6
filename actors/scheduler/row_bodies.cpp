// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/row_bodies.h"

#include <memory>

#include "actors/records/text/record_text.h"
#include "topology/text/wording.h"

namespace tessera::actors {
namespace {

constexpr std::string_view kObjectKey = R"(,"object":)";

template <class Numbers>
std::string numbers_text(const Numbers& numbers) {
  std::string text;
  for (const auto number : numbers) text += (text.empty() ? "" : ",") + std::to_string(number);
  return "[" + text + "]";
}

std::vector<std::uint64_t> numbers_of(reader::Value list) {
  std::vector<std::uint64_t> numbers;
  for (reader::Value v = list.first(); v; v = v.next())
    numbers.push_back(static_cast<std::uint64_t>(v.integer().value_or(0)));
  return numbers;
}

bool read_head(reader::Value head, std::string_view object_text, ObjectRow& out) {
  auto object = std::make_shared<live::Object>();
  object->api_version = head["apiVersion"].text();
  const auto [group, version] = ingest::split_api_version(object->api_version);
  object->kind = live::add_api_kind(group, head["kind"].text(), version);
  object->namespace_name = head["namespace"].text();
  object->name = head["name"].text();
  object->uid = head["uid"].text();
  object->created = head["created"].integer().value_or(0);
  object->generation = head["generation"].integer().value_or(0);
  object->version = static_cast<std::uint64_t>(head["version"].integer().value_or(0));
  out.change = {object, bool(head["deleted"]), bool(head["fact"]), bool(head["edit"])};
  for (reader::Value v = head["anew"].first(); v; v = v.next())
    out.change.anew.emplace_back(v.text());
  out.entry.object = object;
  out.entry.ties = numbers_of(head["ties"]);
  out.entry.ready = bool(head["ready"]);
  if (head["pod"]) {
    const Result<core::PodRecord> pod = core::read_value<core::PodRecord>(head["pod"].text());
    if (!pod) return false;
    out.entry.pod = std::make_shared<core::PodRecord>(*pod);
  }
  const std::vector<std::uint64_t> sizes = numbers_of(head["sizes"]);
  return object->kind != nullptr &&
         (out.change.deleted ||
          (sizes.size() == 3 && object->set_body(object_text, {sizes[0], sizes[1], sizes[2]})));
}

}  // namespace

std::string object_row_text(const ObjectRow& row) {
  const live::Object& object = *row.change.object;
  std::string text;
  const auto add = [&](const char* key, const std::string& value) {
    text.append(text.empty() ? "{\"" : ",\"").append(key).append("\":").append(value);
  };
  std::vector<std::string> anew;
  for (const std::string& key : row.change.anew) anew.push_back(live::json_string(key));
  if (!anew.empty()) add("anew", "[" + joined(anew, ",") + "]");
  add("apiVersion", live::json_string(object.api_version));
  add("created", std::to_string(object.created));
  if (row.change.deleted) add("deleted", "true");
  if (row.change.edit) add("edit", "true");
  if (row.change.fact) add("fact", "true");
  add("generation", std::to_string(object.generation));
  add("kind", live::json_string(object.kind->kind));
  add("name", live::json_string(object.name));
  add("namespace", live::json_string(object.namespace_name));
  if (row.entry.pod) add("pod", live::json_string(core::text_of_value(*row.entry.pod)));
  if (row.entry.ready) add("ready", "true");
  add("sizes", numbers_text(object.sizes()));
  if (!row.entry.ties.empty()) add("ties", numbers_text(row.entry.ties));
  add("uid", live::json_string(object.uid));
  add("version", std::to_string(object.version));
  add("object", row.change.deleted ? "null" : object.text());
  return text + "}";
}

Result<ObjectRow> read_object_row(std::string_view text) {
  const std::size_t end = text.find(kObjectKey);
  ObjectRow out;
  bool good = false;
  if (end != std::string_view::npos) {
    (void)live::for_each_value(std::string(text.substr(0, end)) + "}",
                               [&](const reader::Object& head) {
                                 good = read_head(head.root, text.substr(0, text.size() - 1), out);
                               });
  }
  if (!good) return fail(ErrorCode::kInternal, "it holds no object");
  return out;
}

bool holds_object(const Row& row) {
  return row.kind.starts_with("object-") || row.kind == "pod-event";
}

bool holds_gang(const Row& row) { return row.kind == "decision" || row.kind == "eviction"; }

Result<core::ServedGang> read_gang_row(std::string_view body) {
  Result<core::ServedGang> gang = core::read_value<core::ServedGang>(body);
  if (!gang || !gang->workload) return fail(ErrorCode::kInternal, "it holds no gang");
  return gang;
}

std::string only_value(const Row& row) {
  std::string text;
  (void)live::for_each_value(row.body,
                             [&](const reader::Object& each) { text = each.root.first().text(); });
  return text;
}

}  // namespace tessera::actors
