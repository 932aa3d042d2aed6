// SPDX-License-Identifier: Apache-2.0
#include "actors/cache/cluster_cache.h"

#include <algorithm>

#include "model/grown.h"
#include "model/held_at_start.h"
#include "topology/held_spares.h"

namespace tessera::core {
namespace {

/// A tree has about one spare slot for every 16 nodes.
std::size_t coming_nodes(std::size_t nodes) {
  constexpr std::size_t kFew = 1024;
  return std::max(std::min(kFew, nodes), nodes / 16);
}

/// Keeps room behind the nodes of live worlds. Returns for how many more.
std::uint32_t make_room(WorldState& state) {
  if (state.own_nodes.empty()) return 0;
  const std::size_t nodes = state.own_nodes.size();
  const std::size_t coming = coming_nodes(nodes);
  state.own_nodes.reserve(nodes + coming);
  state.nodes = state.own_nodes;
  return static_cast<std::uint32_t>(coming);
}

}  // namespace

WorldState state_of(const std::shared_ptr<const Inventory>& inventory, bool live) {
  WorldState state;
  if (live) {
    state.own_nodes.reserve(inventory->nodes.size() + coming_nodes(inventory->nodes.size()));
    state.own_nodes = inventory->nodes;
  }
  state.nodes = live ? std::span<const topology::NodeRecord>(state.own_nodes) : inventory->nodes;
  state.pods.insert(inventory->pods.pointers().begin(), inventory->pods.pointers().end());
  for (HeldAtStart& held : held_at_start(inventory)) {
    state.live.emplace(held.admitted.gang, std::move(held.admitted));
  }
  for (const Workload& workload : inventory->workloads) {
    if (workload.gang.has_exclusive_group())
      state.exclusive[workload.key()] = {inventory, &workload};
    state.tolerates_cordon = state.tolerates_cordon || tolerates_cordon(workload);
  }
  return state;
}

ClusterCache::ClusterCache(WorldState state, std::span<const Flavor> flavors,
                           std::span<const topology::TopologySpec> topologies, const Ledger& ledger,
                           const config::Profile& profile, const solver::IndexLimits& index,
                           Accounting& accounting)
    : state_(std::move(state)),
      flavors_(flavors),
      topologies_(topologies),
      profile_(profile),
      index_(index),
      idle_(ledger) {
  const std::uint32_t coming = make_room(state_);
  // Pods on cordoned nodes matter to exclusive groups and held spares, and only a live tree books
  // them.
  const bool needs_cordoned_nodes =
      !state_.exclusive.empty() || state_.tolerates_cordon || topology::holds_spares(topologies);
  const auto use =
      is_live() || needs_cordoned_nodes ? topology::TreeUse::kLive : topology::TreeUse::kOnce;
  cluster_ = std::make_unique<Cluster>(state_.nodes, flavors, profile, use, coming);
  current_ = std::make_unique<ClusterUsage>(*cluster_, flavors, ledger, index, topologies);
  for (const PodPtr& pod : state_.pods) index_pod(*pod);
  for (const auto& [gang, admitted] : state_.live) {
    if (!admitted.workload->claimed_domain.empty())
      claiming_.emplace(admitted.workload->claimed_domain, gang);
  }
  accounting.admitted_workloads = static_cast<std::int64_t>(state_.live.size());
  book_state(*current_, running_claims_, accounting);
}

void ClusterCache::book_state(ClusterUsage& books, RunningClaims& claims,
                              Accounting& accounting) const {
  for (const GangId gang : gangs_of(state_.live)) {
    const Admitted& admitted = state_.live.at(gang);
    books.admit(gang, *admitted.workload, *admitted.admission, settling_pods(admitted), accounting);
  }
  books.count_pods(state_.pods, state_.live, profile_.pod_usage, accounting);
  for (const auto& [key, workload] : state_.exclusive)
    claims.set_workload(*workload, pods_of_.contains(key), books);
  for (const PodPtr& pod : state_.pods) {
    if (!pod->exclusive_label.empty()) claims.set_pod(*pod, true, books);
  }
}

ClusterUsage& ClusterCache::empty() {
  if (!empty_)
    empty_ = std::make_unique<ClusterUsage>(*cluster_, flavors_, idle_, index_, topologies_);
  return *empty_;
}

const std::vector<bool>& ClusterCache::broken_nodes() const {
  if (broken_) return *broken_;
  std::vector<bool>& broken = broken_.emplace();
  for (std::size_t node = 0; node < state_.nodes.size(); ++node) {
    if (is_healthy(state_.nodes[node])) continue;
    broken.resize(state_.nodes.size());
    broken[node] = true;
  }
  return broken;
}

ClusterUsage& ClusterCache::healthy() {
  if (!any_node_broken()) return empty();
  if (!healthy_) {
    healthy_nodes_ = healthy_nodes(state_.nodes);
    const std::size_t coming = is_live() ? coming_nodes(healthy_nodes_.size()) : 0;
    healthy_nodes_.reserve(healthy_nodes_.size() + coming);
    healthy_cluster_ = std::make_unique<Cluster>(
        healthy_nodes_, flavors_, profile_,
        is_live() ? topology::TreeUse::kLive : topology::TreeUse::kOnce, coming);
    healthy_ =
        std::make_unique<ClusterUsage>(*healthy_cluster_, flavors_, idle_, index_, topologies_);
  }
  return *healthy_;
}

void ClusterCache::place(const Decision& decision, const Admitted& admitted) {
  current_->place(admitted.gang, *admitted.workload, decision);
  note_live(admitted);
}

void ClusterCache::admit(const Admitted& admitted, Accounting& accounting) {
  if (!deleted_.empty() && admitted.workload->gang.has_exclusive_group()) may_claim_deleted_ = true;
  current_->admit(admitted.gang, *admitted.workload, *admitted.admission, settling_pods(admitted),
                  accounting);
  note_live(admitted);
}

void ClusterCache::grow(const Decision& decision, const Admitted& added) {
  tell_goes(added.gang);
  current_->grow(added.gang, *added.workload, decision);
  note_growth(added);
}

void ClusterCache::grow(const Admitted& added, Accounting& accounting) {
  tell_goes(added.gang);
  current_->grow(added.gang, *added.workload, *added.admission, accounting);
  note_growth(added);
}

void ClusterCache::note_growth(const Admitted& added) {
  Admitted all = state_.live.at(added.gang);
  all.admission = std::make_shared<const Admission>(merged(*all.admission, *added.admission));
  growths_[added.gang].push_back(added.admission);
  note_live(all);
}

Held ClusterCache::retract(GangId gang) {
  const auto growths = growths_.find(gang);
  if (growths == growths_.end()) return release(gang);
  const std::shared_ptr<const Admission> added = std::move(growths->second.back());
  growths->second.pop_back();
  if (growths->second.empty()) growths_.erase(growths);
  tell_goes(gang);
  Held held = current_->shrink(gang);
  Admitted rest = state_.live.at(gang);
  rest.admission = std::make_shared<const Admission>(unmerged(*rest.admission, *added));
  note_live(rest);
  return held;
}

void ClusterCache::note_live(const Admitted& admitted) {
  if (const auto before = state_.live.find(admitted.gang); before != state_.live.end())
    siblings_.note(before->second, -1);
  siblings_.note(admitted, 1);
  state_.live.insert_or_assign(admitted.gang, admitted);
  if (!admitted.workload->claimed_domain.empty())
    claiming_.emplace(admitted.workload->claimed_domain, admitted.gang);
  if (holders_) holders_->note(admitted, current_->held().at(admitted.gang));
  if (occupants_) add_occupant(admitted);
  if (is_live() && !has_new_borrower_) {
    for (const Held::Quota& part : current_->held().at(admitted.gang).quota)
      has_new_borrower_ = has_new_borrower_ || current_->ledger().borrows(part.queue, part.column);
  }
  for (UsageWatcher* each : watchers_) each->came(admitted, current_->held().at(admitted.gang));
  if (gang_of_) (*gang_of_)[admitted.workload->key()] = admitted.gang;
  if (!pods_of_.empty()) recount(pods_of(admitted.workload->key()), &admitted);
}

Held ClusterCache::release(GangId gang) {
  const auto at = state_.live.find(gang);
  if (at == state_.live.end()) return {};
  if (!pods_of_.empty()) recount(pods_of(at->second.workload->key()), nullptr);
  if (gang_of_) {
    const auto named = gang_of_->find(at->second.workload->key());
    if (named != gang_of_->end() && named->second == gang) gang_of_->erase(named);
  }
  if (!claiming_.empty()) claiming_.erase({at->second.workload->claimed_domain, gang});
  siblings_.note(at->second, -1);
  state_.live.erase(at);
  if (holders_) holders_->forget(gang);
  tell_goes(gang);
  growths_.erase(gang);
  return current_->release(gang);
}

void ClusterCache::tell_goes(GangId gang) {
  parts_.erase(gang);
  for (UsageWatcher* each : watchers_) each->goes(gang);
  if (!occupants_) return;
  const Held& held = current_->held().at(gang);
  occupants_->remove(gang, held);
  for (const Held::Pods& part : held.pods) room_limits_.note_change(part.cell);
}

void ClusterCache::add_occupant(const Admitted& admitted) {
  const Held& held = current_->held().at(admitted.gang);
  const auto queue = idle_.queue(admitted.admission->cluster_queue);
  occupants_->add(admitted, queue.value_or(Occupants::kNoQueue), held);
  for (const Held::Pods& part : held.pods) room_limits_.note_change(part.cell);
}

RackSource ClusterCache::rack_source() {
  if (!occupants_) {
    occupants_.emplace(cluster_->cells()->cell_count(), profile_.protected_gpus);
    for (const auto& [gang, admitted] : state_.live) add_occupant(admitted);
  }
  return {current_->capacity(), *occupants_, current_->live_index().workers()};
}

void ClusterCache::begin_updates() {
  changes_ = {};
  changes_.has_new_borrower = std::exchange(has_new_borrower_, false);
}

void ClusterCache::note_freed(topology::NodeId node, const Amounts& freed) {
  changes_.nodes[node].freed.add(freed);
  // Another host of the domain may have become a spare, or stopped being one.
  if (current_->spares().any() && freed.get(topology::gpu_resource()) != 0)
    changes_.is_incomplete = true;
  for (const topology::CellId cell : cluster_->cells()->cells_of_node(node))
    room_limits_.note_change(cell);
}

void ClusterCache::note_use(const PodRecord& pod, topology::NodeId node, int sign) {
  const Amounts freed = solver::pod_amounts(pod.request).times(-sign);
  note_freed(node, freed);
  for (UsageWatcher* each : watchers_)
    each->changed([&](ClusterUsage& copy) {
      copy.scratch_capacity().remove_pod(node, freed);
      copy.spares().follow(node, copy.scratch_capacity());
    });
}

void ClusterCache::count_quota(const PodRecord& pod, bool counts, const Amounts& credit) {
  const std::span<const Held::Quota> moves = current_->count_quota(pod, counts, credit);
  if (moves.empty()) return;
  changes_.quota = true;
  for (UsageWatcher* each : watchers_)
    each->changed([&](ClusterUsage& copy) {
      for (const auto& [queue, column, amount] : moves) {
        amount > 0 ? copy.scratch_ledger().add(queue, column, amount)
                   : copy.scratch_ledger().remove(queue, column, -amount);
      }
    });
}

/// A claim would include the nodes that are deleted but still have their numbers.
bool ClusterCache::follow_claims(const PodRecord& pod, bool runs) {
  const auto workload = state_.exclusive.find(pod.workload);
  const bool of_workload = workload != state_.exclusive.end() && !pods_of_.contains(pod.workload);
  if (!of_workload && pod.exclusive_label.empty()) return true;
  if (runs && !deleted_.empty()) return false;
  if (of_workload) running_claims_.set_workload(*workload->second, runs, *current_);
  if (!pod.exclusive_label.empty()) running_claims_.set_pod(pod, runs, *current_);
  changes_.is_incomplete = true;
  for (UsageWatcher* each : watchers_) each->invalidated();
  return true;
}

std::vector<const Admitted*> ClusterCache::claiming(const std::string& domain) const {
  std::vector<const Admitted*> gangs;
  for (auto at = claiming_.lower_bound({domain, GangId{}});
       at != claiming_.end() && at->first == domain; ++at)
    gangs.push_back(&state_.live.at(at->second));
  return gangs;
}

/// Asks the trees first, since the cluster's own list of hostnames is made anew after each change.
std::optional<topology::NodeId> ClusterCache::find_host(Symbol host) const {
  for (std::uint32_t f = 0; f < flavors_.size(); ++f) {
    const solver::FlavorView* view = cluster_->view(FlavorId{f}, true);
    const auto leaf = view == nullptr ? std::nullopt : view->tree().find_host(host);
    if (leaf) return view->tree().nodes(*leaf).front();
  }
  return cluster_->find_host(host);
}

NodeOfHost ClusterCache::by_host() const {
  return [this](Symbol host) {
    const auto node = find_host(host);
    return node && !cluster_->tree_hosts().is_deleted(*node) ? &nodes()[topology::index(*node)]
                                                             : nullptr;
  };
}

const Holders& ClusterCache::holders() {
  if (!holders_) {
    holders_.emplace(idle_);
    for (const auto& [gang, admitted] : state_.live)
      holders_->note(admitted, current_->held().at(gang));
  }
  return *holders_;
}

const KaiAmounts& ClusterCache::kai_total() {
  if (kai_total_) return *kai_total_;
  Amounts sum;
  for (const topology::NodeRecord& node : state_.nodes) {
    if (node.usable()) sum.add(node.allocatable);
  }
  for (const PodPtr& pod : state_.pods) {
    if (pod->kai_queue.empty() && pod->workload.empty() && current_->counts(*pod))
      sum.subtract(pod->request);
  }
  kai_total_ = kai_amounts(sum);
  for (std::int64_t& each : *kai_total_) each = std::max<std::int64_t>(0, each);
  return *kai_total_;
}

void ClusterCache::as_if_healthy(topology::NodeId node,
                                 const std::function<void(ClusterUsage&)>& look) {
  topology::NodeRecord other = healthy_node(state_.nodes[topology::index(node)]);
  if (is_live() && !counts_by_domain() && cluster_->may_change(node, other)) {
    const auto exchange = [&] {
      std::swap(state_.own_nodes[topology::index(node)], other);
      cluster_->update_node(node, other, false, current_->scratch_capacity(),
                            current_->live_index());
    };
    for (UsageWatcher* each : watchers_) each->invalidated();
    exchange();
    look(*current_);
    exchange();
    return;
  }
  std::vector<topology::NodeRecord> nodes(state_.nodes.begin(), state_.nodes.end());
  nodes[topology::index(node)] = std::move(other);
  const Cluster cluster(nodes, flavors_, profile_);
  ClusterUsage books(cluster, flavors_, idle_, index_, topologies_);
  Accounting unused;  // lost domains were reported when the state was read
  RunningClaims claims;
  book_state(books, claims, unused);
  look(books);
}

WorldState ClusterCache::take_state() {
  WorldState state = std::move(state_);
  std::vector<topology::NodeRecord>& nodes = state.own_nodes;
  std::erase_if(nodes, [this](const auto& node) { return deleted_.contains(node.name); });
  for (auto& [name, node] : added_) nodes.push_back(std::move(node));
  const auto before = [](const auto& a, const auto& b) { return a.name.view() < b.name.view(); };
  const auto rest = std::is_sorted_until(nodes.begin(), nodes.end(), before);
  std::sort(rest, nodes.end(), before);
  std::inplace_merge(nodes.begin(), rest, nodes.end(), before);
  state.nodes = nodes;
  return state;
}

bool ClusterCache::counts_by_domain() const {
  return current_->spares().any() || !current_->claims().all().empty();
}

ClusterCache::Followed ClusterCache::give_up() {
  stale_ = true;
  return {false, std::nullopt};
}

/// For a node that comes or moves.
void ClusterCache::forget_other_worlds() {
  for (UsageWatcher* each : watchers_) each->invalidated();
  changes_.is_incomplete = true;
  room_limits_.clear();
  running_claims_.forget_hosts();
  forget_domains();
  empty_ = nullptr;
  domain_levels_.clear();
  broken_.reset();
  healthy_ = nullptr;
}

void ClusterCache::forget_domains() {
  siblings_.forget();
  label_domains_.forget_labels();
}

/// For a node that has kept its leaves.
void ClusterCache::follow_in_other_worlds(topology::NodeId node,
                                          const topology::NodeRecord& before) {
  const topology::NodeRecord& now = state_.nodes[topology::index(node)];
  const auto follow = [&](ClusterUsage& copy) {
    cluster_->update_copy(node, before, copy.scratch_capacity(), copy.live_index());
    copy.spares().follow(node, copy.scratch_capacity());
  };
  for (UsageWatcher* each : watchers_) each->changed(follow);
  if (empty_) follow(*empty_);
  before.labels == now.labels ? label_domains_.forget_tests() : forget_domains();
  siblings_.forget_taints();
  domain_levels_.clear();
  if (broken_ && is_healthy(before) != is_healthy(now)) {
    broken_->resize(state_.nodes.size());
    (*broken_)[topology::index(node)] = !is_healthy(now);
    if (std::find(broken_->begin(), broken_->end(), true) == broken_->end()) broken_->clear();
  }
  if (!healthy_) return;
  const topology::NodeRecord was =
      std::exchange(healthy_nodes_[topology::index(node)], healthy_node(now));
  topology::Capacity& capacity = healthy_->scratch_capacity();
  if (healthy_cluster_->update_node(node, was, false, capacity, healthy_->live_index())) {
    healthy_->spares().follow(node, capacity);
  } else {
    healthy_ = nullptr;
  }
}

bool ClusterCache::add_healthy_node(topology::NodeRecord record, ClusterUsage& healthy) {
  if (!healthy_cluster_->may_add(record)) return false;
  healthy_nodes_.push_back(std::move(record));
  return healthy_cluster_->add_node(healthy_nodes_, healthy.scratch_capacity(),
                                    healthy.live_index());
}

ClusterCache::Followed ClusterCache::add_node(const topology::NodeRecord& record) {
  stale_ = stale_ || counts_by_domain() || !cluster_->may_add(record);
  if (stale_) {
    added_.insert_or_assign(record.name, record);
    return {false, std::nullopt};
  }
  const topology::NodeId node{static_cast<std::uint32_t>(state_.nodes.size())};
  std::unique_ptr<ClusterUsage> healthy = std::move(healthy_);
  std::optional<std::vector<bool>> broken = std::move(broken_);
  forget_other_worlds();
  if (healthy && add_healthy_node(healthy_node(record), *healthy)) healthy_ = std::move(healthy);
  if (broken && (!broken->empty() || !is_healthy(record))) {
    broken->resize(state_.nodes.size());
    broken->push_back(!is_healthy(record));
  }
  broken_ = std::move(broken);
  state_.own_nodes.push_back(record);
  state_.nodes = state_.own_nodes;
  stale_ = !cluster_->add_node(state_.nodes, current_->scratch_capacity(), current_->live_index());
  return stale_ ? Followed{false, std::nullopt} : Followed{true, node};
}

ClusterCache::Followed ClusterCache::update_node(const topology::NodeRecord& record) {
  kai_total_.reset();
  const std::optional<topology::NodeId> node = cluster_->number_of(record.name.view());
  if (!node) return add_node(record);
  if (deleted_.erase(record.name) > 0) {
    cluster_->set_deleted(*node, false);
    forget_other_worlds();
    stale_ =
        stale_ || counts_by_domain() || may_claim_deleted_ || left_behind_on_.contains(record.name);
  }
  const topology::NodeRecord before =
      std::exchange(state_.own_nodes[topology::index(*node)], record);
  bool moves = false;
  for (const Symbol label : changed_labels(before.labels, record.labels)) {
    moves = moves || is_placing_label(label, topologies_, flavors_);
    stale_ = stale_ || running_claims_.uses(label);
  }
  if (stale_ || (moves && counts_by_domain())) return give_up();
  const bool keeps_leaves = !moves && !cluster_->has_left_a_tree(*node);
  if (!keeps_leaves) forget_other_worlds();
  if (!cluster_->update_node(*node, before, moves, current_->scratch_capacity(),
                             current_->live_index()))
    return give_up();
  current_->spares().follow(*node, current_->scratch_capacity());
  if (keeps_leaves) follow_in_other_worlds(*node, before);
  Amounts freed = record.allocatable;
  freed.subtract(before.allocatable);
  note_freed(*node, freed);
  if (current_->spares().any() && is_healthy(before) != is_healthy(record))
    changes_.is_incomplete = true;
  if (auto& first = changes_.nodes[*node].before; !first) first = before;
  return {true, node};
}

ClusterCache::Followed ClusterCache::delete_node(Symbol name) {
  kai_total_.reset();
  added_.erase(name);
  const std::optional<topology::NodeId> node = cluster_->number_of(name.view());
  if (!node || deleted_.contains(name)) return {};
  // These see nodes that take no pods too.
  stale_ = stale_ || counts_by_domain() || cluster_->mixes_leaves();
  topology::NodeRecord down = state_.nodes[topology::index(*node)];
  down.ready = false;
  const Followed followed = update_node(down);
  deleted_.insert(name);
  cluster_->set_deleted(*node, true);
  forget_other_worlds();
  return followed;
}

void ClusterCache::note_sibling(const PodRecord& pod, int sign) {
  if (!pod.may_be_sibling()) return;
  siblings_.note(pod, sign);
  changes_.sibling_namespaces.insert(pod.namespace_name);
}

void ClusterCache::index_pod(const PodRecord& pod) {
  if (!pod.workload.empty()) {
    pods_of_[pod.workload][pod.node.str()].emplace(pod.namespace_name, pod.name);
  }
}

std::vector<const PodRecord*> ClusterCache::pods_of(const std::string& workload) const {
  std::vector<const PodRecord*> pods;
  const auto found = pods_of_.find(workload);
  if (found == pods_of_.end()) return pods;
  for (const auto& [node, keys] : found->second) {
    for (const PodKey& key : keys) pods.push_back(state_.pods.find(key)->get());
  }
  return pods;
}

std::vector<const PodRecord*> ClusterCache::pods_of(const std::string& workload,
                                                    std::string_view node) const {
  std::vector<const PodRecord*> pods;
  const auto found = pods_of_.find(workload);
  if (found == pods_of_.end()) return pods;
  const auto here = found->second.find(node);
  if (here == found->second.end()) return pods;
  for (const PodKey& key : here->second) pods.push_back(state_.pods.find(key)->get());
  return pods;
}

std::vector<const PodRecord*> ClusterCache::settling_pods(const Admitted& admitted) const {
  if (profile_.pod_usage != config::PodUsage::kAll || !has_domains(*admitted.admission)) return {};
  return pods_to_seat(*admitted.workload, pods_of(admitted.workload->key()));
}

const Admitted* ClusterCache::holder(const PodRecord& pod) {
  if (pod.workload.empty()) return nullptr;
  if (!gang_of_) {
    gang_of_.emplace();
    for (const auto& [gang, admitted] : state_.live) (*gang_of_)[admitted.workload->key()] = gang;
  }
  const auto gang = gang_of_->find(pod.workload);
  return gang == gang_of_->end() ? nullptr : &state_.live.at(gang->second);
}

const Admitted* ClusterCache::assigned(const PodRecord& pod) {
  const Admitted* admitted = profile_.pod_usage == config::PodUsage::kAll ? holder(pod) : nullptr;
  return admitted != nullptr && has_domains(*admitted->admission) ? admitted : nullptr;
}

void ClusterCache::recount(const std::vector<const PodRecord*>& pods, const Admitted* admitted,
                           const Held* near) {
  std::vector<std::optional<topology::NodeId>> before;
  for (const PodRecord* pod : pods) {
    before.push_back(current_->discount_pod(*pod));
    if (!pod->kai_queue.empty() && !pod->charge)
      count_quota(*pod, admitted == nullptr || !stands_for(*admitted->workload, *pod));
  }
  const bool stood_for = admitted != nullptr && has_domains(*admitted->admission) &&
                         profile_.pod_usage == config::PodUsage::kAll;
  std::vector<const PodRecord*> counted = pods;
  SlotCredit credit;
  if (stood_for) {
    const std::vector<const PodRecord*> to_seat = pods_to_seat(*admitted->workload, pods);
    const std::set<const PodRecord*> seats(to_seat.begin(), to_seat.end());
    std::erase_if(counted, [&seats](const PodRecord* pod) { return seats.count(pod) > 0; });
    const std::vector<const PodRecord*> strays =
        find_strays(*cluster_, near != nullptr ? *near : current_->held().at(admitted->gang),
                    *admitted->workload, *admitted->admission, to_seat);
    counted.insert(counted.end(), strays.begin(), strays.end());
    credit.add(*cluster_, *admitted->workload, *admitted->admission, to_seat, strays);
  }
  for (const PodRecord* pod : counted) current_->count_pod(*pod, profile_.pod_usage);

  for (std::size_t i = 0; i < pods.size(); ++i) {
    const bool counts = current_->counts(*pods[i]);
    // As in a new engine, the gang pays only for the slot that has left a deleted node.
    const bool is_left_behind = stood_for && counts && pods[i]->charge &&
                                deleted_.contains(Symbol::find(pods[i]->node.view()));
    if (is_left_behind) left_behind_on_.insert(Symbol::find(pods[i]->node.view()));
    if (pods[i]->charge)
      count_quota(*pods[i], admitted == nullptr || (stood_for && counts && !is_left_behind),
                  credit.of(*pods[i]));
    if (before[i].has_value() == counts) continue;
    touched_.push_back(before[i] ? *before[i] : *cluster_->find_node(pods[i]->node.view()));
    note_use(*pods[i], touched_.back(), counts ? 1 : -1);
  }
}

void ClusterCache::recount_near(const PodRecord& pod, const Admitted& admitted) {
  const Held& held = current_->held().at(admitted.gang);
  const std::vector<Held::Pods>& parts = held.pods;
  const auto [at, is_new] = parts_.try_emplace(admitted.gang);
  PartsByCell& known = at->second;
  for (std::size_t i = 0; is_new && i < parts.size(); ++i) {
    known.parts.emplace(parts[i].cell, parts[i]);
    known.samples.emplace(held.requests[parts[i].pod_set].get(), parts[i]);
    known.on_hosts = known.on_hosts && cluster_->cells()->is_host(parts[i].cell) &&
                     cluster_->cells()->nodes(parts[i].cell).size() == 1;
  }
  if (const auto node = cluster_->find_node(pod.node.view()); node && known.on_hosts) {
    Held near;
    const auto add = [&](const Held::Pods& part, std::int64_t pods) {
      near.pods.push_back({part.cell, static_cast<std::uint32_t>(near.requests.size()), pods});
      near.requests.push_back(held.requests[part.pod_set]);
    };
    for (const auto& [request, part] : known.samples) add(part, 0);
    for (const topology::CellId cell : cluster_->cells()->cells_of_node(*node)) {
      for (auto [each, end] = known.parts.equal_range(cell); each != end; ++each)
        add(each->second, each->second.pods);
    }
    return recount(pods_of(pod.workload, pod.node.view()), &admitted, &near);
  }
  const bool by_node = std::all_of(parts.begin(), parts.end(), [&](const Held::Pods& part) {
    return cluster_->cells()->nodes(part.cell).size() == 1;
  });
  recount(by_node ? pods_of(pod.workload, pod.node.view()) : pods_of(pod.workload), &admitted);
}

ClusterCache::Followed ClusterCache::update_pod(const PodRecord& record) {
  if (record.workload.empty()) kai_total_.reset();
  const PodKey key{record.namespace_name, record.name};
  Followed followed = delete_pod(key);
  state_.pods.insert(std::make_shared<PodRecord>(record));
  stale_ = stale_ || !follow_claims(record, true);
  index_pod(record);
  if (stale_) return give_up();
  note_sibling(record, 1);
  if (record.uses_quota()) {
    const Admitted* held = holder(record);
    count_quota(record, held == nullptr || !stands_for(*held->workload, record));
  }
  if (const Admitted* admitted = assigned(record)) {
    if (current_->held().at(admitted->gang).follows_pods) return give_up();
    recount_near(record, *admitted);
    return followed;
  }
  const std::optional<topology::NodeId> node = current_->count_pod(record, profile_.pod_usage);
  if (node) note_use(record, *node, 1);
  // A bound pod never moves. If it is on another node, it is another pod with the same name.
  if (node && followed.node && *node != *followed.node) touched_.push_back(*followed.node);
  return {true, node ? node : followed.node};
}

ClusterCache::Followed ClusterCache::delete_pod(const PodKey& key) {
  const auto at = state_.pods.find(key);
  if (at == state_.pods.end()) return {};
  const PodRecord record = **at;
  if (record.workload.empty()) kai_total_.reset();
  state_.pods.erase(at);
  const auto of_workload = pods_of_.find(record.workload);
  if (of_workload != pods_of_.end()) {
    const auto on_node = of_workload->second.find(record.node.view());
    on_node->second.erase(key);
    if (on_node->second.empty()) of_workload->second.erase(on_node);
    if (of_workload->second.empty()) pods_of_.erase(of_workload);
  }
  if (stale_ || !follow_claims(record, false)) return give_up();
  note_sibling(record, -1);
  if (record.uses_quota()) count_quota(record, false);
  const Followed followed{true, current_->discount_pod(record)};
  if (followed.node) note_use(record, *followed.node, -1);
  if (const Admitted* admitted = assigned(record)) {
    if (current_->held().at(admitted->gang).follows_pods) return give_up();
    recount_near(record, *admitted);
  }
  return followed;
}

}  // namespace tessera::core
