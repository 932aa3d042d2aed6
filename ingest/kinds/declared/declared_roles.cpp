// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/declared/declared_roles.h"

#include "ingest/drafts/roles.h"
#include "ingest/fields/field_errors.h"
#include "ingest/kinds/declared/kueue_terms.h"
#include "ingest/objects/job_parts.h"

namespace tessera::ingest {
namespace {

/// Absent if no path gives a value.
Cursor declared_object(Scope& scope, const PathList& list, const std::string& what) {
  const Scope::Found found = scope.first(list);
  if (found.path == nullptr) return scope.in.at({}, scope.item_field());
  if (!found.datum.value.is(reader::Type::kMap))
    scope.refuse(list, found, "TypeMismatch",
                 "Required value: no " + what + " in " + path_texts(list));
  scope.note(list, found, "a " + what);
  return scope.in.at(found.datum.value, scope.field(found.path));
}

void add_declared_request(Scope& scope, const RequestRule& rule, topology::Amounts& out) {
  const Scope::Found amount = scope.first(rule.amount);
  if (amount.path == nullptr) return;
  const auto quantity = topology::Quantity::parse(amount.datum.text);
  if (!quantity || quantity->sign() < 0)
    scope.refuse(rule.amount, amount, "TypeMismatch",
                 "Invalid value: " + amount.datum.shown() + ": must be a quantity of at least 0");
  const Scope::Found named = scope.first(rule.resource);
  const std::string name = named.path == nullptr ? "" : scope.text(rule.resource, named);
  if (name.empty() || name == topology::pods_resource().view())
    scope.refuse(rule.resource, amount, "ValueMissing",
                 "Required value: no resource of a container in " + path_texts(rule.resource));
  scope.note(rule.amount, amount, amount.datum.text);
  if (const auto resource = scope.in.context.asked_name(*scope.in.header, amount.datum.value,
                                                        scope.field(amount.path), name))
    out.set(*resource, topology::engine_amount(*resource, *quantity));
}

}  // namespace

PodRole& add_declared_role(Scope& scope, const GroupRule& leaf, GangShape& shape,
                           const std::string& name, std::int64_t count, bool may_name_queue) {
  Reading& in = scope.in;
  const Cursor at = declared_object(scope, leaf.pod_template, "pod template");
  if (!at && leaf.requests.empty())
    scope.refuse(leaf.pod_template, {}, "ValueMissing",
                 "Required value: no pod template in " + path_texts(leaf.pod_template));
  // Beside requests, a pod spec needs no containers.
  const bool is_spec = at["containers"] || (!leaf.requests.empty() && !at["spec"]);
  TemplateParts parts = is_spec ? TemplateParts{at["metadata"], at} : template_parts(in, at);
  if (const Cursor metadata = declared_object(scope, leaf.pod_metadata, "map of metadata"))
    parts.metadata = metadata;
  if (may_name_queue)
    in.header = &with_queue_label(in, parts.metadata.value["labels"][kQueueLabel].text());
  PodRole& role = add_role(in, shape, name, count, parts);
  ContainerResources main;
  for (const RequestRule& rule : leaf.requests)
    scope.for_each(rule.each,
                   [&](std::size_t) { add_declared_request(scope, rule, main.requests); });
  if (!main.requests.empty())
    change_resources(in, role, [&](PodResources& all) { all.containers.push_back(main); });
  return role;
}

}  // namespace tessera::ingest
