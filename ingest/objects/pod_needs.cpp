// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/pod_needs.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>

#include "ingest/fields/api_names.h"
#include "ingest/fields/field_text.h"
#include "ingest/objects/node_features.h"
#include "ingest/objects/sibling_terms.h"
#include "ingest/objects/volumes.h"
#include "model/siblings.h"
#include "topology/nodes/locks.h"
#include "topology/nodes/node_record.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

using reader::Value;
using RuleKind = core::SiblingRule::Kind;

constexpr const char *kHardTerms = "requiredDuringSchedulingIgnoredDuringExecution",
                     *kSoftTerms = "preferredDuringSchedulingIgnoredDuringExecution";

/// Controllers put the name of the role into these labels.
constexpr std::string_view kLabelsOfRole[] = {
    "jobset.sigs.k8s.io/replicatedjob-name", "training.kubeflow.org/replica-type",
    "training.kubeflow.org/job-role", "ray.io/group", "volcano.sh/task-spec"};

class NeedsReader {
 public:
  NeedsReader(FieldReader& context, const ObjectHeader& header, const WrittenPod& pod)
      : context_(context), header_(header), pod_(pod) {}

  PodNeeds read() {
    read_claims();
    needs_.features = needed_features(pod_.spec);
    for (const char* list : {"containers", "initContainers"}) read_ports(list);
    if (header_.kind != "Pod")
      needs_.volume_claims = volume_claims(pod_.metadata, pod_.spec, false);
    read_affinity();
    read_anti_affinity();
    read_spread_constraints();
    if (auto fault = read_spreading_annotation(context_, header_, pod_, needs_.sibling_rules))
      needs_.spreading_fault = std::move(fault);
    return std::move(needs_);
  }

 private:
  void read_claims();
  void read_ports(const std::string& list);
  struct WrittenTerm {
    Value written;
    PodTerm term;
    topology::Symbol level;
  };

  std::optional<WrittenTerm> read_term(Value written, const std::string& path, bool must_hold);
  std::vector<WrittenTerm> required_terms(const std::string& key);
  bool read_preferred_affinity();
  void read_affinity();
  void read_anti_affinity();
  void read_spread_constraints();
  bool is_lone_pod() const;
  bool needs_kube_scheduler() const;
  bool lock_host(const WrittenTerm& each);
  void add_rule(RuleKind kind, topology::Symbol level, const PodTerm& term) {
    needs_.sibling_rules.push_back(rule_of_term(kind, level, term, header_.namespace_name));
  }
  std::optional<std::string> own_selector(Value term) const;
  std::optional<std::string> own_label(std::string_view key) const;

  FieldReader& context_;
  const ObjectHeader& header_;
  const WrittenPod& pod_;
  PodNeeds needs_;
};

void NeedsReader::read_claims() {
  if (!pod_.spec["resourceClaims"]) return;
  const Value list = context_.sequence(header_, pod_.spec, "resourceClaims", pod_.spec_path);
  if (!context_.few_enough(header_, list, "resourceClaims", pod_.spec_path)) return;
  for (Value claim = list.first(); claim; claim = claim.next()) {
    const std::string path = item(pod_.spec_path + ".resourceClaims", needs_.claims.size());
    const Value source = claim["source"] ? claim["source"] : claim;  // before Kubernetes 1.31
    const auto of_template = context_.text(header_, source, "resourceClaimTemplateName", path);
    const auto own = context_.text(header_, source, "resourceClaimName", path);
    needs_.claims.push_back({of_template.has_value(), of_template.value_or(own.value_or(""))});
  }
}

