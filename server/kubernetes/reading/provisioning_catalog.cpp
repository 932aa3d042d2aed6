// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/provisioning_catalog.h"

#include <algorithm>

#include "ingest/fields/conditions.h"
#include "ingest/fields/timestamp.h"
#include "model/inventory.h"
#include "server/objects/canonical_text.h"

namespace tessera::kubernetes {
namespace {

using reader::Value;

std::map<std::string, std::string> text_map(Value map) {
  std::map<std::string, std::string> all;
  for (Value each = map.first(); each; each = each.next()) all.emplace(each.key(), each.text());
  return all;
}

void read_spec_of(const live::Manifest& manifest, reader::Document& out) {
  const std::string& members = manifest.body.spec;
  live::read_shallow("{" + members.substr(members.empty() ? 0 : 1) + "}", out);
}

ProvisioningConfig config_in(Value spec) {
  ProvisioningConfig config;
  config.class_name = spec["provisioningClassName"].text();
  config.parameters = text_map(spec["parameters"]);
  for (Value each = spec["managedResources"].first(); each; each = each.next())
    config.managed_resources.emplace_back(each.text());
  for (Value each = spec["podSetUpdates"]["nodeSelector"].first(); each; each = each.next())
    config.label_details.emplace(each["key"].text(),
                                 each["valueFromProvisioningClassDetail"].text());
  const auto take = [&](const char* key, std::int64_t& number) {
    number = std::clamp<std::int64_t>(spec["retryStrategy"][key].integer().value_or(number), 0,
                                      INT32_MAX);
  };
  take("backoffLimitCount", config.retries);
  take("backoffBaseSeconds", config.first_backoff_seconds);
  take("backoffMaxSeconds", config.longest_backoff_seconds);
  return config;
}

SeenRequest request_in(Value object) {
  const Value metadata = object["metadata"], status = object["status"];
  SeenRequest request;
  request.uid = metadata["uid"].text();
  request.created = ingest::parse_timestamp(metadata["creationTimestamp"].text()).value_or(0);
  request.is_terminating = !metadata["deletionTimestamp"].text().empty();
  for (Value each = object["spec"]["podSets"].first(); each; each = each.next())
    request.templates.emplace_back(each["podTemplateRef"]["name"].text());
  const Value provisioned = ingest::find_condition(status, "Provisioned");
  request.is_accepted = provisioned || ingest::condition_is_true(status, "Accepted");
  request.message =
      (provisioned ? provisioned : ingest::find_condition(status, "Accepted"))["message"].text();
  if (ingest::condition_is_true(status, "Provisioned")) {
    request.provisioned_at =
        ingest::parse_timestamp(provisioned["lastTransitionTime"].text()).value_or(request.created);
  }
  for (const std::string type : {"CapacityRevoked", "BookingExpired", "Failed"}) {
    if (!ingest::condition_is_true(status, type)) continue;
    const std::string_view message = ingest::find_condition(status, type)["message"].text();
    request.failure = type + (message.empty() ? "" : ": ");
    request.failure += message;
  }
  request.parameters = text_map(object["spec"]["parameters"]);
  request.details = text_map(status["provisioningClassDetails"]);
  return request;
}

}  // namespace

std::vector<Resource> ProvisioningCatalog::follow_discovery(const std::vector<Resource>& served,
                                                            bool kueue_runs) {
  if (std::exchange(is_on_, !kueue_runs) != !kueue_runs) feed_checks();
  if (!is_on_) return {};
  std::vector<Resource> kinds{provisioning_request_resource()};
  for (const Resource& each : served) {
    if (each.is("kueue.x-k8s.io", "AdmissionCheck"))
      kinds.push_back({each.group, each.version, std::string(kProvisioningConfigKind),
                       "provisioningrequestconfigs"});
  }
  return kinds;
}

bool ProvisioningCatalog::set_unavailable(const std::map<std::string, std::string>& kinds) {
  const auto found = kinds.find(provisioning_request_resource().name());
  const std::string failure = found == kinds.end() ? "" : found->second;
  if (std::exchange(requests_failure_, failure) == failure) return false;
  feed_checks();
  return true;
}

void ProvisioningCatalog::put_check(const std::string& key, live::Manifest copy) {
  reader::Document document;
  read_spec_of(copy, document);
  const Value spec = document.root()["spec"], parameters = spec["parameters"];
  Check& check = checks_[copy.name];
  check = {key, std::move(copy), spec["controllerName"].text() == core::kProvisioningController,
           ""};
  if (parameters["kind"].text() == kProvisioningConfigKind)
    check.config = parameters["name"].text();
  feed(check);
}

void ProvisioningCatalog::feed(const Check& check) {
  live::Manifest copy = check.copy;
  if (serves(copy.name)) {
    copy.body.status = R"(,"status":{"conditions":[{"status":")";
    copy.body.status.append(fault_of(copy.name).empty() ? "True" : "False") +=
        R"(","type":"Active"}]})";
  }
  feed_.put(check.key, std::move(copy), Feed::Urgency::kSoon);
}

