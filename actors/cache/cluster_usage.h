// SPDX-License-Identifier: Apache-2.0
// ClusterUsage: what is held, in capacity and in quota, by pods without a workload, by admitted
// workloads and by what a run has placed.
//
// A what-if works on without() or on a copy: capacity and index are copy-on-write, the lists of
// what is held are not. The same calls in any order give the same books. Booking is by name
// (flavor, level values, host names), so that an admission can be booked on another Cluster as
// well. Does not decide anything. What cannot be booked, or is booked elsewhere than the admission
// says, goes into Accounting.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "actors/cache/accounting.h"
#include "actors/cache/claims.h"
#include "actors/cache/closed_domains.h"
#include "actors/cache/seating.h"
#include "actors/cache/slot_credit.h"
#include "actors/cache/spares.h"
#include "actors/capacity/cluster.h"
#include "actors/quota/ledger.h"
#include "model/admitted.h"
#include "solver/index/index.h"

namespace tessera::core {

class ClusterUsage {
 public:
  /// The cluster, the flavors and the topologies outlive the books.
  ClusterUsage(const Cluster& cluster, std::span<const Flavor> flavors, Ledger ledger,
               const solver::IndexLimits& index,
               std::span<const topology::TopologySpec> topologies = {});
  /// A given capacity with its claims, and no holdings.
  ClusterUsage(const Cluster& cluster, std::span<const Flavor> flavors, topology::Capacity capacity,
               Claims claims, Ledger ledger, const solver::Index& index);

  const Cluster& cluster() const { return *cluster_; }
  const topology::Capacity& capacity() const { return capacity_; }
  /// For place_gang(), which books assumptions and takes them back.
  topology::Capacity& scratch_capacity() { return capacity_; }
  solver::Index& live_index() { return index_; }
  const solver::Index& live_index() const { return index_; }
  const Ledger& ledger() const { return ledger_; }
  /// For a search, which undoes its changes.
  Ledger& scratch_ledger() { return ledger_; }
  /// By gang.
  const std::unordered_map<GangId, Held>& held() const { return held_; }
  const OthersUse& others() const { return others_; }
  const Claims& claims() const { return claims_; }
  Spares& spares() { return spares_; }
  /// Gives the node locks that the gang requests their rows in the capacity. Call it before
  /// counting room for the gang. A what-if has no holdings, so call it before without() too.
  void open_locks(const solver::Gang& gang);
  /// Pods that request domain_lock() then find no room in these domains. Not for a what-if.
  void close_domains(const std::shared_ptr<const LabelDomains::ByDomain>& nodes,
                     const ClosedDomains::Domains& domains) {
    closed_domains_.set(nodes, domains, capacity_);
  }
  /// Returns true if the solver places this gang whenever it fits. Less room cannot help it then.
  bool finds_any_placement(const solver::Gang& gang) const {
    return gang.pod_sets.size() == 1 && !gang.is_tree() && !cluster().mixes_leaves() &&
           !spares_.any();
  }

  /// These two are for claims that no admission holds.
  void add_claims(const Claims::List& claims) { claims_.add(claims, capacity_); }
  void remove_claims(const Claims::List& claims) { claims_.remove(claims, capacity_); }
  /// For a what-if: nobody owns a domain.
  void drop_claims() { claims_.remove({claims_.all().begin(), claims_.all().end()}, capacity_); }
  /// How much quota of a column each gang holds, in any queue.
  std::map<GangId, std::int64_t> quota_holders(QuotaColumn column) const;

