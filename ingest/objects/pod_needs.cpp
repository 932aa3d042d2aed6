// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/pod_needs.h"

#include <algorithm>
#include <optional>
#include <set>

#include "ingest/fields/field_text.h"
#include "ingest/objects/node_features.h"
#include "ingest/objects/sibling_terms.h"
#include "model/siblings.h"
#include "topology/nodes/locks.h"
#include "topology/nodes/node_record.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

using reader::Value;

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
    read_terms("podAffinity", false);
    read_terms("podAntiAffinity", true);
    needs_.other_spread =
        !read_spread_constraints(context_, header_, pod_, own_labels(), needs_.sibling_rules);
    needs_.spreading_fault =
        read_spreading_annotation(context_, header_, pod_, needs_.sibling_rules);
    if (!needs_.spreading_fault)
      needs_.spreading_fault = oversized_selector(context_, header_, pod_);
    return std::move(needs_);
  }

 private:
  void read_claims();
  void read_ports(const std::string& list);
  void read_terms(const std::string& key, bool repels);
  bool take_term(Value term, const std::string& path, bool repels);
  bool avoid_siblings(Value term, const std::string& path);
  void join_siblings();
  OwnLabel own_labels() const {
    return [this](std::string_view key) { return own_label(key); };
  }
  std::optional<std::string> own_selector(Value term) const;
  std::optional<std::string> own_label(std::string_view key) const;

  FieldReader& context_;
  const ObjectHeader& header_;
  const WrittenPod& pod_;
  PodNeeds needs_;
  bool has_own_peers_ = false;
  /// kube-scheduler counts a pod for a term of affinity only if it matches all terms. This is
  /// absent if a SiblingRule cannot say that.
  std::optional<PodSelector> joint_selector_ = PodSelector();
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

void NeedsReader::read_terms(const std::string& key, bool repels) {
  constexpr const char* kHardTerms = "requiredDuringSchedulingIgnoredDuringExecution";
  const Value terms = pod_.spec["affinity"][key];
  if (terms.size() == 0) return;
  const std::string path = pod_.spec_path + ".affinity." + key;
  constexpr const char* kSoftTerms = "preferredDuringSchedulingIgnoredDuringExecution";
  if (!context_.few_enough(header_, terms[kSoftTerms], kSoftTerms, path)) return;
  bool other = false;
  for (Value each = terms[kSoftTerms].first(); each; each = each.next()) {
    const Value term = each["podAffinityTerm"], label = term["topologyKey"];
    const bool draws_itself = !repels && !label.text().empty() && own_selector(term);
    const auto level =
        draws_itself ? context_.asked_name(header_, label, path, label.text()) : std::nullopt;
    if (level) needs_.near.push_back(*level);
    other = other || !level;
  }
  const Value list = context_.sequence(header_, terms, kHardTerms, path);
  if (!context_.few_enough(header_, list, kHardTerms, path)) return;
  std::size_t number = 0;
  for (Value term = list.first(); term; term = term.next())
    other = !take_term(term, item(path + "." + kHardTerms, number++), repels) || other;
  (repels ? needs_.other_anti_affinity : needs_.other_affinity) = other;
  if (!repels) join_siblings();
}

void NeedsReader::join_siblings() {
  if (!joint_selector_ || has_own_peers_) return;
  needs_.peers.clear();
  for (const topology::Symbol level : needs_.together)
    needs_.sibling_rules.push_back(
        {core::SiblingRule::Kind::kTogether, true, level, *joint_selector_});
}

/// A template lacks the index by which a term may select the first of its pods.
bool NeedsReader::avoid_siblings(Value term, const std::string& path) {
  const std::optional<PodSelector> selector = sibling_selector(header_, term, own_labels());
  if (!selector) return false;
  const auto tests_index = [](const auto& each) { return each.key.view().ends_with("-index"); };
  const bool may_select_itself =
      own_selector(term) ||
      (header_.kind != "Pod" && std::any_of(selector->begin(), selector->end(), tests_index));
  const Value key = term["topologyKey"];
  const auto level = may_select_itself
                         ? context_.asked_name(header_, key, path + ".topologyKey", key.text())
                         : std::nullopt;
  if (level)
    needs_.sibling_rules.push_back({core::SiblingRule::Kind::kApart, true, *level, *selector});
  return level.has_value();
}

/// Returns false if the term is only about other pods.
bool NeedsReader::take_term(Value term, const std::string& path, bool repels) {
  const std::string_view label = term["topologyKey"].text();
  const std::optional<std::string> selector = own_selector(term);
  if (repels && !label.empty() && label != topology::hostname_label().view())
    return avoid_siblings(term, path);
  if (!selector || label.empty()) return false;
  if (repels) {
    needs_.repels = true;
    needs_.locks.set(topology::anti_affinity_lock(*selector), 1);
    return true;
  }
  const auto level =
      context_.asked_name(header_, term["topologyKey"], path + ".topologyKey", label);
  if (level) needs_.together.push_back(*level);
  // A label that the template lacks comes from the controller, which sets it for each group.
  for (Value key = term["matchLabelKeys"].first(); key; key = key.next())
    has_own_peers_ = has_own_peers_ || (header_.kind != "Pod" && !own_label(key.text()));
  if (needs_.peers.find(*selector) == std::string::npos) needs_.peers += *selector;
  if (has_own_peers_) needs_.peers.clear();
  const std::optional<PodSelector> peers = sibling_selector(header_, term, own_labels());
  if (!peers) joint_selector_.reset();
  if (peers && joint_selector_)
    joint_selector_->insert(joint_selector_->end(), peers->begin(), peers->end());
  return level.has_value();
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
  std::string text = "/" + compute_domain + "," + peers;
  for (const ClaimName& claim : claims)
    text.append(claim.of_template ? "t" : "c").append(claim.name) += ',';
  for (const topology::Amount& lock : locks) text.append(lock.resource.view()) += ',';
  for (const topology::Symbol label : together) text.append(label.view()) += ',';
  for (const topology::Symbol label : near) text.append(label.view()) += '?';
  for (const topology::Symbol label : features) text.append(label.view()) += '!';
  for (const core::SiblingRule& rule : sibling_rules) text += core::rule_key(rule);
  if (spreading_fault) text += spreading_fault->text();
  if (other_spread) text += '~';
  return text + (other_affinity ? '+' : '-') + (other_anti_affinity ? '+' : '-');
}

PodNeeds read_pod_needs(FieldReader& context, const ObjectHeader& header, const WrittenPod& pod) {
  return NeedsReader(context, header, pod).read();
}

}  // namespace tessera::ingest
