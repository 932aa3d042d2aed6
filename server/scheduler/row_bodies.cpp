// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/row_bodies.h"

#include <cstdlib>
#include <memory>

#include "model/codec/record_text.h"
#include "model/stored_object.h"

namespace tessera::server {
namespace {

constexpr std::string_view kHeadKey = R"({"head":)", kObjectKey = R"(,"object":)";

std::uint64_t number_of(std::string_view text) {
  return std::strtoull(std::string(text).c_str(), nullptr, 10);
}

}  // namespace

std::string object_row_text(const live::Change& change, const live::ObjectStore::Saved* entry,
                            std::string* packed) {
  const live::Object& object = *change.object;
  const std::array<std::size_t, 3> sizes = object.sizes();
  core::StoredObject head{object.api_version, object.kind->kind, object.namespace_name,
                          object.name,        object.uid,        object.created,
                          object.generation,  object.version,    {sizes.begin(), sizes.end()},
                          change.deleted,     change.fact,       change.edit,
                          change.anew,        change.resizes};
  if (entry != nullptr) {
    head.ties = entry->ties;
    head.node = entry->node;
    head.pod = entry->pod;
    head.ready = entry->ready;
  }
  if (packed != nullptr) *packed = object.compressed_body();
  const bool is_packed = packed != nullptr && !packed->empty();
  const std::string head_text = core::text_of_value(head),
                    object_text = change.deleted ? "null"
                                  : is_packed    ? std::to_string(object.body_hash())
                                                 : object.text();
  std::string text;
  text.reserve(kHeadKey.size() + head_text.size() + kObjectKey.size() + object_text.size() + 1);
  text.append(kHeadKey).append(head_text).append(kObjectKey).append(object_text) += '}';
  return text;
}

Result<ObjectRow> read_object_row(const Row& row) {
  std::string_view text = row.body;
  const auto fault = [] { return fail(ErrorCode::kInternal, "it holds no object"); };
  core::StoredObject head;
  if (!text.starts_with(kHeadKey)) return fault();
  text.remove_prefix(kHeadKey.size());
  if (!core::read_value(text, head) || !text.starts_with(kObjectKey) || head.sizes.size() != 3)
    return fault();
  const auto object = std::make_shared<live::Object>();
  object->api_version = std::move(head.api_version);
  const auto [group, version] = ingest::split_api_version(object->api_version);
  object->kind = live::add_api_kind(group, head.kind, version);
  object->namespace_name = std::move(head.namespace_name);
  object->name = std::move(head.name);
  object->uid = std::move(head.uid);
  object->created = head.created;
  object->generation = head.generation;
  object->version = head.version;
  const std::array<std::size_t, 3> sizes = {head.sizes[0], head.sizes[1], head.sizes[2]};
  const bool has_body =
      !row.packed.empty()
          ? object->set_compressed_body(row.packed, sizes,
                                        number_of(text.substr(kObjectKey.size())))
          : head.deleted || object->set_body(text.substr(0, text.size() - 1), sizes);
  if (object->kind == nullptr || !has_body) return fault();
  ObjectRow out{{object, head.deleted, head.fact, head.edit, std::move(head.anew), head.resizes}};
  out.entry.object = object;
  out.entry.ties = std::move(head.ties);
  out.entry.node = std::move(head.node);
  out.entry.pod = std::move(head.pod);
  out.entry.ready = head.ready;
  return out;
}

bool holds_object(const Row& row) {
  return row.kind.starts_with("object-") || row.kind == "pod-event";
}

bool holds_gang(const Row& row) { return row.kind == "decision" || row.kind == "eviction"; }

Result<core::WorkloadState> read_gang_row(std::string_view body) {
  Result<core::WorkloadState> gang;
  if (!core::read_value(body, *gang) || !body.empty() || !gang->workload)
    return fail(ErrorCode::kInternal, "it holds no gang");
  return gang;
}

std::string order_row_text(const core::Order& order) {
  if (const auto* back = std::get_if<core::TakeBack>(&order))
    return core::text_of_value(core::GangOrder{.workload = back->workload,
                                               .uid = back->uid,
                                               .admissions = back->admissions,
                                               .requeue_at = back->requeue_at,
                                               .admission = back->admission,
                                               .in_repair = back->has_unhealthy_nodes});
  if (const auto* use = std::get_if<core::InheritedUse>(&order)) return core::text_of_value(*use);
  if (const auto* list = std::get_if<core::HandoverList>(&order)) return core::text_of_value(*list);
  const auto* budgets = std::get_if<core::BudgetChanges>(&order);
  return budgets != nullptr ? core::text_of_value(*budgets)
                            : core::text_of_value(std::get<core::GangOrder>(order));
}

Result<core::Order> read_order_row(std::string_view body, const live::WorkloadStore& gangs) {
  const auto is_text_of = [body](auto& order) {
    std::string_view rest = body;
    return core::read_value(rest, order) && rest.empty();
  };
  if (core::GangOrder order; is_text_of(order)) {
    const live::GangPtr gang = gangs.find(order.workload);
    if (!gang || !gang->stored) return order;
    return core::TakeBack{order.workload,  order.uid,       order.admissions,
                          order.admission, order.in_repair, order.requeue_at};
  }
  if (core::InheritedUse order; is_text_of(order) && order.use) return order;
  if (core::BudgetChanges order; is_text_of(order)) return order;
  if (Result<core::HandoverList> order = read_handovers_row(body)) return *std::move(order);
  return fail(ErrorCode::kInternal, "it holds no order");
}

Result<core::HandoverList> read_handovers_row(std::string_view body) {
  core::HandoverList list;
  const auto has_wrong_time = [](const core::Handover& each) { return each.ended < 0; };
  if (!core::read_value(body, list) || !body.empty() ||
      std::any_of(list.handovers.begin(), list.handovers.end(), has_wrong_time))
    return fail(ErrorCode::kInternal, "it holds no handovers");
  return list;
}

Result<core::UseRecord> read_use_row(std::string_view body) {
  std::optional<core::UseRecord> record = core::read_use_record(body);
  if (!record) return fail(ErrorCode::kInternal, "it holds no ledger");
  return *std::move(record);
}

std::string only_value(const Row& row) {
  std::string text;
  (void)live::for_each_value(row.body,
                             [&](const reader::Object& each) { text = each.root.first().text(); });
  return text;
}

AdvanceRow AdvanceRow::of(const Row& row) {
  AdvanceRow out;
  (void)live::for_each_value(row.body, [&](const reader::Object& each) {
    out.derived = number_of(each.root["derived"].text());
    out.is_loading = each.root["loading"].boolean();
    for (reader::Value key = each.root["released"].first(); key; key = key.next())
      out.released.emplace_back(key.text());
  });
  return out;
}

std::string AdvanceRow::text() const {
  std::string keys;
  for (const std::string& key : released)
    keys += (keys.empty() ? "" : ",") + live::json_string(key);
  return R"({"derived":")" + std::to_string(derived) + "\"" +
         (is_loading ? R"(,"loading":true)" : "") +
         (keys.empty() ? "" : R"(,"released":[)" + keys + "]") + "}";
}

Acknowledgement Acknowledgement::of(const Row& row) {
  Acknowledgement out;
  (void)live::for_each_value(row.body, [&](const reader::Object& each) {
    out = {number_of(each.root["id"].text()), std::string(each.root["stopped"].text()),
           std::string(each.root["rejected"].text())};
  });
  return out;
}

std::string Acknowledgement::text() const {
  std::string out = R"({"id":)" + std::to_string(effect);
  if (!rejected.empty()) out += R"(,"rejected":)" + live::json_string(rejected);
  if (!stopped.empty()) out += R"(,"stopped":)" + live::json_string(stopped);
  return out + "}";
}

}  // namespace tessera::server
