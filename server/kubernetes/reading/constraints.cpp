// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/constraints.h"

#include <nlohmann/json.hpp>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/annotations/foreign_requests.h"
#include "ingest/annotations/required_levels.h"
#include "ingest/fields/field_text.h"
#include "ingest/kinds/registry.h"
#include "ingest/link/hard_constraints.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/node_filter_reader.h"
#include "ingest/objects/pod_needs.h"
#include "ingest/objects/sibling_terms.h"
#include "server/api/api_json.h"
#include "server/objects/canonical_text.h"
#include "topology/nodes/device_sets.h"

namespace tessera::kubernetes {
namespace {

using api::Json;
using reader::Value;

constexpr const char* kHardRules = "requiredDuringSchedulingIgnoredDuringExecution";

Json& node_terms_in(Json& spec) {
  return spec["affinity"]["nodeAffinity"][kHardRules]["nodeSelectorTerms"];
}

/// Returns the nodeSelectorTerms that match the nodes which both lists match. Null matches all.
Json both_terms(const Json& first, const Json& second) {
  if (first.is_null() || second.is_null() || first == second)
    return first.is_null() ? second : first;
  Json all = Json::array();
  for (const Json& one : first) {
    for (const Json& other : second) {
      Json& term = all.emplace_back(one);
      for (const char* key : {"matchExpressions", "matchFields"}) {
        for (const Json& rule : api::at(other, key)) term[key].push_back(rule);
      }
    }
  }
  return all;
}

Json json_of_terms(const ingest::NodeTerms& terms) {
  constexpr std::array kOperators = {"In", "NotIn", "Exists", "DoesNotExist", "Gt", "Lt"};
  Json all = Json::array();
  for (const topology::NodeSelectorTerm& term : terms) {
    Json& own = all.emplace_back(Json::object());
    for (const auto& [field, rules] :
         {std::pair("matchExpressions", &term.expressions), {"matchFields", &term.fields}}) {
      for (const topology::LabelRequirement& rule : *rules) {
        Json& written = own[field].emplace_back(Json{
            {"key", rule.key.view()}, {"operator", kOperators.at(std::to_underlying(rule.op))}});
        for (const topology::AskedText& value : rule.values)
          written["values"].push_back(value.view());
      }
    }
  }
  return all;
}

/// Reads the constraints of one pod or pod template.
class ConstraintReader {
 public:
  ConstraintReader(const Surroundings& around, const Name& name, std::string reader, Value pod)
      : around_(around),
        namespace_(name.namespace_name),
        reader_(std::move(reader)),
        pod_(pod),
        labels_(packed_labels(pod["metadata"]["labels"])) {}

  /// The engine keeps these constraints, if the pod's gang has them too.
  void read_spread() {
    for (Value each = pod_["spec"]["topologySpreadConstraints"].first(); each; each = each.next()) {
      if (each["whenUnsatisfiable"].text() != "DoNotSchedule" || !each["labelSelector"]) continue;
      const std::string_view key = each["topologyKey"].text();
      const bool is_by_host = key == topology::hostname_label().view();
      if (!around_.has_locks ||
          (is_by_host && is_pod() && !PodSelector(each["labelSelector"]).matches(labels_)))
        return refuse(ingest::kSpreadRefusal);
      if (!is_by_host) sibling_rules_.emplace_back(core::SiblingRule::Kind::kSkew, key);
    }
  }

  /// The copy of a pod shows neither its volumes nor who offers its devices.
  void read_needs_for_spread(const Pod& pod) {
    needs_kube_scheduler_ = pod.has_min_domains && !can_be_bound(pod, around_.nodes);
  }

  /// The scheduler does not learn of an owner whose kind it cannot read.
  void read_level_of_lone_pod(const core::Origin& owner) {
    if (!around_.has_locks || is_in_group() || !kueue_workload_of(pod_).empty() ||
        ingest::foreign_pod_group(pod_["metadata"], pod_["spec"]))
      return;
    for (Value each = pod_["metadata"]["annotations"].first(); each; each = each.next()) {
      if (!each.text().empty() && ingest::required_level_scope(each.key()))
        refuse(ingest::member("metadata.annotations", each.key()) + ": " +
               ingest::lone_pod_level_text(owner.kind));
    }
  }

  void read_shared_gpus() {
    for (const char* key : {"gpu-fraction", "gpu-memory"}) {
      if (pod_["metadata"]["annotations"][key])
        refuse(std::string("metadata.annotations[") + key + "]" + ingest::kSharedGpuRefusal);
    }
  }