  /// Books quota and pods of `admission` for `gang`. `pods`: the bound pods of its workload, if
  /// they count where they run; those that the admission does not name are counted as use.
  void admit(GangId gang, const Workload& workload, const Admission& admission,
             std::span<const PodRecord* const> pods, Accounting& accounting);
  /// Counts the bound pods of the input as use, by the rule of the profile. After the admissions:
  /// their pods are settled.
  void count_pods(const SortedPods& pods, const std::unordered_map<GangId, Admitted>& live,
                  config::PodUsage rule, Accounting& accounting);
  /// Counts one pod for which no admission stands. Returns the node that it uses, or nothing if the
  /// pod does not count. A pod of a workload that is counted already stays so.
  std::optional<topology::NodeId> count_pod(const PodRecord& pod, config::PodUsage rule);
  /// Returns true if the pod, which exists in this world, uses its node by itself.
  bool counts(const PodRecord& pod) const;
  /// Undoes count_pod(), if the pod was counted.
  std::optional<topology::NodeId> discount_pod(const PodRecord& pod);
  /// Counts the quota that a pod uses by itself beyond `credit`, or ends that. Returns the changes,
  /// which are valid until the next call.
  std::span<const Held::Quota> count_quota(const PodRecord& pod, bool counts,
                                           const Amounts& credit);
  /// What count_quota() did since the last call. Below zero: given back.
  std::vector<Held::Quota> take_quota_moves() { return std::move(quota_moves_); }
  /// Books a decision that was placed on these books.
  const Held& place(GangId gang, const Workload& workload, const Decision& decision);
  /// Books what a gang gets besides what it holds: a decision that was placed on these books, or an
  /// admission of a record.
  void grow(GangId gang, const Workload& workload, const Decision& added);
  void grow(GangId gang, const Workload& workload, const Admission& added, Accounting& accounting);
  /// How often the gang grew since it was booked as a whole.
  std::size_t growths(GangId gang) const;
  /// What the gang got with growth `number`, from 1; 0: what it held before the first one.
  Held part(GangId gang, std::size_t number) const;
  /// Gives back the last growth of the gang, and returns what that was.
  Held shrink(GangId gang);
  /// True if a placement that was made on earlier books still fits, all pods together. Leaves the
  /// books as they were.
  bool room_for(const Workload& workload, std::span<const PodSetDecision> pod_sets);
  /// The two reserve functions take quota from a queue and the room of a placement, until
  /// end_reservations().
  void reserve_quota(QuotaNode queue, QuotaColumn column, std::int64_t amount);
  void reserve_room(const Workload& workload, std::span<const PodSetDecision> pod_sets);
  void end_reservations();
  /// Books an admission that the gang is to get, on top of what is held and whether it fits or not.
  void promise(GangId gang, const Workload& workload, const Admission& admission);
  void end_promise(GangId gang);
  void end_promises();
  bool has_promise(GangId gang) const { return promised_.contains(gang); }
  const std::map<GangId, Held>& promised() const { return promised_; }
  bool has_promises() const { return !promised_.empty(); }
  /// The room of a placement.
  Held room_of(const Workload& workload, std::span<const PodSetDecision> pod_sets);
  /// Gives back all that `gang` holds, and returns what that was.
  Held release(GangId gang);
  /// The room and quota of a decision that was placed on these books.
  Held held_of(const Workload& workload, const Decision& decision);
  /// The same of some pods of an admitted gang. The gang's other pods keep its exclusive domains.
  Held held_of_part(const Workload& workload, const Admission& part);
  /// These two change capacity and quota, but not who holds what. A search calls them through a
  /// Trial.
  void take(const Held& held);
  void give_back(const Held& held);
  /// A what-if: what would be free if these gangs and these counted pods ended. Has no holdings, so
  /// it costs what it touches, and not what is held.
  ClusterUsage without(std::span<const GangId> gangs, std::span<const PodRecord* const> pods) const;

 private:
  using HoldersByKey = std::map<std::string, const Workload*>;
  Held empty_hands(const Workload& workload);
  Held held_of(const Workload& workload, const Admission& admission,
               std::span<const PodRecord* const> pods, Accounting& accounting);
  void add(GangId gang, Held added);
  std::shared_ptr<const PodRequest> intern(const Amounts& request);
  void add_pods(const PodSetDecision& pod_set, std::uint32_t position, Held& held) const;
  void add_quota(QuotaNode queue, const ResourceFlavors& flavors, const Amounts& usage,
                 Held& held) const;
  bool may_claim(const Workload& workload, const Held& wanted, const Claims::List& own) const;
  void add_variants(const Workload& workload, const Admission& admission, Held& held);
  void count_use(const Amounts& amounts, topology::NodeId node);
  void count_lone_pods(const std::vector<const PodRecord*>& pods, Accounting& accounting);
  SlotCredit slot_credit(const SortedPods& pods,
                         const std::unordered_map<GangId, Admitted>& live) const;
  std::vector<Held::Quota> quota_of(const PodRecord& pod, const Amounts& credit) const;
  void book_lock(Symbol lock);

  const Cluster* cluster_;
  std::span<const Flavor> flavors_;
  topology::Capacity capacity_;
  solver::Index index_;  // of capacity_
  Ledger ledger_;
  Claims claims_;
  Spares spares_;
  ClosedDomains closed_domains_;
  std::unordered_map<GangId, Held> held_;
  /// Where the parts of each growth begin in what its gang holds, by gang that grew.
  struct Mark {
    std::size_t pods, quota, claims;
  };
  std::unordered_map<GangId, std::vector<Mark>> growths_;
  std::unordered_multimap<std::uint64_t, std::shared_ptr<const PodRequest>> requests_;
  std::size_t sweep_at_ = 64;  // size of requests_ at which unused requests are dropped
  OthersUse others_;
  std::vector<Held::Quota> quota_moves_;
  std::vector<Held> reserved_;
  std::map<GangId, Held> promised_;
};

/// A placed decision as an admission, as it stands in the output.
Admission admission_of(const Decision& decision, const Workload& workload, const Cluster& cluster,
                       std::span<const Flavor> flavors);

/// Sets the levels and the domains of an assignment.
void name_domains(const topology::DomainTree& tree, const solver::PodSetPlacement& placement,
                  PodSetAssignment& assignment);
/// True if an admission of the workload may stand for this pod of it.
bool stands_for(const Workload& holder, const PodRecord& pod);

/// True if an admission names domains: then it is counted in place of the workload's pods.
bool has_domains(const Admission& admission);

/// The keys of a map by gang, ascending.
template <class ByGang>
std::vector<GangId> gangs_of(const ByGang& map) {
  std::vector<GangId> gangs;
  gangs.reserve(map.size());
  for (const auto& [gang, value] : map) gangs.push_back(gang);
  std::sort(gangs.begin(), gangs.end());
  return gangs;
}

}  // namespace tessera::core
