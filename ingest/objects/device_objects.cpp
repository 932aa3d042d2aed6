// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/device_objects.h"

#include "ingest/devices/cel_grammar.h"
#include "ingest/devices/device_index.h"
#include "ingest/fields/field_text.h"
#include "ingest/objects/node_filter_reader.h"
#include "topology/text/stable_hash.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

using reader::Value;

/// An object with a uid was stored by a server, perhaps by a release without this check, so it
/// stays in use.
void check_syntax(ReadContext& context, const ObjectHeader& header, Value expression,
                  const std::string& path) {
  const std::string fault = expression.text().empty() ? "" : cel::syntax_error(expression.text());
  if (fault.empty()) return;
  (header.uid.empty() ? context.errors : context.name_faults)
      .push_back({ErrorCode::kInvalidInput, "is not CEL: " + fault,
                  context.where(header, expression, path)});
}

std::int64_t thousandths_of(Value quantity) {
  const auto amount = topology::Quantity::parse(quantity.text());
  return amount ? std::max<std::int64_t>(0, amount->milli_value().value_or(INT64_MAX)) : 0;
}

/// A name is the same with and without the domain of its driver.
Counters capacities_in(Value quantities) {
  Counters all;
  for (Value each = quantities.first(); each; each = each.next())
    all.emplace_back(each.key().substr(each.key().find('/') + 1), thousandths_of(each));
  return all;
}

/// A request for capacity selects the devices that have that much.
std::string selector_for_capacity(Value request) {
  const auto literal = [](std::string_view text) { return "r'" + std::string(text) + "'"; };
  const std::size_t slash = request.key().find('/');
  const std::string domain = slash == std::string_view::npos
                                 ? "device.driver"
                                 : literal(request.key().substr(0, slash)),
                    all = "device.capacity[" + domain + "]",
                    name = literal(request.key().substr(slash + 1));
  return name + " in " + all + " && !" + all + "[" + name + "].isLessThan(quantity(" +
         literal(request.text()) + "))";
}

DeviceSelector read_device_selectors(ReadContext& context, const ObjectHeader& header, Value parent,
                                     const std::string& path) {
  const Value list = context.sequence(header, parent, "selectors", path);
  if (!context.few_enough(header, list, "selectors", path)) return {};
  std::vector<std::string> expressions;
  for (Value each = list.first(); each; each = each.next()) {
    const std::string own = item(path + ".selectors", expressions.size()) + ".cel";
    if (!each["cel"]["expression"])
      context.warning(header, each, own + ".expression", "is missing, so any device may match");
    check_syntax(context, header, each["cel"]["expression"], own + ".expression");
    expressions.push_back(context.text(header, each["cel"], "expression", own).value_or(""));
  }
  for (Value each = parent["capacity"]["requests"].first(); each; each = each.next())
    expressions.push_back(selector_for_capacity(each));
  return DeviceSelector(expressions);
}

void read_device_request(ReadContext& context, const ObjectHeader& header, Value request,
                         std::string path, ClaimObject& claim) {
  if (request["firstAvailable"].size() > 0) {
    claim.not_honoured.emplace_back("firstAvailable");
    return;
  }
  const std::string name(request["name"].text());
  if (request["exactly"]) {  // v1beta1 has these fields in the request itself
    for (const std::string key : {"adminAccess", "allocationMode", "capacity", "count",
                                  "deviceClassName", "selectors", "tolerations"}) {
      if (request[key])
        context.warning(header, request[key], std::string(path).append(".").append(key),
                        "has no effect here: write it below exactly");
    }
    request = context.map(header, request, "exactly", path);
    path += ".exactly";
  }
  const std::size_t errors = context.error_count();
  const std::string device_class =
      context.text(header, request, "deviceClassName", path).value_or("");
  const std::string mode =
      context.text(header, request, "allocationMode", path).value_or("ExactCount");
  const std::int64_t count =
      context.integer(header, request, "count", path, 1, INT32_MAX).value_or(1);
  if (context.error_count() != errors) return;
  if (device_class.empty()) {
    context.error(header, request, path + ".deviceClassName", "is missing");
  } else if (mode != "ExactCount" && mode != "All") {
    context.error(header, request["allocationMode"], path + ".allocationMode",
                  in_quotes(mode) + " is unknown (right: ExactCount, All)");
  } else if (device_class == kChannelClass) {
    claim.compute_domain = header.name;

  } else if (device_class != kDaemonClass && request["adminAccess"].text() != "true") {
    claim.requests.push_back({name, device_class, count, mode == "All",
                              read_device_selectors(context, header, request, path),
                              capacities_in(request["capacity"]["requests"])});
    if (request["tolerations"].size() > 0) claim.not_honoured.emplace_back("device tolerations");
    if (request["derivedAttributes"].size() > 0)
      claim.not_honoured.emplace_back("derived attributes");
  }
}

