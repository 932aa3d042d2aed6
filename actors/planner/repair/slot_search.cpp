// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/repair/slot_search.h"

#include "actors/planner/repair/replacement_room.h"
#include "actors/slots/gang_rules.h"

namespace tessera::core {
namespace {

using SlotKey = std::pair<std::size_t, std::int64_t>;

SlotKey slot_key(const Slot& slot) { return {slot.pod_set, slot.rank}; }

}  // namespace

SlotSearch::SlotSearch(const PlanContext& context, Admitted gang)
    : context_(context),
      gang_(std::move(gang)),
      result_{gang_.gang, Replacement::Result::kFailed},
      trial_(context.worlds->current()) {
  const auto& queues = context.definitions->directory.queues();
  if (const auto queue = queues.find(gang_.admission->cluster_queue); queue != queues.end()) {
    queue_ = &queue->second;
    planned_.emplace(*gang_.workload, *queue_, context, *gang_.admission,
                     AsPlanned::For::kReplacement);
  }
  std::set<Symbol, topology::ByText> hosts;
  for (const Slot& slot : slots_of(*gang_.admission)) {
    if (slot.wanted) hosts.insert(slot.host);
  }
  result_.hosts.assign(hosts.begin(), hosts.end());
  if (context.options->profile.replaced_nodes != config::ReplacedNodes::kFirst) return;
  std::erase_if(hosts, [&](Symbol host) {
    const auto node = context.worlds->find_host(host);
    return node && context.worlds->nodes()[topology::index(*node)].usable();
  });
  if (hosts.size() > 1) second_lost_ = *std::next(hosts.begin());
}

/// Returns true if the slots have found hosts.
bool SlotSearch::move(const SlotMoves& moves) {
  const bool has_rules = !gang_.workload->sibling_rules.empty() ||
                         !gang_.workload->claimed_domain.empty() ||
                         is_confined(context_, *gang_.workload);
  if (!has_rules || queue_ == nullptr) return move_to_trusted_nodes(moves);
  const AllowedDomains allowed(context_, *gang_.workload, *queue_, gang_.admission.get());
  for (const Confinement& limits : allowed.choices()) {
    SlotMoves confined = moves;
    confined.confine(limits);
    const bool has_moved = move_to_trusted_nodes(confined);
    if (has_moved) return true;
  }
  return false;
}

bool SlotSearch::move_to_trusted_nodes(const SlotMoves& moves) {
  if (!workload().status.suspect_nodes.empty()) {
    SlotMoves elsewhere = moves;
    elsewhere.avoid_suspect_nodes();
    const bool has_moved = move_as_filtered(elsewhere, {});
    if (has_moved) return true;
  }
  return move_as_filtered(moves, {});
}

/// `tried` has the flavors that had no room for a pod set that runs again.
bool SlotSearch::move_as_filtered(const SlotMoves& asked, PassedOver tried) {
  SlotMoves moves = asked;
  std::optional<FlavorRejection> unpaid =
      moves.charge(context_, queue_ == nullptr ? PlanQueue() : *queue_, tried);
  if (unpaid && tried.empty()) result_.rejection = unpaid;
  if (unpaid) return false;
  std::optional<std::size_t> refused = place(moves);
  if (!refused) return true;
  const std::optional<FlavorId> flavor = moves.new_flavor(*refused);
  return flavor && tried.emplace(*refused, *flavor).second &&
         move_as_filtered(asked, std::move(tried));
}

/// Returns the pod set that has found no hosts, or nothing if all have.
std::optional<std::size_t> SlotSearch::place(SlotMoves& moves) {
  const ReplacementRoom room(context_, gang_, {});
  const auto before = result_.admission ? result_.admission : gang_.admission;
  Refit refit(context_, moves.workload(), moves.has_new_flavor() ? moves.held() : *before);
  moves.open_ranks(refit);
  solver::Answer answer = second_lost_ ? stale_refusal(0, *second_lost_) : refit.search();
  if (auto* refusal = std::get_if<solver::Refusal>(&answer)) {
    const std::size_t pod_set = refusal->pod_set;
    result_.rejection = context_.planner->rejection_of(std::move(*refusal), refit.choice());
    return pod_set;
  }
  moves.take(refit, std::get<solver::Placement>(std::move(answer)), result_);
  book_moved();
  return std::nullopt;
}

void SlotSearch::book_moved() {
  trial_.undo();
  if (!is_complete()) trial_.book(context_.worlds->current().held_of_part(workload(), moved()));
}

void SlotSearch::move_together(const SlotFilter& chosen) {
  for (std::size_t round = 0; !is_complete();) {
    const SlotMoves moves(workload(), current(), round, chosen);
    if (moves.empty()) return;
    const bool has_moved = move(moves);
    round = has_moved ? 0 : round + 1;
  }
}

/// Slots with the same shape and anchor can use the same hosts, so it halves their number after
/// each failure.
void SlotSearch::move_singly(const SlotFilter& chosen) {
  constexpr int kMostSearches = 128;
  const std::vector<Slot> slots = slots_of(current());
  const std::vector<SlotAnchor> anchors = anchors_of(workload().gang, slots);
  std::vector<std::vector<SlotKey>> groups;
  for (std::size_t s = 0, last = 0; s < slots.size(); ++s) {
    if (!slots[s].wanted || anchors[s].chooses_domain || !chosen(slots[s])) continue;
    const bool is_like_last = !groups.empty() && slots[s].pod_set == slots[last].pod_set &&
                              anchors[s].host == anchors[last].host &&
                              same_shape(slots[s].wanted, slots[last].wanted);
    if (!is_like_last) groups.emplace_back();
    groups.back().push_back(slot_key(slots[s]));
    last = s;
  }
  int searches = 0;
  for (std::span<const SlotKey> rest : groups) {
    for (std::size_t count = rest.size(); count > 0 && searches < kMostSearches; ++searches) {
      const std::set<SlotKey> tried(rest.begin(), rest.first(count).end());
      const bool has_moved = move({workload(), current(), 0, [&](const Slot& slot) {
                                     return tried.contains(slot_key(slot));
                                   }});
      if (has_moved) rest = rest.subspan(count);
      count = has_moved ? std::min(count, rest.size()) : count / 2;
    }
  }
}

bool SlotSearch::fits_former_host(const Slot& slot) {
  if (exceeds(slot.wanted->quota, slot.charged->quota)) return false;
  const Admission alone = with_slots(current(), {slot});
  const SlotMoves shaped(workload(), alone, 0, any_slot);
  const Refit refit(context_, shaped.workload(), alone);
  return refit.can_use_its_hosts() &&
         context_.worlds->current().room_for(shaped.workload(), refit.decided());
}

void SlotSearch::return_to_former_hosts() {
  std::vector<Slot> slots = slots_of(current());
  const std::vector<SlotAnchor> anchors = anchors_of(workload().gang, slots);
  for (std::size_t s = 0; s < slots.size(); ++s) {
    if (!anchors[s].chooses_domain || !fits_former_host(slots[s])) continue;
    slots[s].charged = charge_for(*slots[s].wanted);
    slots[s].wanted = nullptr;
    Held room =
        context_.worlds->current().held_of_part(workload(), with_slots(current(), {slots[s]}));
    room.quota.clear();
    trial_.book(std::move(room));
  }
  result_.admission = std::make_shared<Admission>(with_slots(current(), std::move(slots)));
}

Admission SlotSearch::moved() const {
  std::set<SlotKey> open;
  for (const Slot& slot : slots_of(*gang_.admission)) {
    if (slot.wanted) open.insert(slot_key(slot));
  }
  std::vector<Slot> slots = slots_of(current());
  std::erase_if(slots,
                [&](const Slot& slot) { return slot.wanted || !open.contains(slot_key(slot)); });
  Admission part = with_slots(current(), std::move(slots));
  // The slots have kept their quota. The zeros are needed, because an empty usage stands for the
  // requests of the pods.
  for (std::size_t p = 0; p < part.pod_sets.size(); ++p) {
    const Amounts& needed = current().pod_sets[p].usage;
    const Amounts excess = excess_over(needed, gang_.admission->pod_sets[p].usage);
    for (const auto& each : needed)
      part.pod_sets[p].usage.set(each.resource, excess.get(each.resource));
  }
  return part;
}

}  // namespace tessera::core
