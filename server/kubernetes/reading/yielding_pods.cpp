// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/yielding_pods.h"

#include "server/kubernetes/reading/predecessors.h"

namespace tessera::kubernetes {
namespace {

constexpr std::int64_t kLongestProtection = 3600 * kSecond;

bool belongs_to_its_node(reader::Value metadata) {
  for (reader::Value owner = metadata["ownerReferences"].first(); owner; owner = owner.next()) {
    if (owner["kind"].text() == "DaemonSet" || owner["kind"].text() == "Node") return true;
  }
  return static_cast<bool>(metadata["annotations"]["kubernetes.io/config.mirror"]);
}

/// A nomination does not keep claimed devices from the successor of an evicted pod. Only GPUs of a
/// device plugin would keep that successor off the node.
bool would_return_by_claim(const Pod& pod, reader::Value object) {
  const bool has_claimed_gpus = object["status"]["extendedResourceClaimStatus"] ||
                                (pod.has_claims && pod.request.get(topology::gpu_resource()) == 0);
  return has_claimed_gpus && object["metadata"]["ownerReferences"].size() > 0;
}

}  // namespace

DisruptionBudget DisruptionBudget::of(reader::Value object) {
  const auto count = [&](const char* key) { return object["status"][key].integer().value_or(0); };
  const bool is_met =
      count("desiredHealthy") > 0 && count("currentHealthy") >= count("desiredHealthy");
  return {PodSelector(object["spec"]["selector"]), count("disruptionsAllowed"),
          !is_met && object["spec"]["unhealthyPodEvictionPolicy"].text() != "AlwaysAllow"};
}

bool YieldingPods::is_candidate(const Pod& pod, reader::Value object) const {
  if (pod.priority >= threshold_ || pod.managed || pod.binds || !pod.bound || has_ended(object))
    return false;
  const reader::Value labels = object["metadata"]["labels"];
  const bool is_of_kueue = is_handled_by_kueue(object) || labels["kueue.x-k8s.io/podset"] ||
                           labels["kueue.x-k8s.io/managed"];
  return !is_of_kueue && !belongs_to_its_node(object["metadata"]) &&
         !would_return_by_claim(pod, object);
}

void YieldingPods::put(const Pod& pod, reader::Value object, live::Manifest copy) {
  const std::string key = pod.name.key();
  if (candidates_.contains(key) && candidates_.at(key).copy.uid != pod.uid) erase(pod.name);
  Candidate& own = candidates_[key];
  own = {&pod, pod.node, std::move(copy), !needs_of_kube_scheduler(object).empty(), own.yields};
  keys_by_node_[pod.node].insert(key);
  decide(own);
}

void YieldingPods::erase(const Name& name) {
  if (candidates_.empty()) return;
  const auto gone = candidates_.extract(name.key());
  if (!gone) return;
  const auto of_node = keys_by_node_.find(gone.mapped().node);
  of_node->second.erase(gone.key());
  if (of_node->second.empty()) keys_by_node_.erase(of_node);
  evicted_until_.erase(gone.key());
  note_change();
  if (ports_.budgets.contains(name.namespace_name)) mark_outdated(name.namespace_name);
}

void YieldingPods::note_budgets(const std::string& namespace_name) {
  uncertain_until_.erase(namespace_name);
  mark_outdated(namespace_name);
}

void YieldingPods::mark_outdated(const std::string& namespace_name) {
  if (candidates_.empty() && shares_.empty()) return;
  if (outdated_namespaces_.empty()) ports_.outdated();
  outdated_namespaces_.insert(namespace_name);
}

void YieldingPods::set_delegating(bool delegates) {
  if (delegates_ == delegates) return;
  delegates_ = delegates;
  for (auto& each : candidates_) decide(each.second);
}

void YieldingPods::note_eviction(const Pod& pod) {
  const std::int64_t until = ports_.runtime.now() + 10 * kSecond;
  evicted_until_[pod.name.key()] = until;
  if (!budgets_of(pod).empty()) uncertain_until_[pod.name.namespace_name] = until;
}

void YieldingPods::note_refused_eviction(const Name& name) {
  if (evicted_until_.erase(name.key()) > 0) decide(candidates_.at(name.key()));
}

void YieldingPods::protect(const std::string& node, std::int64_t duration) {
  Protection& own = protections_[node];
  duration = std::min(kLongestProtection, std::max(duration, 2 * own.duration));
  own = {duration, ports_.runtime.now() + duration};
  for (const Candidate* each : on(node)) decide(candidates_.at(each->pod->name.key()));
}

void YieldingPods::expire() {
  const std::int64_t now = ports_.runtime.now();
  for (auto& [key, until] : std::exchange(evicted_until_, {})) {
    if (until > now) evicted_until_[key] = until;
    if (until <= now) decide(candidates_.at(key));
  }
  for (auto& [namespace_name, until] : std::exchange(uncertain_until_, {})) {
    if (until > now) uncertain_until_[namespace_name] = until;
    if (until <= now) mark_outdated(namespace_name);
  }
  for (auto& [node, own] : protections_) {
    if (own.has_ended || own.until > now) continue;
    own.has_ended = true;
    if (!keys_by_node_.contains(node)) continue;
    for (const std::string& key : keys_by_node_.at(node)) decide(candidates_.at(key));
  }
  std::erase_if(protections_,
                [&](const auto& each) { return each.second.until + each.second.duration <= now; });
}

std::set<std::string> YieldingPods::settle() {
  for (const std::string& each : std::exchange(outdated_namespaces_, {})) share_budgets(each);
  return std::exchange(outdated_readers_, {});
}

bool YieldingPods::is_unprotected(const Candidate& each) const {
  const auto protection = protections_.find(each.node);
  return !delegates_ && !each.pod->overdue &&
         (protection == protections_.end() || protection->second.has_ended);
}

std::vector<const DisruptionBudget*> YieldingPods::budgets_of(const Pod& pod) const {
  std::vector<const DisruptionBudget*> covering;
  const auto all = ports_.budgets.find(pod.name.namespace_name);
  if (all == ports_.budgets.end()) return covering;
  for (const auto& [name, budget] : all->second) {
    if (budget.covers(pod)) covering.push_back(&budget);
  }
  if (covering.size() == 1 && !covering[0]->guards(pod)) covering.clear();
  return covering;
}

/// A pod under a budget begins to yield only in share_budgets().
void YieldingPods::decide(Candidate& each) {
  set_yields(each, is_unprotected(each) && (each.yields || budgets_of(*each.pod).empty()));
  if (ports_.budgets.contains(each.pod->name.namespace_name))
    mark_outdated(each.pod->name.namespace_name);
}

/// Pods that yield already keep their turn, because a gang may count on them. The others follow by
/// their nodes, whose names tend to keep a rack together.
void YieldingPods::share_budgets(const std::string& namespace_name) {
  const std::string prefix = namespace_name + "/";
  std::multimap<std::tuple<bool, bool, std::string_view>, Candidate*> order;
  for (auto at = candidates_.lower_bound(prefix);
       at != candidates_.end() && at->first.starts_with(prefix); ++at)
    order.insert(
        {{!evicted_until_.contains(at->first), !at->second.yields, at->second.node}, &at->second});
  std::unordered_map<const DisruptionBudget*, std::int64_t> used;
  for (const auto& [rank, each] : order) {
    if (!is_unprotected(*each)) continue;
    const std::vector<const DisruptionBudget*> budgets = budgets_of(*each->pod);
    // The eviction API refuses every pod that has several budgets.
    const bool has_share = budgets.size() == 1 && used[budgets[0]] < budgets[0]->allowed &&
                           (each->yields || !uncertain_until_.contains(namespace_name));
    const bool is_allowed = budgets.empty() || has_share;
    const bool yields = is_allowed || evicted_until_.contains(each->pod->name.key());
    if (yields && !budgets.empty()) ++used[budgets[0]];
    if (yields != each->yields) set_yields(*each, yields);
  }
  std::map<std::string, std::int64_t> shares;
  if (!used.empty()) {
    for (const auto& [name, budget] : ports_.budgets.at(namespace_name)) {
      if (used[&budget] > 0) shares[name] = used[&budget];
    }
  }
  for (const auto* some : {&shares, &shares_[namespace_name]}) {
    for (const auto& each : *some) ports_.share_changed({namespace_name, each.first});
  }
  shares_[namespace_name] = shares;
  if (shares.empty()) shares_.erase(namespace_name);
}

std::int64_t YieldingPods::share_of(const Name& budget) const {
  const auto shares = shares_.find(budget.namespace_name);
  return shares != shares_.end() && shares->second.contains(budget.name)
             ? shares->second.at(budget.name)
             : 0;
}

void YieldingPods::set_yields(Candidate& each, bool yields) {
  if (each.yields != yields) note_change();
  each.yields = yields;
  const std::string key = live::pod_kind().key(each.pod->name.namespace_name, each.pod->name.name);
  yields ? ports_.feed.erase(key, each.copy, Feed::Urgency::kSoon)
         : ports_.feed.put(key, each.copy, Feed::Urgency::kSoon);
}

void YieldingPods::note_change() {
  if (!readers_.empty()) ports_.outdated();
  outdated_readers_.merge(std::exchange(readers_, {}));
}

std::vector<const YieldingPods::Candidate*> YieldingPods::on(const std::string& node) const {
  std::vector<const Candidate*> all;
  if (!keys_by_node_.contains(node)) return all;
  for (const std::string& key : keys_by_node_.at(node)) {
    if (const Candidate& each = candidates_.at(key); each.yields) all.push_back(&each);
  }
  return all;
}

std::set<std::string> YieldingPods::closed_hosts(const Pod& pod) {
  std::set<std::string> hosts;
  if (pod.priority >= threshold_) return hosts;
  readers_.insert(pod.name.key());
  for (const auto& [name, keys] : keys_by_node_) {
    topology::Amounts used;
    for (const Candidate* each : on(name)) {
      if (each->pod->priority >= pod.priority) used.add(each->pod->usage());
    }
    const topology::NodeRecord* node = ports_.nodes.find(name);
    if (used.empty() || node == nullptr) continue;
    const auto lacks = [&](const topology::Amount& own) {
      return own.value > node->allocatable.get(own.resource) - used.get(own.resource);
    };
    if (std::any_of(pod.request.begin(), pod.request.end(), lacks))
      hosts.insert(node->hostname().str());
  }
  return hosts;
}

}  // namespace tessera::kubernetes
