// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/backfill.h"

#include <algorithm>

#include "actors/cache/trial.h"
#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/evaluation/refit.h"
#include "actors/planner/evaluation/room_needs.h"
#include "actors/planner/evaluation/sharing.h"
#include "actors/preemption/displacement.h"
#include "actors/queues/shape.h"

namespace tessera::core {
namespace {

using Cells = std::vector<topology::CellId>;

/// Of the placement's pods, and of the domains that it would own.
Cells cells_of(const PlanContext& context, const Workload& workload,
               const std::vector<PodSetDecision>& pod_sets) {
  ClusterUsage& books = context.worlds->current();
  const Held room = books.room_of(workload, pod_sets);
  Cells cells;
  cells.reserve(room.pods.size());
  for (const Held::Pods& part : room.pods) cells.push_back(part.cell);
  for (const auto& claim : books.claims().of(workload, room.pods, books.cluster())) {
    for (const std::uint32_t host : claim->hosts) {
      const auto own = books.capacity().cells().cells_of_node(topology::NodeId{host});
      cells.insert(cells.end(), own.begin(), own.end());
    }
  }
  return cells;
}

void sort_cells(Cells& cells) {
  std::sort(cells.begin(), cells.end());
  cells.erase(std::unique(cells.begin(), cells.end()), cells.end());
}

/// Another flavor may have cells of its own for the same hosts.
Cells with_overlaps(Cells cells, const topology::CellMap& map) {
  for (std::size_t i = cells.size(); i-- > 0;) {
    for (const topology::NodeId node : map.nodes(cells[i])) {
      for (const topology::CellId other : map.cells_of_node(node)) {
        if (other != cells[i]) cells.push_back(other);
      }
    }
  }
  sort_cells(cells);
  return cells;
}

bool uses(const ExpectedStart& start, const Flavor& flavor) {
  return std::any_of(start.pod_sets.begin(), start.pod_sets.end(), [&](const PodSetDecision& each) {
    return !each.placement.empty() && each.topology_flavor == flavor.record.name;
  });
}

/// A guess recedes as time passes, and that is no news.
bool same_reservations(const std::vector<Reservation>& a, const std::vector<Reservation>& b) {
  return std::is_permutation(
      a.begin(), a.end(), b.begin(), b.end(), [](const auto& x, const auto& y) {
        return x.holder.item.gang == y.holder.item.gang &&
               (x.start == y.start ||
                (x.start->cells == y.start->cells && x.start->borrowed == y.start->borrowed &&
                 (x.start->end == y.start->end || (x.start->is_guess && y.start->is_guess))));
      });
}

bool has_deleted_host(const Cluster& cluster, const Admission& hosts) {
  for (const PodSetAssignment& pods : hosts.pod_sets) {
    if (!pods.names_hosts()) continue;
    for (const DomainList::Domain domain : pods.domains) {
      const auto node = cluster.find_host(domain.values.back());
      if (!node || cluster.tree_hosts().is_deleted(*node)) return true;
    }
  }
  return false;
}

}  // namespace

bool Backfill::is_needed(const PlanContext& context, const std::vector<Window>& windows,
                         std::span<const Blocked> blocked) const {
  const config::Profile& profile = context.options->profile;
  if (!profile.reserves()) return false;
  const auto has_due_gang = [&](const Window& window) {
    return std::ranges::any_of(window.items, [&](const WindowItem& item) {
      return item.is_holder || item.may_reserve(context.time());
    });
  };
  return profile.backfill || replaces_holders_ || !blocked.empty() || !reservations_.empty() ||
         !reported_.empty() || std::ranges::any_of(windows, has_due_gang);
}

void Backfill::begin(const PlanContext& context) {
  context_ = &context;
  if (context.time() != now_) {
    displaced_.clear();
    recent_reports_.clear();
    had_ring_ = false;
  }
  earlier_holders_.clear();
  kai_shares_.clear();
  timeline_.set_time(now_ = context.time(), context.options->profile);
  reservations_.clear();
  std::erase_if(last_hosts_, [&](const auto& each) {
    return context.worlds->live().contains(each.second.holder.gang);
  });
}

/// Only the times of a start are kept, because its numbers belong to the old books.
void Backfill::inherit(const Backfill& earlier) {
  last_hosts_ = earlier.last_hosts_;
  replaces_holders_ = earlier.replaces_holders_ || !earlier.reported_.empty();
  for (auto& [flavor, last] : last_hosts_) {
    last.start =
        std::make_shared<const ExpectedStart>(ExpectedStart{.end = last.start->end,
                                                            .is_guess = last.start->is_guess,
                                                            .kept_until = last.start->kept_until});
  }
}

std::int64_t Backfill::next_revision() const {
  std::int64_t next = reservations_.empty() ? INT64_MAX : timeline_.next_revision();
  for (const Reservation& each : reservations_) next = std::min(next, each.start->kept_until);
  return next;
}

bool Backfill::has_holder(FlavorId flavor) const {
  const Flavor& own = context_->definitions->flavors[index(flavor)];
  return !own.topology ||
         std::any_of(reservations_.begin(), reservations_.end(),
                     [&](const Reservation& each) { return uses(*each.start, own); });
}

bool Backfill::has_reservation(GangId gang) const {
  return std::any_of(reservations_.begin(), reservations_.end(),
                     [&](const Reservation& each) { return each.holder.item.gang == gang; });
}

Entrant Backfill::entrant(const Blocked& gang) const {
  return {gang.item.order(), context_->definitions->queues[gang.queue], gang.item.lane};
}

bool Backfill::may_use_flavor(const Blocked& gang,
                              const std::function<bool(FlavorId)>& test) const {
  const auto has_one = [&](const std::vector<FlavorId>& flavors) {
    return std::any_of(flavors.begin(), flavors.end(), test);
  };
  if (!gang.flavors.empty()) return has_one(gang.flavors);
  const std::vector<PlanGroup>& groups = context_->definitions->queues[gang.queue]->groups;
  return std::any_of(groups.begin(), groups.end(),
                     [&](const PlanGroup& each) { return has_one(each.flavors); });
}

/// In the plain order, a gang that goes before a holder also has its turn first.
bool Backfill::may_replace(const Blocked& gang, const Reservation& reservation) const {
  const Blocked& holder = reservation.holder;
  const bool is_in_plain_order =
      !gang.item.is_holder && !holder.item.is_holder && !holder.item.competes;
  if (is_in_plain_order || was_displaced(gang.item.gang)) return false;
  const bool passes =
      outranks(*context_, entrant(gang), entrant(holder)) ||
      (compete(*context_, entrant(gang), entrant(holder)) &&
       owns_borrowed_quota(*context_, *gang.item.workload, reservation.start->borrowed));
  const auto is_reserved = [&](FlavorId flavor) {
    return uses(*reservation.start, context_->definitions->flavors[index(flavor)]);
  };
  return passes && may_use_flavor(gang, is_reserved);
}

bool Backfill::consider(const Blocked& gang) {
  if (!gang.item.may_reserve(now_)) return true;
  const auto yields = [&](const Reservation& each) { return may_replace(gang, each); };
  const auto first = std::find_if(reservations_.begin(), reservations_.end(), yields);
  std::vector<Reservation> behind(first, reservations_.end());
  reservations_.erase(first, reservations_.end());
  const auto replaced = std::stable_partition(behind.begin(), behind.end(), std::not_fn(yields));
  for (auto each = behind.begin(); each != replaced; ++each) reserve(each->holder);
  const bool waits_for_room = reserve(gang);
  for (auto each = replaced; each != behind.end(); ++each) reserve(each->holder);
  return waits_for_room;
}

bool Backfill::reserve(const Blocked& gang) {
  const std::span<const Flavor> flavors = context_->definitions->flavors;
  if (!may_use_flavor(gang, [&](FlavorId each) { return !has_holder(each); })) return true;
  std::shared_ptr<const ExpectedStart> start = find(gang, closed_to({gang.item.order()}));
  if (!start) start = keep_last_hosts(gang);
  // The answer counts for all gangs of the shape, and one of them may be a holder.
  if (!start)
    return std::any_of(reservations_.begin(), reservations_.end(), [&](const Reservation& each) {
      return each.holder.queue == gang.queue && each.holder.item.shape == gang.item.shape;
    });
  for (std::uint32_t f = 0; f < flavors.size(); ++f) {
    if (uses(*start, flavors[f]) && has_holder(FlavorId{f})) return true;
  }
  remember(gang, start);
  reservations_.push_back({gang, std::move(start)});
  return true;
}

void Backfill::remember(const Blocked& gang, const std::shared_ptr<const ExpectedStart>& start) {
  const std::span<const Flavor> flavors = context_->definitions->flavors;
  for (std::uint32_t f = 0; f < flavors.size(); ++f) {
    if (!uses(*start, flavors[f])) continue;
    LastHosts& last = last_hosts_[flavors[f].record.name];
    const bool has_same_hosts = last.start == start || start->kept_until != INT64_MAX;
    last.holder = gang.item;
    last.start = start;
    if (has_same_hosts) continue;
    Decision decision;
    decision.pod_sets = start->pod_sets;
    last.hosts = admission_of(decision, *gang.item.workload, context_->worlds->cluster(), flavors);
  }
}

/// A health check often returns a node within minutes, and the other hosts would be gone by then.
std::shared_ptr<const ExpectedStart> Backfill::keep_last_hosts(const Blocked& gang) {
  const auto found = std::find_if(last_hosts_.begin(), last_hosts_.end(), [&](const auto& each) {
    return each.second.holder.gang == gang.item.gang &&
           each.second.holder.workload->total_pods() == gang.item.workload->total_pods();
  });
  if (found == last_hosts_.end() || found->second.start->kept_until <= now_ ||
      has_deleted_host(context_->worlds->cluster(), found->second.hosts))
    return nullptr;
  const Workload& workload = *gang.item.workload;
  const Refit refit(*context_, workload, found->second.hosts);
  ExpectedStart start = *found->second.start;
  start.pod_sets = refit.decided();
  if (refit.can_use_its_hosts() && context_->worlds->empty().room_for(workload, start.pod_sets))
    return nullptr;
  if (start.kept_until == INT64_MAX)
    start.kept_until =
        topology::saturating_add(now_, context_->options->profile.bounded_max_wait());
  start.cells = with_overlaps(cells_of(*context_, workload, start.pod_sets),
                              context_->worlds->current().capacity().cells());
  return start.cells.empty() ? nullptr : std::make_shared<const ExpectedStart>(std::move(start));
}

std::shared_ptr<const ExpectedStart> Backfill::estimate(const Blocked& gang, bool behind) {
  return find(gang, behind ? closed_to({gang.item.order()}) : Cells());
}

std::shared_ptr<const ExpectedStart> Backfill::estimate_by_limits(const Blocked& gang,
                                                                  bool behind) {
  return search(gang, true, behind ? closed_to({gang.item.order()}) : Cells(),
                Timeline::Ends::kByLimits);
}

std::shared_ptr<const ExpectedStart> Backfill::find(const Blocked& gang, Cells closed) {
  const std::size_t future = reservations_.size();
  if (found_.size() <= future) found_.resize(future + 1);
  Found& last = found_[future];
  const PlanQueue& queue = *context_->definitions->queues[gang.queue];
  std::string confined_shape =
      is_confined(*context_, *gang.item.workload)
          ? shape_of(*AsPlanned(*gang.item.workload, queue, *context_), queue)
          : "";
  const bool is_new = !last.start || gang.item.gang == kNoGang ||
                      last.confined_shape != confined_shape || last.item.gang != gang.item.gang ||
                      last.item.workload != gang.item.workload ||
                      last.item.insists != gang.item.insists;
  if (is_new || last.closed != closed || !timeline_.stands(future)) {
    auto start = search(gang, is_new, closed);
    last = {gang.item, std::move(closed), std::move(start), std::move(confined_shape)};
  }
  return last.start;
}

/// Where quota and room are the same GPUs, a large gang lacks both. So it may lack quota now, as
/// long as room is the last thing that it waits for.
std::shared_ptr<const ExpectedStart> Backfill::search(const Blocked& gang, bool is_new,
                                                      std::span<const topology::CellId> closed,
                                                      Timeline::Ends ends) {
  const PlanQueue& queue = *context_->definitions->queues[gang.queue];
  const AsPlanned planned(*gang.item.workload, queue, *context_);
  const QuotaRule ever = context_->options->ignore_quota ? QuotaRule::kIgnore : QuotaRule::kMaximum;
  const Planner planner = gang.item.insists ? context_->planner->insisting() : *context_->planner;
  ExpectedStart start;
  std::optional<bool> lacks_room;  // when it was last refused
  const auto fits = [&](ClusterUsage& books) {
    Trial trial(books);
    trial.close(closed, topology::Closure::kExclusive);
    Attempt attempt = planner.evaluate(*planned, queue, books, context_->rule());
    if (attempt.placed)
      start.borrowed = borrowed_by(*context_, books.scratch_ledger(), queue, attempt.pod_sets);
    if (attempt.placed) start.pod_sets = std::move(attempt.pod_sets);
    if (!attempt.placed)
      lacks_room =
          attempt.refusal() != nullptr || !planner.evaluate(*planned, queue, books, ever).placed;
    return attempt.placed;
  };
  ClusterUsage& current = context_->worlds->current();
  // These two spare a walk along the whole timeline.
  if (is_new && (fits(current) || lacks_room != true ||
                 !planner.evaluate(*planned, queue, context_->worlds->empty(), ever).placed))
    return nullptr;
  if (asks_for_locks(*planned)) {  // a future cannot count a lock that it has no row for
    current.open_locks(planned->gang);
    timeline_.invalidated();
  }
  const std::size_t future = reservations_.size() + (ends == Timeline::Ends::kByLimits ? 1 : 0);
  if (is_new) timeline_.aim(future, room_needs(*planned, queue, *context_));
  lacks_room.reset();
  const std::optional<std::int64_t> end = timeline_.earliest(future, fits, ends);
  if (!end || (!lacks_room && fits(current)) || lacks_room != true) return nullptr;
  start.end = *end;
  start.is_guess = timeline_.is_guess(*end);
  start.cells =
      with_overlaps(cells_of(*context_, *planned, start.pod_sets), current.capacity().cells());
  start.needs_guess = start.is_guess || timeline_.has_guess_in_the_way(*end, start.cells);
  return start.cells.empty() ? nullptr : std::make_shared<const ExpectedStart>(std::move(start));
}

Backfill::Borrower Backfill::borrower(const QueueOrder& order, std::int64_t since) const {
  const std::int64_t limit = order.workload->limit;
  return {order, limit > 0 ? topology::saturating_add(std::min(since, now_), limit) : INT64_MAX};
}

bool Backfill::binds(const Reservation& reservation, const Borrower& gang) const {
  if (gang.end <= time_of(*reservation.start)) return false;
  const Blocked& holder = reservation.holder;
  const Workload& workload = *gang.order.workload;
  const std::int64_t protected_gpus = context_->options->profile.protected_gpus;
  const bool ignores_holder =
      gang.order.recovers ||
      (gang.order.yields && !holder.item.workload->has_protected_size(protected_gpus));
  if (ignores_holder && workload.priority >= holder.item.workload->priority) return false;
  // A recovering holder can take its hosts back from this gang, so they need not stand idle.
  if (holder.item.recovers && may_displace(*holder.item.workload, protected_gpus) &&
      is_displaceable(workload, *holder.item.workload, protected_gpus))
    return false;
  const bool goes_first =
      holder.item.competes ? outranks(*context_, entrant_of(*context_, gang.order), entrant(holder))
                           : plans_before(gang.order, holder.item.order());
  return !goes_first && !owns_borrowed_quota(*context_, workload, reservation.start->borrowed) &&
         !yields_to_share(reservation, workload);
}

bool Backfill::yields_to_share(const Reservation& reservation, const Workload& gang) const {
  const Blocked& holder = reservation.holder;
  if (!Sharing(*context_->options, *entrant(holder).queue).by_share) return false;
  const auto future = static_cast<std::size_t>(&reservation - reservations_.data());
  return could_evict_for_share(
      *context_, gang,
      {*holder.item.workload, reservation.start->pod_sets, reservation.start->borrowed,
       timeline_.quota_in(future), kai_shares_[holder.item.gang]});
}

bool Backfill::may_bind_others() const {
  return std::any_of(reservations_.begin(), reservations_.end(), [&](const Reservation& each) {
    return context_->definitions->flavors.size() > 1 ||
           Sharing(*context_->options, *entrant(each.holder).queue).by_share;
  });
}

const Reservation* Backfill::in_the_way(const Borrower& gang, const Attempt& attempt) const {
  for (const Reservation& each : reservations_) {
    if (!binds(each, gang)) continue;
    for (const topology::CellId cell :
         cells_of(*context_, *gang.order.workload, attempt.pod_sets)) {
      if (std::binary_search(each.start->cells.begin(), each.start->cells.end(), cell))
        return &each;
    }
  }
  return nullptr;
}

Cells Backfill::closed_to(const Borrower& gang) const {
  Cells cells;
  for (const Reservation& each : reservations_) {
    if (binds(each, gang))
      cells.insert(cells.end(), each.start->cells.begin(), each.start->cells.end());
  }
  if (reservations_.size() > 1) sort_cells(cells);
  return cells;
}

void Backfill::without_reserved(const Borrower& gang, const std::function<void()>& search) {
  if (reservations_.empty()) return search();
  Trial trial(context_->worlds->current());
  trial.close(closed_to(gang), topology::Closure::kExclusive);
  search();
}

const Reservation* Backfill::keep_off(const Borrower& gang, Attempt& attempt,
                                      const std::function<Attempt()>& evaluate) {
  const Reservation* reservation = in_the_way(gang, attempt);
  if (reservation == nullptr) return nullptr;
  without_reserved(gang, [&] { attempt = evaluate(); });
  // An exclusive group may have pods beside reserved hosts, and own them.
  return attempt.placed ? in_the_way(gang, attempt) : reservation;
}

std::int64_t Backfill::longest_limit(const Borrower& gang) const {
  std::int64_t longest = 0;
  for (const Reservation& each : reservations_) {
    if (binds(each, gang))
      longest = std::max(longest, topology::saturating_sub(time_of(*each.start), now_));
  }
  return longest;
}

bool Backfill::refresh() {
  const std::vector<Reservation> before = std::exchange(reservations_, {});
  for (const Reservation& each : before) reserve(each.holder);
  return !same_reservations(before, reservations_);
}

/// A change wakes gangs, whose turns end the next plan elsewhere, which can undo the change.
bool Backfill::comes_round_again(const std::vector<Reservation>& all) const {
  constexpr std::ptrdiff_t kMostRounds = 3;
  const auto is_same = [&](const auto& each) { return same_reservations(each, all); };
  return !all.empty() &&
         std::count_if(recent_reports_.begin(), recent_reports_.end(), is_same) >= kMostRounds;
}

std::vector<std::uint32_t> Backfill::queues_freed_by(const std::vector<Reservation>& all) const {
  const Definitions& definitions = *context_->definitions;
  const auto holder_of = [](const Reservation& each) { return each.holder.item.gang; };
  std::set<FlavorId> freed;
  for (const Reservation& each : reported_) {
    const GangId gang = holder_of(each);
    if (std::ranges::contains(all, gang, holder_of) || context_->worlds->live().contains(gang) ||
        context_->worlds->current().has_promise(gang))
      continue;
    for (std::size_t f = 0; f < definitions.flavors.size(); ++f) {
      if (uses(*each.start, definitions.flavors[f])) freed.insert_range(definitions.neighbours[f]);
    }
  }
  std::vector<std::uint32_t> queues;
  for (std::uint32_t q = 0; !freed.empty() && q < definitions.queues.size(); ++q) {
    if (definitions.queues[q] != nullptr &&
        may_use_flavor({q, {}}, [&](FlavorId each) { return freed.contains(each); }))
      queues.push_back(q);
  }
  return queues;
}

void Backfill::report(Plan& plan, std::set<GangId> unserved) {
  constexpr std::size_t kMostReports = 64;
  // A holder that this plan has not reached keeps its reservation. Reporting that as a change would
  // release the gang that ended the plan, again and again.
  std::vector<Reservation> all = reservations_;
  for (const Reservation& each : reported_) {
    const GangId gang = each.holder.item.gang;
    if (unserved.contains(gang) && !has_reservation(gang)) all.push_back(each);
  }
  const bool has_too_many = recent_reports_.size() >= kMostReports;
  if (!plan.admitted.empty() || has_too_many) recent_reports_.clear();
  const bool is_ring = comes_round_again(all);
  had_ring_ = plan.admitted.empty() && (had_ring_ || is_ring || has_too_many);
  std::set<GangId>& holders = plan.holders.emplace(std::move(unserved));
  for (const Reservation& each : reservations_) {
    const GangId gang = each.holder.item.gang;
    const bool stays_displaced = had_ring_ && was_displaced(gang);
    if (!stays_displaced && Sharing(*context_->options, *entrant(each.holder).queue).any())
      holders.insert(gang);
  }
  for (const GangId gang : earlier_holders_) {
    if (!holders.contains(gang)) displaced_.insert(gang);
  }
  plan.reservations_changed = is_new_ || (!is_ring && !same_reservations(reported_, all));
  if (plan.reservations_changed) plan.unreserved_for = queues_freed_by(all);
  if (plan.reservations_changed) recent_reports_.push_back(reported_ = all);
  std::vector<ReservedStart> starts;
  starts.reserve(all.size());
  for (const Reservation& each : all) {
    starts.push_back({each.holder.item.gang, each.start->end, each.start->is_guess,
                      each.start->needs_guess || each.start->is_guess});
  }
  if (starts != starts_ || is_new_) plan.starts = starts_ = std::move(starts);
  is_new_ = replaces_holders_ = false;
}

}  // namespace tessera::core