/// As for kube-scheduler, an init container counts only if it goes on beside the containers.
void NeedsReader::read_ports(const std::string& list) {
  const bool host_network = pod_.spec["hostNetwork"].text() == "true";
  std::size_t number = 0;
  for (Value container = pod_.spec[list].first(); container;
       container = container.next(), ++number) {
    if (list != "containers" && container["restartPolicy"].text() != "Always") continue;
    if (container["ports"].size() == 0 ||
        !context_.few_enough(header_, container["ports"], "ports",
                             item(pod_.spec_path + "." + list, number)))
      continue;
    std::size_t position = 0;
    for (Value port = container["ports"].first(); port; port = port.next(), ++position) {
      if (!host_network && !port["hostPort"]) continue;
      const std::string path = item(item(pod_.spec_path + "." + list, number) + ".ports", position);
      const auto number_at = [&](const char* key) {
        return context_.integer(header_, port, key, path, 0, UINT16_MAX).value_or(0);
      };
      std::int64_t bound = number_at("hostPort");
      if (bound == 0 && host_network) bound = number_at("containerPort");
      const std::string protocol = context_.text(header_, port, "protocol", path).value_or("TCP");
      if (protocol != "TCP" && protocol != "UDP" && protocol != "SCTP") {
        context_.error(header_, port["protocol"], path + ".protocol",
                       in_quotes(protocol) + " is unknown (right: TCP, UDP, SCTP)");
      } else if (bound > 0) {
        needs_.binds_ports = true;
        needs_.locks.set(topology::port_lock(protocol, static_cast<std::uint16_t>(bound)), 1);
      }
    }
  }
}

/// Returns nothing for a term that can be no rule. If it must hold, the gang is then Invalid.
std::optional<NeedsReader::WrittenTerm> NeedsReader::read_term(Value written,
                                                               const std::string& path,
                                                               bool must_hold) {
  PodTerm term = read_pod_term(header_.namespace_name, written,
                               [this](std::string_view key) { return own_label(key); });
  if (header_.kind == "Pod") term.spares_own_gang = false;
  std::string fault = selector_fault(written, term), field = ".labelSelector";
  if (!is_label_key(term.topology_key))
    std::tie(fault, field) = std::pair("Invalid value: must be the key of a label", ".topologyKey");
  if (must_hold && !fault.empty())
    needs_.spreading_fault = {ErrorCode::kConflict, fault,
                              context_.where(header_, written, path + field)};
  if (!fault.empty()) return std::nullopt;
  return context_
      .asked_name(header_, written["topologyKey"], path + ".topologyKey", term.topology_key)
      .transform([&](topology::Symbol level) {
        return WrittenTerm{written, term, level};
      });
}

std::vector<NeedsReader::WrittenTerm> NeedsReader::required_terms(const std::string& key) {
  std::vector<WrittenTerm> terms;
  const Value affinity = pod_.spec["affinity"][key];
  if (affinity.size() == 0) return terms;
  const std::string path = pod_.spec_path + ".affinity." + key;
  const Value list = context_.sequence(header_, affinity, kHardTerms, path);
  if (!context_.few_enough(header_, list, kHardTerms, path)) return terms;
  std::size_t number = 0;
  for (Value each = list.first(); each; each = each.next()) {
    std::optional<WrittenTerm> read =
        read_term(each, item(path + "." + kHardTerms, number++), true);
    if (!read) continue;
    if (read->term.needs_namespace_labels)
      needs_.spreading_fault = {ErrorCode::kConflict,
                                "spec.affinity." + key + kNamespaceLabelsRefusal,
                                context_.where(header_, each["namespaceSelector"], "")};
    terms.push_back(*std::move(read));
  }
  return terms;
}

/// Returns false if a term gives no preferred level.
bool NeedsReader::read_preferred_affinity() {
  const Value list = pod_.spec["affinity"]["podAffinity"][kSoftTerms];
  if (list.size() == 0) return true;
  const std::string path = pod_.spec_path + ".affinity.podAffinity";
  if (!context_.few_enough(header_, list, kSoftTerms, path)) return true;
  for (Value each = list.first(); each; each = each.next()) {
    const Value term = each["podAffinityTerm"], label = term["topologyKey"];
    if (label.text().empty() || !own_selector(term)) continue;
    if (const auto level = context_.asked_name(header_, label, path, label.text()))
      needs_.near.push_back(*level);
  }
  return needs_.near.size() == list.size();
}