void ProvisioningCatalog::feed_checks() {
  for (const auto& [name, check] : checks_) feed(check);
}

void ProvisioningCatalog::put_default_config(const live::Manifest& manifest) {
  reader::Document document;
  read_spec_of(manifest, document);
  default_configs_[manifest.name] = config_in(document.root()["spec"]);
  feed_checks();
}

void ProvisioningCatalog::put_config(const std::string& name, Value object) {
  configs_.erase(name);
  if (object) configs_.emplace(name, config_in(object["spec"]));
  feed_checks();
}

void ProvisioningCatalog::put_node(const std::string& name, Value object, std::int64_t wall_time) {
  if (!ingest::condition_is_true(object["status"], "Ready")) return void(ready_since_.erase(name));
  const auto time = [](Value text) { return ingest::parse_timestamp(text.text()).value_or(1); };
  const std::int64_t since =
      std::max(time(object["metadata"]["creationTimestamp"]),
               time(ingest::find_condition(object["status"], "Ready")["lastTransitionTime"]));
  // A node whose clock is ahead must not make a gang wait longer.
  ready_since_.try_emplace(name, std::min(since, wall_time));
}

std::optional<Name> ProvisioningCatalog::put_request(const Name& name, Value object,
                                                     std::uint64_t tick) {
  std::optional<Name> gang;
  if (const auto old = owners_.extract(name.key())) {
    gang = old.mapped();
    SeenRequests& all = requests_.at(gang->key());
    all.erase(name.name);
    if (all.empty()) requests_.erase(gang->key());
  }
  const Value owner = object["metadata"]["ownerReferences"].first();
  if (owner["kind"].text() != gang_resource().kind ||
      owner["apiVersion"].text() != gang_resource().api_version())
    return gang;
  gang = owners_[name.key()] = {name.namespace_name, std::string(owner["name"].text())};
  (requests_[gang->key()][name.name] = request_in(object)).seen = tick;
  return gang;
}

bool ProvisioningCatalog::serves(const std::string& check) const {
  const auto found = checks_.find(check);
  return is_on_ && found != checks_.end() && found->second.orders_nodes;
}

std::string ProvisioningCatalog::fault_of(const std::string& check) const {
  if (!serves(check)) return {};
  const std::string& name = checks_.at(check).config;
  const ProvisioningConfig* config = config_of(check);
  if (name.empty()) return "AdmissionCheck " + check + " names no ProvisioningRequestConfig";
  if (config == nullptr) return "ProvisioningRequestConfig " + name + " was not found";
  if (config->class_name.empty())
    return "ProvisioningRequestConfig " + name + " has no provisioningClassName";
  return requests_failure_.empty() ? ""
                                   : "ProvisioningRequests cannot be listed: " + requests_failure_;
}

const ProvisioningConfig* ProvisioningCatalog::config_of(const std::string& check) const {
  if (!serves(check)) return nullptr;
  for (const auto* all : {&configs_, &default_configs_}) {
    if (const auto found = all->find(checks_.at(check).config); found != all->end())
      return &found->second;
  }
  return nullptr;
}

const SeenRequests& ProvisioningCatalog::requests_of(const Name& gang) const {
  static const SeenRequests kNone;
  const auto found = requests_.find(gang.key());
  return found == requests_.end() ? kNone : found->second;
}

std::int64_t ProvisioningCatalog::ready_since(const std::string& node) const {
  const auto found = ready_since_.find(node);
  return found == ready_since_.end() ? 0 : found->second;
}

}  // namespace tessera::kubernetes