/// Constraints on the same requests hold together. Each such group becomes a request of its own.
void read_constraints(Value list, ClaimObject& claim) {
  std::map<std::set<std::string_view>, DeviceConstraint> groups;
  for (Value each = list.first(); each; each = each.next()) {
    std::set<std::string_view> names;
    for (Value name = each["requests"].first(); name; name = name.next()) names.insert(name.text());
    if (names.size() == claim.requests.size()) names.clear();
    if (each["matchAttribute"]) groups[names].matching.emplace_back(each["matchAttribute"].text());
    if (each["distinctAttribute"])
      groups[names].distinct.emplace_back(each["distinctAttribute"].text());
  }
  for (auto& [names, constraint] : groups) {
    std::string text = joined(constraint.matching) + ";" + joined(constraint.distinct);
    for (const ClaimObject::Request& each : claim.requests) {
      if (each.constraint || (!names.empty() && !names.contains(each.name))) continue;
      constraint.parts.push_back({each.set(), each.takes_all ? 0 : each.count});
      text += ";" + each.device_class + " " + std::to_string(each.selector.hash()) + " " +
              std::to_string(constraint.parts.back().count);
    }
    if (constraint.parts.empty()) continue;
    constraint.hash = stable_hash(text) | 1U;
    claim.requests.push_back({.device_class = constraint.parts[0].set.first,
                              .count = 1,
                              .constraint = std::make_shared<DeviceConstraint>(constraint)});
  }
}

bool repels_claims(Value taint) {
  return taint["effect"].text() == "NoSchedule" || taint["effect"].text() == "NoExecute";
}

void add_attribute(Value written, DeviceFields& fields) {
  using enum DeviceFields::Type;
  constexpr auto kSection = DeviceFields::Section::kAttributes;
  for (const auto& [key, type] :
       {std::pair("string", kString), {"int", kInt}, {"bool", kBool}, {"version", kVersion}}) {
    if (written[key]) return fields.add(kSection, written.key(), {type, written[key].text()});
  }
  std::string items(written.text());
  for (Value each = written.first().first(); each; each = each.next())
    items.append(each.text()) += ',';
  fields.add(kSection, written.key(), {kOther, items});
}

/// `name_key` is the field of each set that has its name.
Counters counters_of(Value sets, std::string_view name_key) {
  Counters all;
  for (Value set = sets.first(); set; set = set.next()) {
    for (Value each = set["counters"].first(); each; each = each.next()) {
      all.emplace_back(std::string(set[name_key].text()).append("/").append(each.key()),
                       thousandths_of(each["value"]));
    }
  }
  return all;
}

/// Names only the first such attribute, since a slice that is typed by hand has many.
void warn_of_untyped_attributes(ReadContext& context, const ObjectHeader& header, Value devices) {
  std::size_t number = 0;
  for (Value device = devices.first(); device; device = device.next(), ++number) {
    const Value attributes = (device["basic"] ? device["basic"] : device)["attributes"];
    for (Value each = attributes.first(); each; each = each.next()) {
      if (each.is(reader::Type::kMap)) continue;
      return context.warning(header, each,
                             member(item("spec.devices", number) + ".attributes", each.key()),
                             "needs a type, as in {string: " + in_quotes(each.text()) +
                                 "}: until then, any selector may match it");
    }
  }
}

void warn_of_node_resources(ReadContext& context, const ObjectHeader& header, Value devices) {
  std::size_t number = 0;
  for (Value device = devices.first(); device; device = device.next(), ++number) {
    const Value fields = device["basic"] ? device["basic"] : device;
    for (Value each = fields["consumesCounters"].first(); each; each = each.next()) {
      if (each["compatibilityGroups"].size() > 0)
        return context.warning(header, each, item("spec.devices", number) + ".consumesCounters",
                               "compatibilityGroups is not honored: only the counters decide "
                               "which devices can be used together");
    }
    const Value resources = fields["nodeAllocatableResources"];
    if (resources.size() == 0) continue;
    return context.warning(
        header, resources, item("spec.devices", number) + ".nodeAllocatableResources",
        "is not honored: a claim of this device uses none of the node's CPU or memory");
  }
}