void NeedsReader::read_affinity() {
  needs_.other_affinity = !read_preferred_affinity();
  const std::vector<WrittenTerm> all = required_terms("podAffinity");
  std::vector<PodTerm> terms;
  bool has_other_peers = true;
  for (const WrittenTerm& each : all) {
    terms.push_back(each.term);
    if (own_selector(each.written)) needs_.together.push_back(each.level);
    // A label that the template lacks comes from the controller, which sets it for each group.
    for (Value key = each.written["matchLabelKeys"].first(); key; key = key.next())
      has_other_peers = has_other_peers && (header_.kind == "Pod" || own_label(key.text()));
  }
  const bool selects_itself = needs_.together.size() == all.size();
  if (selects_itself && !has_other_peers) return;
  terms = joint_terms(std::move(terms));
  for (std::size_t i = 0; i < all.size(); ++i)
    add_rule(selects_itself ? RuleKind::kTogether : RuleKind::kBeside, all[i].level, terms[i]);
}

void NeedsReader::read_anti_affinity() {
  needs_.other_anti_affinity = pod_.spec["affinity"]["podAntiAffinity"][kSoftTerms].size() > 0;
  for (const WrittenTerm& each : required_terms("podAntiAffinity")) {
    if (lock_host(each)) {
      add_rule(RuleKind::kLocked, each.level, each.term);
    } else if (is_exclusive_term(each.written)) {
      needs_.other_anti_affinity = true;
    } else {
      add_rule(RuleKind::kApart, each.level, each.term);
    }
  }
}

/// A rule counts whole gangs, so the pods of a larger gang get a lock instead: one pod on each node
/// meets any skew over hostnames.
void NeedsReader::read_spread_constraints() {
  constexpr const char* kField = "topologySpreadConstraints";
  const Value list = pod_.spec[kField];
  if (list.size() == 0 || !context_.few_enough(header_, list, kField, pod_.spec_path)) return;
  std::size_t number = 0;
  for (Value each = list.first(); each; each = each.next()) {
    const bool must_hold = each["whenUnsatisfiable"].text() == "DoNotSchedule";
    const auto read = read_term(each, item(pod_.spec_path + "." + kField, number++), must_hold);
    const auto rule = read ? spread_rule(pod_.spec, each, read->term, read->level) : std::nullopt;
    const bool counts_pods = rule && rule->max_skew < kAnySkew;
    if (must_hold && counts_pods && !is_lone_pod() && lock_host(*read)) continue;
    if (rule) needs_.sibling_rules.push_back(*rule);
    if (counts_pods && misjudges_restricted_pod(each) &&
        (each[kNeedsKubeSchedulerKey] || needs_kube_scheduler()))
      needs_.sibling_rules.push_back(limit_for_each_node(*rule));
    needs_.other_spread = needs_.other_spread || !rule;
  }
}

/// Returns true if the pod is usually a gang of its own. Linking looks after those that are not.
bool NeedsReader::is_lone_pod() const {
  if (header_.kind != "Pod") return header_.kind == "Deployment" || header_.kind == "ReplicaSet";
  return (header_.owners.empty() || header_.owners[0].kind == "ReplicaSet") &&
         std::ranges::none_of(header_.labels | std::views::keys, core::is_job_name_label);
}

bool NeedsReader::needs_kube_scheduler() const {
  const Value affinity = pod_.spec["affinity"];
  return !needs_.claims.empty() || needs_.binds_ports ||
         affinity["podAffinity"][kHardTerms].size() > 0 ||
         affinity["podAntiAffinity"][kHardTerms].size() > 0 ||
         !volume_claims(pod_.metadata, pod_.spec, true).empty();
}

/// Returns false unless the term is by host, and selects the pod itself.
bool NeedsReader::lock_host(const WrittenTerm& each) {
  const std::optional<std::string> selector =
      each.level == topology::hostname_label() ? own_selector(each.written) : std::nullopt;
  if (!selector) return false;
  needs_.locks.set(topology::anti_affinity_lock(*selector), 1);
  return true;
}

