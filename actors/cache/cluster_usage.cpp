// SPDX-License-Identifier: Apache-2.0
#include "actors/cache/cluster_usage.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string>

#include "actors/capacity/state_hash.h"
#include "model/broken_invariant.h"
#include "model/slots.h"
#include "topology/nodes/locks.h"

namespace tessera::core {
namespace {

/// A placed decision as an admission without domains.
Admission quota_side(const Decision& decision, const Workload& workload) {
  Admission admission{decision.cluster_queue, {}};
  for (std::size_t i = 0; i < decision.pod_sets.size(); ++i) {
    const PodSetDecision& chosen = decision.pod_sets[i];
    PodSetAssignment assignment;
    assignment.name = workload.gang.pod_sets[i].name;
    assignment.count = chosen.count;
    assignment.flavors = chosen.flavors;
    assignment.usage = chosen.usage;
    assignment.delayed = chosen.delayed;
    admission.pod_sets.push_back(std::move(assignment));
  }
  return admission;
}

/// True if the pod is of one of these workloads, and an admission of it may stand for the pod.
bool stands_for(const std::map<std::string, const Workload*>& holders, const PodRecord& pod) {
  const auto holder = pod.workload.empty() ? holders.end() : holders.find(pod.workload);
  return holder != holders.end() && core::stands_for(*holder->second, pod);
}

/// Books the pods of `held` (`sign` 1), or gives them back (-1).
void book_pods(const Held& held, int sign, topology::Capacity& capacity) {
  const PodRequest* last = nullptr;
  topology::RowAmounts with_locks;  // of `last`
  for (const Held::Pods& part : held.pods) {
    const PodRequest& request = *held.requests[part.pod_set];
    if (!request.locks.empty() && std::exchange(last, &request) != &request) {
      with_locks = capacity.rows_of(request.locks);
      with_locks.entries.insert(with_locks.entries.end(), request.rows.entries.begin(),
                                request.rows.entries.end());
    }
    capacity.book(part.cell, request.locks.empty() ? request.rows : with_locks, sign * part.pods);
  }
}

}  // namespace

ClusterUsage::ClusterUsage(const Cluster& cluster, std::span<const Flavor> flavors, Ledger ledger,
                           const solver::IndexLimits& index,
                           std::span<const topology::TopologySpec> topologies)
    : ClusterUsage(cluster, flavors, cluster.empty(), Claims(topologies), std::move(ledger),
                   solver::Index(index)) {
  spares_ = Spares(cluster, topologies, capacity_);
}

ClusterUsage::ClusterUsage(const Cluster& cluster, std::span<const Flavor> flavors,
                           topology::Capacity capacity, Claims claims, Ledger ledger,
                           const solver::Index& index)
    : cluster_(&cluster),
      flavors_(flavors),
      capacity_(std::move(capacity)),
      index_(index),
      ledger_(std::move(ledger)),
      claims_(std::move(claims)) {}

bool stands_for(const Workload& holder, const PodRecord& pod) {
  const PodRecord* const one[] = {&pod};
  return !holder.gang.is_tree() || !pods_to_seat(holder, one).empty();
}

bool has_domains(const Admission& admission) {
  if (admission.pods() == 0) return true;  // Each pod of such a gang must count by itself.
  return std::any_of(admission.pod_sets.begin(), admission.pod_sets.end(),
                     [](const PodSetAssignment& each) { return !each.domains.empty(); });
}

void ClusterUsage::count_pods(const SortedPods& pods,
                              const std::unordered_map<GangId, Admitted>& live,
                              config::PodUsage rule, Accounting& accounting) {
  others_.rule = rule;
  if (pods.empty()) return;
  HoldersByKey assigned, holders;
  for (const auto& [gang, admitted] : live) {
    if (has_domains(*admitted.admission)) {
      assigned.emplace(admitted.workload->key(), admitted.workload.get());
    }
    holders.emplace(admitted.workload->key(), admitted.workload.get());
  }
  const SlotCredit credit = slot_credit(pods, live);
  std::vector<const PodRecord*> lone;
  for (const PodPtr& each : pods) {
    const PodRecord& pod = *each;
    if (pod.uses_quota()) {
      const bool is_stray = pod.charge && counts(pod);
      count_quota(pod, is_stray || !stands_for(holders, pod), credit.of(pod));
    }
    // An assignment counts in place of its pods, except under Kueue's rule.
    const bool stood_for = rule == config::PodUsage::kAll && stands_for(assigned, pod);
    if (stood_for && !counts(pod)) {
      ++accounting.pods_of_known;
      continue;
    }
    if (rule != config::PodUsage::kAll && pod.tas_annotated) {
      const bool known = !pod.workload.empty() && assigned.count(pod.workload) > 0;
      ++(known ? accounting.pods_of_known : accounting.not_counted);
    } else if (pod.workload.empty()) {
      lone.push_back(&pod);
    } else if (count_pod(pod, rule)) {
      ++accounting.bound_pods;
    }
  }
  count_lone_pods(lone, accounting);
}

/// So far only the strays of the admissions count by themselves.
SlotCredit ClusterUsage::slot_credit(const SortedPods& pods,
                                     const std::unordered_map<GangId, Admitted>& live) const {
  SlotCredit credit;
  if (others_.counted.empty()) return credit;
  std::unordered_map<std::string_view, std::vector<const PodRecord*>> strays, members;
  for (const PodPtr& pod : pods) {
    if (pod->workload.empty()) continue;
    members[pod->workload].push_back(pod.get());
    if (counts(*pod)) strays[pod->workload].push_back(pod.get());
  }
  for (const auto& [gang, admitted] : live) {
    const auto own = strays.find(admitted.workload->key());
    if (own == strays.end()) continue;
    credit.add(*cluster_, *admitted.workload, *admitted.admission,
               pods_to_seat(*admitted.workload, members.at(own->first)), own->second);
  }
  return credit;
}

/// Counts pods without a workload. Each node has many, so it is looked up and charged only once.
void ClusterUsage::count_lone_pods(const std::vector<const PodRecord*>& pods,
                                   Accounting& accounting) {
  struct Use {
    std::optional<topology::NodeId> node;
    Amounts amounts;
  };
  std::unordered_map<std::string_view, Use> by_node;
  std::set<PodName> owners;
  for (const PodRecord* pod : pods) {
    const auto [at, is_new] = by_node.try_emplace(pod->node.view());
    if (is_new) at->second.node = cluster_->find_node(at->first);
    if (!at->second.node) continue;
    at->second.amounts.add(solver::pod_amounts(pod->request));
    ++accounting.bound_pods;
    if (!pod->owner.empty()) owners.insert(PodName(pod->namespace_name, pod->owner.view()));
  }
  for (const auto& [name, use] : by_node) {
    if (use.node) count_use(use.amounts, *use.node);
  }
  accounting.unknown_owners.clear();
  for (const auto& [namespace_name, owner] : owners)
    accounting.unknown_owners.emplace_back(namespace_name).append(" ").append(owner);
}

bool ClusterUsage::counts(const PodRecord& pod) const {
  if (!pod.workload.empty()) return others_.counted.contains({pod.namespace_name, pod.name});
  return others_.rule && (others_.rule == config::PodUsage::kAll || !pod.tas_annotated) &&
         cluster_->number_of(pod.node.view());
}

/// Under Kueue's rule it is the annotations that decide: pods with TAS annotations never count, and
/// all others do.
std::optional<topology::NodeId> ClusterUsage::count_pod(const PodRecord& pod,
                                                        config::PodUsage rule) {
  if (rule != config::PodUsage::kAll && pod.tas_annotated) return std::nullopt;
  const std::optional<topology::NodeId> node = cluster_->find_node(pod.node.view());
  if (!node) return node;
  const bool is_new =
      pod.workload.empty() || others_.counted.emplace(pod.namespace_name, pod.name).second;
  if (is_new) count_use(solver::pod_amounts(pod.request), *node);
  return node;
}

/// The amounts are negative for a pod that goes.
void ClusterUsage::count_use(const Amounts& amounts, topology::NodeId node) {
  capacity_.add_pod(node, amounts);
  spares_.follow(node, capacity_);
  others_.pods[node].add(topology::without_locks(amounts));
  for (const auto& [lock, count] : amounts) {
    if (!topology::is_lock(lock)) continue;
    std::map<topology::NodeId, std::int64_t>& holders = others_.locks[lock];
    if ((holders[node] = topology::saturating_add(holders[node], count)) == 0) holders.erase(node);
    if (holders.empty()) others_.locks.erase(lock);
  }
}

void ClusterUsage::open_locks(const solver::Gang& gang) {
  std::vector<Symbol> locks;
  for (const solver::PodSet& pod_set : gang.pod_sets) {
    for (const topology::Amount& amount : pod_set.request) {
      if (topology::is_lock(amount.resource) &&
          std::find(locks.begin(), locks.end(), amount.resource) == locks.end())
        locks.push_back(amount.resource);
    }
  }
  if (locks.empty()) return;
  for (const Symbol lock : capacity_.open_locks(locks)) book_lock(lock);
}

/// Books all holders of a lock that has just got a row.
void ClusterUsage::book_lock(Symbol lock) {
  const topology::RowAmounts one = capacity_.rows_of({{lock, 1}});
  const auto book = [&](const Held& held) {
    for (const Held::Pods& part : held.pods) {
      if (const std::int64_t each = held.requests[part.pod_set]->locks.get(lock); each > 0)
        capacity_.book(part.cell, one, topology::saturating_mul(each, part.pods));
    }
  };
  for (const auto& [gang, held] : held_) book(held);
  for (const Held& held : reserved_) book(held);
  for (const auto& [gang, held] : promised_) book(held);
  if (const auto holders = others_.locks.find(lock); holders != others_.locks.end()) {
    for (const auto& [node, count] : holders->second) capacity_.add_pod(node, {{lock, count}});
  }
}

std::optional<topology::NodeId> ClusterUsage::discount_pod(const PodRecord& pod) {
  if (!counts(pod)) return std::nullopt;
  others_.counted.erase({pod.namespace_name, pod.name});
  const std::optional<topology::NodeId> node = cluster_->find_node(pod.node.view());
  count_use(solver::pod_amounts(pod.request).times(-1), *node);
  return node;
}

std::vector<Held::Quota> ClusterUsage::quota_of(const PodRecord& pod, const Amounts& credit) const {
  const std::optional<QuotaNode> queue =
      ledger_.queue(pod.charge ? pod.charge->cluster_queue : pod.kai_queue.str());
  if (!queue) return {};
  Held use;
  if (pod.charge) {
    add_quota(*queue, pod.charge->flavors, excess_over(pod.charge->quota, credit), use);
  } else {
    // The flavor does not matter: a KAI Queue counts all flavors together.
    for (const auto& [resource, amount] : pod.request) {
      if (const auto column = ledger_.column(*queue, Symbol(), resource))
        use.quota.push_back({*queue, *column, amount});
    }
  }
  return std::move(use.quota);
}

std::span<const Held::Quota> ClusterUsage::count_quota(const PodRecord& pod, bool counts,
                                                       const Amounts& credit) {
  const std::pair key(pod.namespace_name, pod.name);
  std::vector<Held::Quota> before, after;
  if (auto counted = others_.quota.extract(key)) before = std::move(counted.mapped());
  if (counts) after = quota_of(pod, credit);
  if (!after.empty()) others_.quota.emplace(key, after);
  if (before == after) return {};
  for (const auto& [queue, column, amount] : before) {
    ledger_.remove(queue, column, amount);
    quota_moves_.push_back({queue, column, -amount});
  }
  for (const auto& [queue, column, amount] : after) {
    ledger_.add(queue, column, amount);
    quota_moves_.push_back({queue, column, amount});
  }
  return std::span(quota_moves_).last(before.size() + after.size());
}

Held ClusterUsage::empty_hands(const Workload& workload) {
  Held held;
  held.requests.reserve(workload.gang.pod_sets.size());
  for (const solver::PodSet& pod_set : workload.gang.pod_sets) {
    held.requests.push_back(intern(pod_set.request));
  }
  return held;
}

std::shared_ptr<const PodRequest> ClusterUsage::intern(const Amounts& request) {
  std::uint64_t key = 0;
  for (const topology::Amount& amount : request) {
    key = (key ^ amount.resource.id()) * 0x9e3779b97f4a7c15 +
          static_cast<std::uint64_t>(amount.value);
  }
  const auto [first, last] = requests_.equal_range(key);
  for (auto at = first; at != last; ++at) {
    if (at->second->request == request) return at->second;
  }
  if (requests_.size() >= sweep_at_) {
    std::erase_if(requests_, [](const auto& entry) { return entry.second.use_count() == 1; });
    sweep_at_ = 2 * requests_.size() + 64;
  }
  auto made = std::make_shared<PodRequest>();
  made->request = request;
  made->amounts = solver::pod_amounts(topology::without_locks(request));
  made->locks = topology::held_locks(request);
  made->rows = capacity_.rows_of(made->amounts);
  made->hash = amounts_hash(made->amounts);
  return requests_.emplace(key, std::move(made))->second;
}

void ClusterUsage::take(const Held& held) {
  for (const Held::Quota& quota : held.quota) ledger_.add(quota.queue, quota.column, quota.amount);
  book_pods(held, 1, capacity_);
  claims_.add(held.claims, capacity_);
  spares_.follow(held.pods, capacity_);
}

/// Goes in reverse order, so that each step undoes the latest one. Then a cohort gives back to its
/// parent exactly what it took from it.
void ClusterUsage::give_back(const Held& held) {
  for (auto it = held.quota.rbegin(); it != held.quota.rend(); ++it) {
    ledger_.remove(it->queue, it->column, it->amount);
  }
  book_pods(held, -1, capacity_);
  claims_.remove(held.claims, capacity_);
  spares_.follow(held.pods, capacity_);
}

void ClusterUsage::admit(GangId gang, const Workload& workload, const Admission& admission,
                         std::span<const PodRecord* const> pods, Accounting& accounting) {
  Held held = held_of(workload, admission, pods, accounting);
  take(held);
  held_[gang] = std::move(held);
}

Held ClusterUsage::held_of(const Workload& workload, const Admission& admission,
                           std::span<const PodRecord* const> pods, Accounting& accounting) {
  Held held = empty_hands(workload);
  const std::optional<QuotaNode> queue = ledger_.queue(admission.cluster_queue);
  for (std::size_t i = 0; queue && i < admission.pod_sets.size(); ++i) {
    const PodSetAssignment& assignment = admission.pod_sets[i];
    const std::size_t pod_set = pod_set_of(workload, assignment, i);
    Amounts usage = assignment.usage;
    if (usage.empty() && pod_set < workload.quota_requests.size()) {
      usage = workload.quota_requests[pod_set].times(assignment.count);
    }
    add_quota(*queue, assignment.flavors, usage, held);
  }
  if (has_domains(admission)) {
    add_variants(workload, admission, held);
    Seating seating = seat(Places(*cluster_, flavors_), *cluster_, workload, admission, held, pods);
    held.pods = seating.pods;
    for (Held::Pods& part : seating.pods) part.pod_set = held.pod_set_of(part);
    held.claims = claims_.of(workload, seating.pods, *cluster_);
    held.follows_pods = seating.follows_pods;
    for (const PodRecord* stray : seating.strays) count_pod(*stray, config::PodUsage::kAll);
    std::move(seating.mismatches.begin(), seating.mismatches.end(),
              std::back_inserter(accounting.mismatches));
  }
  return held;
}

void ClusterUsage::add_variants(const Workload& workload, const Admission& admission, Held& held) {
  for (std::size_t i = 0; i < admission.pod_sets.size(); ++i) {
    for (const SlotRun& run : admission.pod_sets[i].slots) {
      const auto pod_set =
          static_cast<std::uint32_t>(pod_set_of(workload, admission.pod_sets[i], i));
      if (pod_set >= workload.gang.pod_sets.size() ||
          request_position(held, pod_set, run.charged->request) < held.requests.size())
        continue;
      held.requests.push_back(intern(run.charged->request));
      held.variants.push_back(pod_set);
    }
  }
}

Held ClusterUsage::held_of_part(const Workload& workload, const Admission& part) {
  Accounting unused;
  Held held = held_of(workload, part, {}, unused);
  held.claims.clear();
  return held;
}

void ClusterUsage::add_quota(QuotaNode queue, const ResourceFlavors& flavors, const Amounts& usage,
                             Held& held) const {
  for (const auto& [resource, flavor] : flavors) {
    const std::optional<QuotaColumn> column = ledger_.column(queue, flavor, resource);
    const std::int64_t amount = usage.get(resource);
    if (column && amount != 0) held.quota.push_back({queue, *column, amount});
  }
}

void ClusterUsage::add_pods(const PodSetDecision& pod_set, std::uint32_t position,
                            Held& held) const {
  if (pod_set.placement.empty()) return;
  const std::optional<FlavorId> flavor = find_flavor(flavors_, pod_set.topology_flavor);
  const solver::FlavorView& view = *cluster_->view(*flavor, pod_set.open);
  for (const solver::LeafPods& leaf : pod_set.placement) {
    held.pods.push_back({view.cells()[topology::index(leaf.leaf)], position, leaf.pods});
  }
}

const Held& ClusterUsage::place(GangId gang, const Workload& workload, const Decision& decision) {
  Held held = held_of(workload, decision);
  take(held);
  return held_[gang] = std::move(held);
}

Held ClusterUsage::held_of(const Workload& workload, const Decision& decision) {
  Held held = empty_hands(workload);
  std::size_t parts = 0;
  for (const PodSetDecision& pod_set : decision.pod_sets) parts += pod_set.placement.size();
  held.pods.reserve(parts);
  const std::optional<QuotaNode> queue = ledger_.queue(decision.cluster_queue);
  for (std::size_t i = 0; i < decision.pod_sets.size(); ++i) {
    const PodSetDecision& pod_set = decision.pod_sets[i];
    if (queue) {
      Amounts usage = pod_set.usage;
      if (usage.empty() && i < workload.quota_requests.size()) {
        usage = workload.quota_requests[i].times(pod_set.count);
      }
      add_quota(*queue, pod_set.flavors, usage, held);
    }
    add_pods(pod_set, static_cast<std::uint32_t>(i), held);
  }
  held.claims = claims_.of(workload, held.pods, *cluster_);
  held.follows_pods = cluster_->mixes_leaves() &&
                      std::any_of(held.pods.begin(), held.pods.end(), [&](const Held::Pods& part) {
                        return !cluster_->cells()->is_host(part.cell);
                      });
  return held;
}

void ClusterUsage::reserve_quota(QuotaNode queue, QuotaColumn column, std::int64_t amount) {
  Held held;
  held.quota.push_back({queue, column, amount});
  take(held);
  reserved_.push_back(std::move(held));
}

Held ClusterUsage::room_of(const Workload& workload, std::span<const PodSetDecision> pod_sets) {
  Held held = empty_hands(workload);
  for (std::size_t i = 0; i < pod_sets.size(); ++i) {
    add_pods(pod_sets[i], static_cast<std::uint32_t>(i), held);
  }
  return held;
}

void ClusterUsage::reserve_room(const Workload& workload,
                                std::span<const PodSetDecision> pod_sets) {
  take(reserved_.emplace_back(room_of(workload, pod_sets)));
}

void ClusterUsage::promise(GangId gang, const Workload& workload, const Admission& admission) {
  Accounting unused;
  end_promise(gang);
  take(promised_[gang] = held_of(workload, admission, {}, unused));
}

void ClusterUsage::end_promise(GangId gang) {
  if (const auto promised = promised_.extract(gang)) give_back(promised.mapped());
}

void ClusterUsage::end_promises() {
  while (!promised_.empty()) end_promise(promised_.begin()->first);
}

void ClusterUsage::end_reservations() {
  for (auto it = reserved_.rbegin(); it != reserved_.rend(); ++it) give_back(*it);
  reserved_.clear();
}

/// False if another gang has come to a domain that the placement would own.
bool ClusterUsage::may_claim(const Workload& workload, const Held& wanted,
                             const Claims::List& own) const {
  std::map<solver::ExclusiveScope, solver::HostTest> foreign;
  for (const auto& claim : claims_.of(workload, wanted.pods, *cluster_)) {
    if (std::any_of(own.begin(), own.end(),
                    [&](const auto& has) { return has->hosts == claim->hosts; }))
      continue;
    solver::HostTest& test = foreign[claim->scope];
    if (!test) test = claims_.foreign(workload, claim->scope, own, *cluster_, capacity_);
    if (std::any_of(claim->hosts.begin(), claim->hosts.end(), test)) return false;
  }
  return true;
}

bool ClusterUsage::room_for(const Workload& workload, std::span<const PodSetDecision> pod_sets) {
  const Held wanted = room_of(workload, pod_sets);
  open_locks(workload.gang);
  std::vector<topology::RowAmounts> rows;
  rows.reserve(wanted.requests.size());
  for (const auto& each : wanted.requests)
    rows.push_back(capacity_.rows_of(solver::pod_amounts(each->request)));
  std::size_t assumed = 0;
  const Claims::List own = claims_.own(workload, {});
  bool fits = may_claim(workload, wanted, own);
  close_claimed(own, capacity_, -1);
  for (; assumed < wanted.pods.size() && fits; ++assumed) {
    const Held::Pods& part = wanted.pods[assumed];
    fits = capacity_.fits(part.cell, rows[part.pod_set], part.pods);
    if (!fits) break;
    capacity_.book(part.cell, rows[part.pod_set], part.pods);
  }
  for (std::size_t i = 0; i < assumed; ++i) {
    const Held::Pods& part = wanted.pods[i];
    capacity_.release(part.cell, rows[part.pod_set], part.pods);
  }
  close_claimed(own, capacity_, 1);
  return fits;
}

Held ClusterUsage::release(GangId gang) {
  const auto at = held_.find(gang);
  if (at == held_.end()) return {};
  Held held = std::move(at->second);
  held_.erase(at);
  growths_.erase(gang);
  give_back(held);
  return held;
}

ClusterUsage ClusterUsage::without(std::span<const GangId> gangs,
                                   std::span<const PodRecord* const> pods) const {
  ClusterUsage books(*cluster_, flavors_, capacity_, claims_, ledger_, index_);
  books.spares_ = spares_;
  std::set<GangId> ended;
  for (const GangId gang : gangs) {
    const auto at = held_.find(gang);
    if (at != held_.end() && ended.insert(gang).second) books.give_back(at->second);
  }
  std::set<std::pair<std::string_view, std::string_view>> gone;
  std::set<std::string_view> owners;
  std::set<std::uint32_t> left;  // hosts of pods that own their domains by themselves
  for (const PodRecord* pod : pods) {
    if (!counts(*pod)) continue;
    if (!gone.emplace(pod->namespace_name, pod->name).second) continue;
    const std::optional<topology::NodeId> node = cluster_->find_node(pod->node.view());
    books.capacity_.remove_pod(*node, solver::pod_amounts(pod->request));
    books.spares_.follow(*node, books.capacity_);
    owners.insert(pod->workload);
    if (!pod->exclusive_label.empty()) left.insert(topology::index(*node));
  }
  for (const auto& claim : claims_.all()) {
    if (claim->of_running &&
        (claim->workload.empty() ? left.contains(claim->pod_on) : owners.contains(claim->workload)))
      books.claims_.remove({claim}, books.capacity_);
  }
  return books;
}

std::map<GangId, std::int64_t> ClusterUsage::quota_holders(QuotaColumn column) const {
  std::map<GangId, std::int64_t> held;
  for (const auto& [gang, all] : held_) {
    for (const Held::Quota& quota : all.quota) {
      if (quota.column == column) held[gang] += quota.amount;
    }
  }
  return held;
}

Admission admission_of(const Decision& decision, const Workload& workload, const Cluster& cluster,
                       std::span<const Flavor> flavors) {
  Admission admission = quota_side(decision, workload);
  for (std::size_t i = 0; i < decision.pod_sets.size(); ++i) {
    const PodSetDecision& chosen = decision.pod_sets[i];
    PodSetAssignment& assignment = admission.pod_sets[i];
    const std::optional<FlavorId> flavor = find_flavor(flavors, chosen.topology_flavor);
    if (!flavor || !cluster.view(*flavor, chosen.open)) continue;
    name_domains(cluster.view(*flavor, chosen.open)->tree(), chosen.placement, assignment);
  }
  return admission;
}

void name_domains(const topology::DomainTree& tree, const solver::PodSetPlacement& placement,
                  PodSetAssignment& assignment) {
  const std::vector<topology::TopologyLevel>& levels = tree.topology().levels;
  assignment.levels.clear();
  assignment.levels.reserve(levels.size());
  for (const topology::TopologyLevel& level : levels) assignment.levels.push_back(level.label);
  assignment.domains = {};
  assignment.domains.reserve(placement.size(), levels.size());
  std::vector<Symbol> path(levels.size());
  for (const solver::LeafPods& leaf : placement) {
    tree.path(tree.domain_of(leaf.leaf), path);
    assignment.domains.add(path, leaf.pods);
  }
}

void ClusterUsage::grow(GangId gang, const Workload& workload, const Decision& added) {
  add(gang, held_of(workload, added));
}

/// Which of the workload's pods stand beside the admission depends on all of it, so they are
/// counted when the whole is known (ClusterCache).
void ClusterUsage::grow(GangId gang, const Workload& workload, const Admission& added,
                        Accounting& accounting) {
  add(gang, held_of(workload, added, {}, accounting));
}

void ClusterUsage::add(GangId gang, Held added) {
  const auto at = held_.find(gang);
  if (at == held_.end()) throw BrokenInvariant("gang " + text(gang) + " grows and holds nothing");
  Held& held = at->second;
  take(added);
  growths_[gang].push_back({held.pods.size(), held.quota.size(), held.claims.size()});
  held.claims.insert(held.claims.end(), added.claims.begin(), added.claims.end());
  held.pods.insert(held.pods.end(), added.pods.begin(), added.pods.end());
  held.quota.insert(held.quota.end(), added.quota.begin(), added.quota.end());
  held.follows_pods = held.follows_pods || added.follows_pods;
}

std::size_t ClusterUsage::growths(GangId gang) const {
  const auto at = growths_.find(gang);
  return at == growths_.end() ? 0 : at->second.size();
}

Held ClusterUsage::part(GangId gang, std::size_t number) const {
  const Held& all = held_.at(gang);
  const auto marks = growths_.find(gang);
  if (marks == growths_.end()) return all;
  const auto place = [](std::size_t at) { return static_cast<std::ptrdiff_t>(at); };
  const Mark begin = number == 0 ? Mark{0, 0, 0} : marks->second.at(number - 1);
  const Mark end = number < marks->second.size()
                       ? marks->second[number]
                       : Mark{all.pods.size(), all.quota.size(), all.claims.size()};
  Held part;
  part.requests = all.requests;
  part.pods.assign(all.pods.begin() + place(begin.pods), all.pods.begin() + place(end.pods));
  part.quota.assign(all.quota.begin() + place(begin.quota), all.quota.begin() + place(end.quota));
  part.claims.assign(all.claims.begin() + place(begin.claims),
                     all.claims.begin() + place(end.claims));
  part.follows_pods = all.follows_pods;
  return part;
}

Held ClusterUsage::shrink(GangId gang) {
  Held last = part(gang, growths(gang));
  give_back(last);
  Held& rest = held_.at(gang);
  rest.pods.resize(rest.pods.size() - last.pods.size());
  rest.quota.resize(rest.quota.size() - last.quota.size());
  rest.claims.resize(rest.claims.size() - last.claims.size());
  const auto marks = growths_.find(gang);
  marks->second.pop_back();
  if (marks->second.empty()) growths_.erase(marks);
  return last;
}

}  // namespace tessera::core