Device device_of(std::string_view driver, Value written) {
  using enum DeviceFields::Section;
  Device device{std::string(written["name"].text())};
  if (written["basic"]) written = written["basic"];  // v1beta1
  for (Value taint = written["taints"].first(); taint; taint = taint.next())
    device.is_tainted = device.is_tainted || repels_claims(taint);
  for (Value each = written["attributes"].first(); each; each = each.next())
    add_attribute(each, device.fields);
  for (Value each = written["capacity"].first(); each; each = each.next())
    device.fields.add(
        kCapacity, each.key(),
        {DeviceFields::Type::kQuantity, (each["value"] ? each["value"] : each).text()});
  const Value type = written["attributes"]["type"]["string"];
  if (type && driver == kChannelDriver) device.is_ordinary = type.text() == "channel";
  if (type && driver == kGpuDriver) device.is_ordinary = type.text() == "gpu";
  device.is_shared = written["allowMultipleAllocations"].text() == "true";
  for (Value each = written["capacity"].first(); each && device.is_shared; each = each.next()) {
    const std::string_view name = each.key().substr(each.key().find('/') + 1);
    const Value usual = each["requestPolicy"]["default"];
    device.capacities.emplace_back(name, thousandths_of(each["value"]));
    device.usual_shares.emplace_back(name, thousandths_of(usual ? usual : each["value"]));
  }
  device.consumes = counters_of(written["consumesCounters"], "counterSet");
  return device;
}

void read_claim_status(ReadContext& context, const ObjectHeader& header, Value root,
                       ClaimObject& claim) {
  const Value annotations = root["metadata"]["annotations"],
              devices = root["status"]["allocation"]["devices"];
  if (annotations["resource.kubernetes.io/pod-claim-name"])
    claim.source = ClaimObject::Source::kTemplate;
  if (annotations["resource.kubernetes.io/extended-resource-claim"])
    claim.source = ClaimObject::Source::kContainers;
  const std::string path = "status.allocation.devices";
  const Value results = context.sequence(header, devices, "results", path);
  if (!context.few_enough(header, results, "results", path)) return;
  std::size_t number = 0;
  for (Value each = results.first(); each; each = each.next(), ++number) {
    const auto field = [&](const char* key) {
      return context.text(header, each, key, item(path + ".results", number)).value_or("");
    };
    if (each["bindingConditions"].size() > 0) claim.has_binding_conditions = true;
    if (each["adminAccess"].text() != "true")
      claim.devices.push_back({field("request"), field("driver"), field("pool"), field("device"),
                               capacities_in(each["consumedCapacity"])});
  }
  for (Value each = root["status"]["reservedFor"].first(); each && claim.first_pod.empty();
       each = each.next()) {
    if (each["resource"].text() == "pods") claim.first_pod = each["name"].text();
  }
  claim.is_of_group = claim.first_pod.empty() && root["status"]["reservedFor"].size() > 0;
  if (claim.source == ClaimObject::Source::kUser) {
    claim.reach = read_node_selector(context, header, root["status"]["allocation"]["nodeSelector"],
                                     "status.allocation.nodeSelector");
  }
}

template <class Record>
std::optional<Record> only_record(std::vector<Record>& records) {
  return records.empty() ? std::nullopt : std::optional(std::move(records[0]));
}

}  // namespace

void read_compute_domain(ReadContext& context, const ObjectHeader& header, Value root) {
  const std::size_t errors = context.error_count();
  const Value channel =
      context.map(header, context.map(header, root, "spec", ""), "channel", "spec");
  const std::string path = "spec.channel.resourceClaimTemplate";
  const auto name = context.text(
      header, context.map(header, channel, "resourceClaimTemplate", "spec.channel"), "name", path);
  if (context.error_count() != errors) return;
  if (!name || name->empty())
    return context.error(header, channel ? channel : root, path + ".name", "is missing");
  context.claims.push_back(
      {ClaimObject::Kind::kComputeDomain, header.namespace_name, *name, header.name});
  context.claims.back().nodes = root["spec"]["numNodes"].integer().value_or(0);
}