  /// With `may_come`, the job's controller creates claims once it runs. `pods` are made from a
  /// template at once.
  void read_volumes(bool binds, bool may_come, std::int64_t pods = 1) {
    for (const std::string& claim :
         ingest::volume_claims(pod_["metadata"], pod_["spec"], is_pod())) {
      const auto access = around_.volumes.access({namespace_, claim}, pods, reader_);
      if (binds && !access.is_bound) refuse_binding("the unbound volume claim " + claim);
      if (!access.fault.empty() && (!may_come || access.is_for_one_pod))
        refuse(ingest::volume_refusal(claim, access.fault));
      const std::string user =
          access.is_for_one_pod ? around_.volumes.user_of({namespace_, claim}) : "";
      if (!user.empty() && user != pod_["metadata"]["name"].text())
        refuse(ingest::volume_refusal(claim, "is ReadWriteOncePod, and pod " + user + " uses it"));
      if (!access.nodes) continue;
      const Json terms = json_of_terms(*access.nodes);
      // The pods of a StatefulSet have different volumes. Those that share a domain also share a
      // zone.
      const bool shares_zone = pod_["metadata"]["annotations"][ingest::annotation::kRequired] &&
                               api::text_of(terms).contains("zone\"");
      const bool is_own = is_pod() &&
                          claim.find(pod_["metadata"]["name"].text()) != std::string::npos &&
                          !is_alone();
      require(terms, is_own && !shares_zone);
    }
  }

  void read_neighbors() {
    const Value affinity = pod_["spec"]["affinity"];
    const std::vector<PodTerm> repels =
        ingest::required_pod_terms(namespace_, affinity["podAntiAffinity"]);
    std::vector<PodTerm> left_to_engine;
    for (const PodTerm& term : repels) {
      if (!is_readable(term, "podAntiAffinity")) continue;
      const bool of_itself = term.selects(namespace_, labels_);
      const bool avoids_own_gang =
          of_itself && is_pod() && !is_alone() && !holds_lock(repels, term);
      if (avoids_own_gang && around_.has_locks && term.namespaces == std::set{namespace_}) {
        sibling_rules_.emplace_back(core::SiblingRule::Kind::kApart, term.topology_key);
        left_to_engine.push_back(term);
        continue;
      }
      if (avoids_own_gang) refuse(ingest::kAntiAffinityRefusal);
      avoid(term.topology_key,
            around_.neighbors.selected_by(term, of_itself || !is_pod(), reader_));
    }
    if (!is_pod()) return;  // A controller adds labels that a template lacks.
    for (const auto& [key, found] :
         around_.neighbors.repelling(namespace_, labels_, repels, left_to_engine))
      avoid(key, found);
    for (const PodTerm& term :
         joint_terms(ingest::required_pod_terms(namespace_, affinity["podAffinity"]))) {
      if (!is_readable(term, "podAffinity")) continue;
      const Neighbors::Domains& domains =
          around_.neighbors.selected_by(term, false, reader_).domains;
      if (domains.empty() && !term.selects(namespace_, labels_))
        refuse("spec.affinity.podAffinity: no pod that it selects has a node");
      require(term.topology_key, "In", domains);
      // In a gang, the key is a required level, which closes the nodes without that label.
      if (domains.empty() && is_alone()) require_label(term.topology_key);
    }
  }

  void avoid_hosts(const Neighbors::Domains& hosts) {
    require(topology::hostname_label().str(), "NotIn", hosts);
  }

  void refuse_binding(const std::string& needs) {
    if (needs.empty()) return;
    refuse("a pod has " + needs + ", which needs kube-scheduler: use the scheduling gate " +
           std::string(ingest::kSchedulingGate) +
           " instead of schedulerName: " + around_.scheduler_name);
  }

  /// Only kube-scheduler allocates the devices of ResourceSlices, so a pod that Tessera binds needs
  /// a node with a device plugin.
  void require_device_plugins(const topology::Amounts& request) {
    for (const auto& [resource, amount] : request) {
      if (amount == 0 || !around_.nodes.devices().is_extended_resource(resource.view())) continue;
      if (!around_.nodes.has_own(resource))
        return refuse_binding("a request for " + resource.str() +
                              " that only ResourceSlices offer");
      Json terms;
      terms[0]["matchExpressions"][0] = {{"key", topology::no_plugin_label(resource.str())},
                                         {"operator", "DoesNotExist"}};
      shared_ = both_terms(shared_, terms);
    }
  }