/// A text that is equal for terms that select the same pods. Nothing if the term does not select
/// this pod itself, or if that cannot be told.
std::optional<std::string> NeedsReader::own_selector(Value term) const {
  const Value selector = term["labelSelector"];
  if (!selector.is(reader::Type::kMap) || term["mismatchLabelKeys"].size() > 0 ||
      term["namespaceSelector"].size() > 0)
    return std::nullopt;
  const auto texts = [](Value list) {
    std::set<std::string> all;
    for (Value each = list.first(); each; each = each.next()) all.emplace(each.text());
    return all;
  };
  std::set<std::string> parts, namespaces = texts(term["namespaces"]);
  if (namespaces.empty()) namespaces = {header_.namespace_name};
  if (term["namespaceSelector"].is(reader::Type::kMap)) namespaces.clear();  // it selects all
  bool selects = namespaces.empty() || namespaces.contains(header_.namespace_name);
  const auto add = [&](std::string_view key, std::string_view op,
                       const std::set<std::string>& values) {
    const std::optional<std::string> own = own_label(key);
    const bool among = own && values.contains(*own);
    selects = selects && (op == "In"       ? among
                          : op == "NotIn"  ? !among
                          : op == "Exists" ? own.has_value()
                                           : op == "DoesNotExist" && !own);
    std::string part = std::string(key).append(" ").append(op);
    for (const std::string& value : values) part.append(" ").append(value);
    parts.insert(std::move(part));
  };
  for (Value each = selector["matchLabels"].first(); each; each = each.next())
    add(each.key(), "In", {std::string(each.text())});
  for (Value each = selector["matchExpressions"].first(); each; each = each.next())
    add(each["key"].text(), each["operator"].text(), texts(each["values"]));
  for (const std::string& key : texts(term["matchLabelKeys"])) {
    if (const std::optional<std::string> own = own_label(key)) add(key, "In", {*own});
  }
  if (!selects) return std::nullopt;
  std::string text;
  for (const auto* all : {&namespaces, &parts}) {
    for (const std::string& each : *all) text.append(each).append(",");
  }
  return text;
}

std::optional<std::string> NeedsReader::own_label(std::string_view key) const {
  if (const Value written = pod_.metadata["labels"][key]) return std::string(written.text());
  if (header_.kind == "Pod") return std::nullopt;
  if (std::count(std::begin(kLabelsOfRole), std::end(kLabelsOfRole), key) > 0)
    return lower_case(pod_.role);
  if (!core::is_job_name_label(key)) return std::nullopt;
  return header_.kind == "Workload" && !header_.owners.empty() ? header_.owners[0].name
                                                               : header_.name;
}

}  // namespace

std::string PodNeeds::key() const {
  if (empty()) return {};
  std::string text = "/" + compute_domain + ",";
  for (const std::string& claim : volume_claims) text.append("v").append(claim) += ',';
  for (const ClaimName& claim : claims)
    text.append(claim.of_template ? "t" : "c").append(claim.name) += ',';
  for (const topology::Amount& lock : locks) text.append(lock.resource.view()) += ',';
  for (const topology::Symbol label : together) text.append(label.view()) += ',';
  for (const topology::Symbol label : near) text.append(label.view()) += '?';
  for (const topology::Symbol label : features) text.append(label.view()) += '!';
  for (const core::SiblingRule& rule : sibling_rules) text += core::rule_key(rule);
  if (spreading_fault) text += spreading_fault->text();
  if (other_spread) text += '~';
  if (may_create_claims) text += '^';
  return text + (other_affinity ? '+' : '-') + (other_anti_affinity ? '+' : '-');
}

PodNeeds read_pod_needs(FieldReader& context, const ObjectHeader& header, const WrittenPod& pod) {
  return NeedsReader(context, header, pod).read();
}

}  // namespace tessera::ingest