void read_resource_claim(ReadContext& context, const ObjectHeader& header, Value root) {
  const std::size_t errors = context.error_count();
  const bool is_template = header.kind != "ResourceClaim";
  ClaimObject claim{is_template ? ClaimObject::Kind::kTemplate : ClaimObject::Kind::kClaim,
                    header.namespace_name, header.name};
  Value spec = context.map(header, root, "spec", "");
  if (is_template) spec = context.map(header, spec, "spec", "spec");
  std::string path = is_template ? "spec.spec" : "spec";
  const Value devices = context.map(header, spec, "devices", path);
  path += ".devices";
  const Value requests = context.sequence(header, devices, "requests", path);
  if (!context.few_enough(header, requests, "requests", path)) return;
  std::size_t number = 0;
  for (Value each = requests.first(); each; each = each.next())
    read_device_request(context, header, each, item(path + ".requests", number++), claim);
  if (!is_template) read_claim_status(context, header, root, claim);
  if (!context.few_enough(header, devices["constraints"], "constraints", path)) return;
  read_constraints(devices["constraints"], claim);
  if (context.error_count() == errors) context.claims.push_back(std::move(claim));
}

void read_resource_slice(ReadContext& context, const ObjectHeader& header, Value root) {
  const std::size_t errors = context.error_count();
  const Value spec = context.map(header, root, "spec", "");
  const Value pool = context.map(header, spec, "pool", "spec");
  SliceObject slice{
      context.text(header, spec, "nodeName", "spec").value_or(""),
      context.text(header, spec, "driver", "spec").value_or(""),
      context.text(header, pool, "name", "spec.pool").value_or(""),
      context.integer(header, pool, "generation", "spec.pool", 0, INT64_MAX).value_or(0)};
  for (Value each = context.sequence(header, spec, "devices", "spec").first(); each;
       each = each.next()) {
    slice.devices.push_back(device_of(slice.driver, each));
  }
  slice.slices_of_pool = pool["resourceSliceCount"].integer().value_or(0);
  slice.counters = counters_of(spec["sharedCounters"], "name");
  warn_of_untyped_attributes(context, header, spec["devices"]);
  warn_of_node_resources(context, header, spec["devices"]);
  if (context.error_count() != errors) return;
  if (slice.driver.empty())
    return context.error(header, spec ? spec : root, "spec.driver", "is missing");
  if (slice.node.empty())
    context.warning(header, spec, "spec.nodeName",
                    "is missing: only devices of one node are counted");
  context.slices.push_back(std::move(slice));
}

void read_device_taint_rule(ReadContext& context, const ObjectHeader& header, Value root) {
  const std::size_t errors = context.error_count();
  const std::string path = "spec.deviceSelector";
  const Value spec = context.map(header, root, "spec", "");
  const Value taint = context.map(header, spec, "taint", "spec"),
              selector = context.map(header, spec, "deviceSelector", "spec");
  const auto field = [&](const char* key) {
    return context.text(header, selector, key, path).value_or("");
  };
  TaintRuleObject rule{field("driver"), field("pool"), field("device"),
                       read_device_selectors(context, header, selector, path)};
  std::string of_class = field("deviceClassName");
  const bool has_effect = context.text(header, taint, "effect", "spec.taint").has_value();
  if (context.error_count() != errors) return;
  if (!has_effect)
    return context.error(header, taint ? taint : root, "spec.taint.effect", "is missing");
  if (!repels_claims(taint) && taint["effect"].text() != "None")
    context.warning(header, taint["effect"], "spec.taint.effect",
                    "is unknown, so the rule does not count (right: NoSchedule, NoExecute, None)");
  if (!selector || !repels_claims(taint)) return;  // Without a selector, no device matches.
  if (of_class == kChannelClass) of_class = kChannelDriver;
  if (rule.driver.empty()) rule.driver = of_class;
  if (of_class.empty() || of_class == rule.driver) context.taint_rules.push_back(std::move(rule));
}

void read_device_class(ReadContext& context, const ObjectHeader& header, Value root) {
  const std::size_t errors = context.error_count();
  const Value spec = context.map(header, root, "spec", "");
  DeviceClassObject read{header.name,
                         context.text(header, spec, "extendedResourceName", "spec").value_or(""),
                         read_device_selectors(context, header, spec, "spec")};
  if (context.error_count() == errors) context.device_classes.push_back(std::move(read));
}

void update_index(std::string_view kind, const std::string& namespace_name, const std::string& name,
                  ReadContext read, DeviceIndex& index) {
  if (kind == "ResourceSlice") index.set_slice(name, only_record(read.slices));
  if (kind == "DeviceClass") index.set_class(name, only_record(read.device_classes));
  if (kind == "DeviceTaintRule") index.set_rule(name, only_record(read.taint_rules));
  if (kind == "ResourceClaim") index.set_claim({namespace_name, name}, only_record(read.claims));
  if (kind == "ResourceClaimTemplate")
    index.set_template({namespace_name, name}, only_record(read.claims));
}

}  // namespace tessera::ingest