  const std::string& refusal() const { return refusal_; }
  const auto& sibling_rules() const { return sibling_rules_; }
  const std::string& repelled_by() const { return repelled_by_; }

  /// `path` leads to the pod's spec.
  void write(const std::string& path, live::Manifest& copy) const {
    if ((shared_.is_null() && !needs_kube_scheduler_) || copy.body.spec.empty()) return;
    try {
      Json all = api::json_of("{" + copy.body.spec.substr(1) + "}");
      Json& spec = all.at(Json::json_pointer(path));
      if (spec.contains("topologySpreadConstraints")) mark_spread_constraints(spec);
      if (!shared_.is_null()) node_terms_in(spec) = both_terms(node_terms_in(spec), shared_);
      const std::string text = api::text_of(all);
      copy.body.spec = "," + text.substr(1, text.size() - 2);
    } catch (const Json::exception&) {
      return;  // The template is malformed, which the scheduler reports.
    }
  }

  /// Returns the whole node affinity of a pod whose copy lacks a part of it.
  std::optional<std::vector<topology::NodeSelectorTerm>> own_nodes(
      const std::string& written) const {
    if (own_.is_null()) return std::nullopt;
    Json spec;
    node_terms_in(spec) = both_terms(api::json_of(written), both_terms(shared_, own_));
    reader::Document document;
    live::read_shallow(api::text_of(spec), document);
    ingest::ReadContext unused;
    return ingest::read_node_filter(unused, {}, document.root(), "spec").required;
  }

 private:
  bool is_pod() const { return !pod_["metadata"]["uid"].text().empty(); }
  bool is_in_group() const { return !ingest::kueue_pod_group(pod_["metadata"]).empty(); }
  bool is_alone() const {
    const Value owner = pod_["metadata"]["ownerReferences"].first();
    const ingest::WorkloadKind* kind = ingest::find_workload_kind(
        ingest::split_api_version(owner["apiVersion"].text()).group, owner["kind"].text());
    return !is_in_group() && (!owner || (kind != nullptr && kind->owns == ingest::Owns::kPods));
  }

  void mark_spread_constraints(Json& spec) const {
    const Json written{
        {"nodeSelector", api::at(spec, "nodeSelector")},
        {"affinity", {{"nodeAffinity", api::at(api::at(spec, "affinity"), "nodeAffinity")}}}};
    for (Json& each : spec["topologySpreadConstraints"]) {
      each[ingest::kWrittenSpecKey] = written;
      if (needs_kube_scheduler_) each[ingest::kNeedsKubeSchedulerKey] = true;
    }
  }

  void refuse(std::string why) {
    if (refusal_.empty()) refusal_ = std::move(why);
  }

  bool is_readable(const PodTerm& term, const std::string& field) {
    if (term.needs_namespace_labels)
      refuse("spec.affinity." + field + ingest::kNamespaceLabelsRefusal);
    return !term.needs_namespace_labels && (is_pod() || !term.has_label_keys);
  }

  /// The pods of a pod group must keep equal copies, or they would be placed as separate roles.
  void require(const Json& terms, bool is_own) {
    Json& all = is_own || is_in_group() ? own_ : shared_;
    if (all != terms && all.size() * terms.size() > ingest::kMostVolumeTerms)
      return refuse(ingest::kVolumeTermsRefusal);
    all = both_terms(all, terms);
  }

  void require(const std::string& key, const char* op, const Neighbors::Domains& values) {
    if (values.empty()) return;
    Json terms;
    terms[0]["matchExpressions"][0] = {{"key", key}, {"operator", op}, {"values", values}};
    require(terms, false);
  }

  void require_label(const std::string& key) {
    Json terms;
    terms[0]["matchExpressions"][0] = {{"key", key}, {"operator", "Exists"}};
    require(terms, false);
  }

  void avoid(const std::string& key, const Neighbors::Found& found) {
    require(key, "NotIn", found.domains);
    if (repelled_by_.empty()) repelled_by_ = found.pod;
  }

