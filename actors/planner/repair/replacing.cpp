// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/repair/replacing.h"

#include <algorithm>

#include "actors/cache/seating.h"
#include "actors/cache/trial.h"
#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/evaluation/refit.h"
#include "actors/planner/repair/replacement_room.h"
#include "model/broken_hosts.h"
#include "model/grown.h"
#include "model/surplus.h"

namespace tessera::core {
namespace {

/// The workload with the podSetUpdates of its checks. With `lasting`, it avoids nodes from which
/// its pods would soon be evicted. Null: nothing differs.
std::unique_ptr<Workload> with_present_filters(const Workload& given, bool lasting) {
  std::unique_ptr<Workload> changed;
  const auto filter = [&](std::size_t p) -> topology::NodeFilter& {
    if (!changed) changed = std::make_unique<Workload>(given);
    return changed->gang.pod_sets[p].filter;
  };
  const auto timed = [](const topology::Toleration& each) { return each.seconds.has_value(); };
  for (std::size_t p = 0; p < given.gang.pod_sets.size(); ++p) {
    const solver::PodSet& pod_set = given.gang.pod_sets[p];
    for (const WorkloadCheck& check : given.status.checks) {
      for (const auto& [name, more] : check.updates) {
        if (check.state != CheckState::kReady || name != pod_set.name) continue;
        topology::NodeFilter& own = filter(p);
        own.tolerations.insert(own.tolerations.end(), more.tolerations.begin(),
                               more.tolerations.end());
        own.node_selector.insert(own.node_selector.end(), more.node_selector.begin(),
                                 more.node_selector.end());
      }
    }
    const auto& tolerations = pod_set.filter.tolerations;
    if (lasting && std::any_of(tolerations.begin(), tolerations.end(), timed))
      std::erase_if(filter(p).tolerations, timed);
  }
  return changed;
}

/// Those of the hosts that the admission names.
std::vector<Symbol> hosts_held(const Admission& held, std::vector<Symbol> hosts) {
  std::erase_if(hosts, [&](Symbol host) {
    for (const PodSetAssignment& pod_set : held.pod_sets) {
      for (const DomainList::Domain domain : pod_set.domains) {
        if (domain.values.back() == host && pod_set.names_hosts()) return false;
      }
    }
    return true;
  });
  return hosts;
}

bool will_not_return(const PlanContext& context, Symbol host) {
  const Cluster& cluster = context.worlds->cluster();
  const auto node = context.worlds->find_host(host);
  return !node || cluster.tree_hosts().is_deleted(*node) ||
         drain_taint(cluster.nodes()[topology::index(*node)]) != nullptr;
}

void add_moves(const PodSetAssignment& before, const topology::DomainTree& tree,
               solver::PodSetPlacement added, Replacement& out) {
  auto to = added.begin();
  std::int64_t rank = 0;
  for (; before.delayed && to != added.end(); rank += to++->pods)
    out.moves.push_back({before.name, rank, to->pods, {}, tree.value(tree.domain_of(to->leaf))});
  for (const DomainList::Domain domain : before.domains) {
    const Symbol from = domain.values.back();
    const std::int64_t end = rank + domain.pods;
    if (std::find(out.hosts.begin(), out.hosts.end(), from) == out.hosts.end()) rank = end;
    while (rank < end) {
      const std::int64_t pods = std::min(end - rank, to->pods);
      out.moves.push_back({before.name, rank, pods, from, tree.value(tree.domain_of(to->leaf))});
      rank += pods;
      if ((to->pods -= pods) == 0) ++to;
    }
  }
}

void take_placement(const Admitted& held, const Refit& refit, solver::Placement placement,
                    bool as_kueue, Replacement& out) {
  const auto admission = std::make_shared<Admission>(*held.admission);
  for (std::size_t i = 0; i < admission->pod_sets.size(); ++i) {
    PodSetAssignment& pod_set = admission->pod_sets[i];
    const std::size_t p = pod_set_of(*held.workload, pod_set, i);
    if (p >= placement.pod_sets.size() || placement.pod_sets[p].empty()) continue;
    const solver::PodSetPlacement all =
        solver::filled(refit.tree(p), refit.ranks()[p], placement.pod_sets[p]);
    add_moves(pod_set, refit.tree(p), std::exchange(placement.pod_sets[p], {}), out);
    name_domains(refit.tree(p), as_kueue ? solver::in_path_order(all) : all, pod_set);
  }
  for (PodSetAssignment& pod_set : admission->pod_sets) pod_set.delayed = false;
  out.result = Replacement::Result::kReplaced;
  out.admission = admission;
}

void search_replacement(const PlanContext& context, const Admitted& held, const Replace& asked,
                        Replacement& out) {
  const bool only_first = context.options->profile.replaced_nodes == config::ReplacedNodes::kFirst;
  const bool as_kueue = only_first && !out.hosts.empty() && !held.workload->gang.is_tree() &&
                        !held.admission->is_delayed();
  const auto& queues = context.definitions->directory.queues();
  std::optional<AsPlanned> planned;
  if (const auto queue = queues.find(held.admission->cluster_queue); queue != queues.end())
    planned.emplace(*held.workload, queue->second, context, *held.admission,
                    AsPlanned::For::kReplacement);
  const Workload& given = planned ? **planned : *held.workload;
  const std::unique_ptr<Workload> changed = with_present_filters(given, !only_first);
  const ReplacementRoom room(context, held, as_kueue ? std::span<const Symbol>() : asked.hosts);
  Refit refit(context, changed ? *changed : given, *held.admission, out.hosts);
  solver::Answer answer = only_first && out.hosts.size() > 1 ? stale_refusal(0, out.hosts[1])
                          : as_kueue                         ? refit.search_as_kueue()
                                                             : refit.search();
  if (auto* placement = std::get_if<solver::Placement>(&answer))
    return take_placement(held, refit, std::move(*placement), as_kueue, out);
  out.result = Replacement::Result::kFailed;
  out.rejection =
      context.planner->rejection_of(std::get<solver::Refusal>(std::move(answer)), refit.choice());
}

/// Gives up surplus pods, from the highest rank, until the other pods have hosts. The gang must not
/// be able to grow back onto a lost host.
void drop_surplus(const PlanContext& context, const Admitted& held, const Replace& asked,
                  Replacement& out) {
  for (const Symbol host : out.hosts) {
    const auto node = context.worlds->find_host(host);
    if (node && context.worlds->nodes()[topology::index(*node)].usable()) return;
  }
  ClusterUsage& books = context.worlds->current();
  for (std::int64_t dropped = 0;;) {
    const Admission surplus =
        surplus_of(*held.workload, *held.admission, dropped + 1 + dropped / 8);
    if (std::exchange(dropped, surplus.pods()) == surplus.pods()) return;
    Admitted rest = held;
    rest.admission = std::make_shared<Admission>(unmerged(*held.admission, surplus));
    if (rest.admission->pods() == 0) return;
    Replacement tried{held.gang, Replacement::Result::kReplaced,
                      hosts_held(*rest.admission, out.hosts), rest.admission};
    if (!tried.hosts.empty()) {
      Trial trial(books);
      trial.release(trial.keep(books.held_of_part(*held.workload, surplus)));
      search_replacement(context, rest, asked, tried);
    }
    if (tried.result != Replacement::Result::kReplaced) continue;
    tried.hosts = std::move(out.hosts);
    tried.dropped = dropped;
    out = std::move(tried);
    return;
  }
}

}  // namespace

Replacement plan_replacement(const PlanContext& context, const Replace& asked) {
  const Admitted& held = context.worlds->live().at(asked.gang);
  Replacement out{asked.gang};
  out.hosts = hosts_held(*held.admission, asked.hosts);
  // Nothing makes a single pod anew, so another node would stay empty.
  const bool one_pod = held.workload->origin.kind == "Pod" && !held.workload->of_pod_group;
  if (held.admission->is_delayed() || (!out.hosts.empty() && !one_pod))
    search_replacement(context, held, asked, out);
  if (out.result == Replacement::Result::kReplaced || out.hosts.empty()) return out;
  const bool gives_up =
      out.result == Replacement::Result::kFailed &&
      context.options->profile.replacement_failure == config::ReplacementFailure::kEvict;
  if (!gives_up && may_grow(*held.workload, context.options->profile.rounds)) {
    // If a preemptor is taking pods from the gang, it is tried again when they are gone.
    if (context.preemptions != nullptr && context.preemptions->shedding.contains(asked.gang))
      return out;
    drop_surplus(context, held, asked, out);
    if (out.dropped > 0) return out;
  }
  out.evicts = gives_up || std::any_of(out.hosts.begin(), out.hosts.end(),
                                       [&](Symbol host) { return will_not_return(context, host); });
  return out;
}

}  // namespace tessera::core