  const Surroundings& around_;
  std::string namespace_, reader_;
  Value pod_;
  std::string labels_, refusal_, repelled_by_;
  Json shared_, own_;
  bool needs_kube_scheduler_ = false;
  std::vector<std::pair<core::SiblingRule::Kind, std::string>> sibling_rules_;
};

struct Template {
  std::string path;  // It leads to the pod's spec.
  Value pod;
  std::int64_t pods = 1;
};

/// `pods` is the count that the parent of `at` gives.
void find_templates(Value at, const std::string& path, std::int64_t pods,
                    std::vector<Template>& found) {
  if (at["spec"]["containers"]) {
    found.push_back({path + "/spec", at, pods});
    return;
  }
  pods = (at["parallelism"] ? at["parallelism"] : at["replicas"]).integer().value_or(1);
  pods = std::min(pods, at["completions"].integer().value_or(pods));
  std::size_t position = 0;
  for (Value each = at.first(); each; each = each.next(), ++position) {
    if (each.size() > 0)
      find_templates(
          each,
          path + "/" +
              (at.is(reader::Type::kMap) ? std::string(each.key()) : std::to_string(position)),
          pods, found);
  }
}

}  // namespace

bool can_be_bound(const Pod& pod, const NodeRoom& nodes) {
  return !pod.needs_kube_scheduler && std::ranges::none_of(pod.request, [&](const auto& each) {
    return each.value > 0 && nodes.devices().is_extended_resource(each.resource.view());
  });
}

live::Manifest constrained_pod(const Surroundings& around, Pod& pod, Value object,
                               const Trim& trim) {
  ConstraintReader constraints(around, pod.name, pod.name.key(), object);
  constraints.read_spread();
  if (!pod.released() && !has_ended(object)) {
    constraints.read_needs_for_spread(pod);
    constraints.read_shared_gpus();
    if (pod.unread_owner) constraints.read_level_of_lone_pod(*pod.unread_owner);
    if (pod.binds) constraints.refuse_binding(needs_of_kube_scheduler(object));
    if (pod.binds) constraints.require_device_plugins(pod.request);
    constraints.read_volumes(pod.binds, false);
    constraints.read_neighbors();
    const Neighbors::Domains closed = around.yielding.closed_hosts(pod);
    constraints.avoid_hosts(closed);
    pod.is_outranked = !closed.empty();
    pod.refusal = constraints.refusal();
    pod.sibling_rules = constraints.sibling_rules();
    pod.repelled_by = constraints.repelled_by();
    const bool depends_on_others =
        pod.is_outranked || !pod.repelled_by.empty() || !pod.repels.empty() ||
        object["spec"]["affinity"]["podAffinity"] ||
        !ingest::volume_claims(object["metadata"], object["spec"], true).empty();
    if (depends_on_others || pod.was_outdated) live::append_json(object, pod.text);
    pod.own_nodes = constraints.own_nodes(pod.terms);
  }
  live::Manifest copy = trim(pod.refusal);
  constraints.write("/spec", copy);
  return copy;
}

std::string_view refusal_of(const Pod& pod, const core::Workload& gang) {
  for (const auto& wanted : pod.sibling_rules) {
    const auto keeps_it = [&](const core::SiblingRule& each) {
      return each.is_required && each.kind == wanted.first && each.level.view() == wanted.second;
    };
    if (std::none_of(gang.sibling_rules.begin(), gang.sibling_rules.end(), keeps_it))
      return wanted.first == core::SiblingRule::Kind::kSkew ? ingest::kSpreadRefusal
                                                            : ingest::kAntiAffinityRefusal;
  }
  return pod.refusal;
}

live::Manifest constrained_job(const Surroundings& around, Job& job, const std::string& reader,
                               Value object, const Trim& trim) {
  const Value spec = object["spec"];
  std::vector<Template> templates;
  find_templates(spec, "/spec", 1, templates);
  std::vector<ConstraintReader> all;
  std::string refusal;
  for (const auto& [path, pod, pods] : templates) {
    ConstraintReader& constraints = all.emplace_back(around, job.name, reader, pod);
    constraints.read_spread();
    constraints.read_shared_gpus();
    constraints.read_volumes(false, static_cast<bool>(spec[job.control->claims_field]), pods);
    if (job.suspended) constraints.read_neighbors();
    if (job.repelled_by.empty()) job.repelled_by = constraints.repelled_by();
    if (refusal.empty()) refusal = constraints.refusal();
  }
  live::Manifest copy = trim(refusal);
  for (std::size_t i = 0; i < all.size(); ++i) all[i].write(templates[i].path, copy);
  return copy;
}

}  // namespace tessera::kubernetes
