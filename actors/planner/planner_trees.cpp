// SPDX-License-Identifier: Apache-2.0
// The part of Planner that evaluates gang trees: flavors by what every placement of the gang takes,
// the search on them, and quota for what was found.
#include <algorithm>
#include <utility>

#include "actors/flavors/quota_check.h"
#include "actors/planner/planner.h"
#include "solver/lowering/flat_gang.h"
#include "solver/lowering/tree_members.h"

namespace tessera::core {
namespace {

/// Flavors of every pod set that has one at all. Those of which no pod is certain (`counts` 0) take
/// the first flavor that matches: their quota is looked at when it is known how many are placed.
std::variant<FlavorChoice, FlavorRefusal> choose_for_tree(const FlavorProblem& problem,
                                                          const PassedOver& passed_over) {
  auto chosen = choose_flavors(problem, passed_over);
  auto* choice = std::get_if<FlavorChoice>(&chosen);
  if (choice == nullptr) return chosen;
  std::vector<std::int64_t> one(problem.counts.size(), 1);
  FlavorProblem any = problem;
  any.counts = one;
  any.rule = QuotaRule::kIgnore;
  while (std::find(problem.counts.begin(), problem.counts.end(), 0) != problem.counts.end()) {
    auto others = choose_flavors(any, passed_over);
    if (auto* refusal = std::get_if<FlavorRefusal>(&others)) {
      if (std::exchange(one[refusal->pod_set], 0) == 0) break;  // no flavor serves it
      continue;
    }
    for (std::size_t p = 0; p < one.size(); ++p) {
      if (problem.counts[p] == 0)
        choice->pod_sets[p] = std::move(std::get<FlavorChoice>(others).pod_sets[p]);
    }
    break;
  }
  // Nodes that lack labels serve groups without a level.
  for (PodSetFlavors& each : choice->pod_sets) each.open = true;
  return chosen;
}

std::vector<std::int64_t> counts_of(const solver::Placement& placement) {
  std::vector<std::int64_t> counts;
  for (const solver::PodSetPlacement& leaves : placement.pod_sets) {
    std::int64_t& count = counts.emplace_back(0);
    for (const solver::LeafPods& leaf : leaves) count += leaf.pods;
  }
  return counts;
}

/// Sets what the pod sets use of their flavors. Returns the first quota that this exceeds.
std::optional<FlavorRejection> set_usage(const FlavorProblem& problem, const FlavorChoice& choice,
                                         std::vector<PodSetDecision>& pod_sets) {
  TakenQuota taken;
  for (std::size_t p = 0; p < pod_sets.size(); ++p) {
    const Amounts request = quota_request(*problem.workload, *problem.queue, p, pod_sets[p].count);
    pod_sets[p].usage = {};
    for (const auto& [resource, flavor] : choice.pod_sets[p].by_resource) {
      const std::int64_t amount = request.get(resource);
      if (amount == 0) continue;
      pod_sets[p].usage.set(resource, amount);
      if (!problem.queue->quota || problem.rule == QuotaRule::kIgnore) continue;
      const QuotaCheck check = check_quota(problem, flavor, {resource, amount}, taken);
      if (!check.fits()) return quota_rejection(problem, check, p, flavor);
      if (check.column) taken[*check.column] = check.wanted();
    }
  }
  return std::nullopt;
}

/// Pods that are certain, by pod set. Of a growth none is.
std::vector<std::int64_t> certain_counts(const solver::Gang& gang, const Admission* held) {
  return held == nullptr ? solver::forced_counts(gang)
                         : std::vector<std::int64_t>(gang.pod_sets.size(), 0);
}

/// The gang tries its next flavor as a whole. False: no pod set had this one.
bool pass_over(std::optional<FlavorId> flavor, const FlavorChoice& choice,
               PassedOver& passed_over) {
  const std::size_t before = passed_over.size();
  for (std::size_t p = 0; p < choice.pod_sets.size(); ++p) {
    const PodSetFlavors& own = choice.pod_sets[p];
    const bool has = own.topology == flavor ||
                     std::any_of(own.by_resource.begin(), own.by_resource.end(),
                                 [&](const auto& each) { return each.second == flavor; });
    if (flavor && has) passed_over.insert({p, *flavor});
  }
  return passed_over.size() > before;
}

/// What a pod set holds lies on flavors, and what it gets besides must lie on the same ones.
PassedOver flavors_not_held(const Admission* held, std::span<const Flavor> flavors) {
  PassedOver passed_over;
  if (held == nullptr || flavors.size() < 2) return passed_over;
  for (std::size_t p = 0; p < held->pod_sets.size(); ++p) {
    const PodSetAssignment& pod_set = held->pod_sets[p];
    if (pod_set.count == 0) continue;
    for (std::uint32_t f = 0; f < flavors.size(); ++f) {
      const bool is_held = std::any_of(
          pod_set.flavors.begin(), pod_set.flavors.end(),
          [&](const ResourceFlavors::Entry& each) { return each.flavor == flavors[f].name; });
      if (!is_held) passed_over.insert({p, FlavorId{f}});
    }
  }
  return passed_over;
}

}  // namespace

/// Searches without quota first, so that a refusal says whether room or quota lacks. If the quota
/// does not reach for what was found, other children or other pods may do.
Attempt Planner::tree_attempt(const FlavorProblem& problem, TreeCase of, solver::TreePart part,
                              Allowance& allowance) const {
  Attempt attempt;
  for (const bool with_quota : {false, true}) {
    if (!with_quota && of.held != nullptr) continue;  // nobody is told why a growth failed
    of.quota = with_quota ? &problem : nullptr;
    solver::Answer answer =
        allowance.pay(place_case(tree_rules_, of, part, allowance.limit(options_)));
    if (allowance.over) break;
    if (auto* refusal = std::get_if<solver::Refusal>(&answer)) {
      // Without nodes no level is known. That is no fault of the gang.
      if (refusal->obstacle == solver::Obstacle::kTreeUnknownLevel &&
          tree_rules_.topologies.empty()) {
        FlavorRejection& unknown =
            attempt.rejections.emplace_back(rejection_of(*refusal, *of.choice));
        unknown.kind = FlavorRejection::Kind::kUnknownLevel;
        unknown.level = refusal->level_a;
        unknown.refusal = {};
        break;
      }
      // Without a proof it is not known that quota stands in the way.
      if (attempt.rejections.empty() || refusal->obstacle == solver::Obstacle::kTreeBounded) {
        attempt.rejections.push_back(rejection_of(std::move(*refusal), *of.choice));
      }
      break;
    }
    const std::vector<std::int64_t> counts = counts_of(std::get<solver::Placement>(answer));
    auto pod_sets = decide(counts, *of.choice, std::get<solver::Placement>(std::move(answer)),
                           of.books->cluster());
    attempt.rejections.clear();
    // The flavors were chosen with the quota of the certain pods.
    const bool as_chosen = std::equal(
        counts.begin(), counts.end(), problem.counts.begin(),
        [](std::int64_t got, std::int64_t certain) { return got == certain && got > 0; });
    if (auto lacks = as_chosen ? std::nullopt : set_usage(problem, *of.choice, pod_sets)) {
      attempt.rejections.push_back(*std::move(lacks));
      continue;
    }
    // A minimum may need no pod; a growth without pods is none.
    attempt.placed =
        of.held == nullptr ||
        std::any_of(counts.begin(), counts.end(), [](std::int64_t count) { return count > 0; });
    attempt.pod_sets = std::move(pod_sets);
    break;
  }
  return attempt;
}

Attempt Planner::evaluate_tree(const Workload& workload, const PlanQueue& queue,
                               ClusterUsage& books, QuotaRule rule, solver::TreePart part,
                               const Admission* held, Allowance& allowance) const {
  const std::vector<std::int64_t> certain = certain_counts(workload.gang, held);
  const FlavorProblem problem{&workload, certain, &queue, flavors_, &books.ledger(), rule};
  Attempt attempt;
  PassedOver passed_over = flavors_not_held(held, flavors_);
  for (;;) {
    const auto chosen = choose_for_tree(problem, passed_over);
    if (const auto* refusal = std::get_if<FlavorRefusal>(&chosen)) {
      add_refusal(*refusal, attempt);
      return attempt;
    }
    const auto& choice = std::get<FlavorChoice>(chosen);
    Attempt tried = tree_attempt(
        problem, {&workload, &workload.gang, &choice, &books, topology::Basis::kFree, held}, part,
        allowance);
    if (tried.rejections.empty() || allowance.over) return tried;
    const FlavorRejection& first = tried.rejections.front();
    if (attempt.rejections.empty()) attempt.failed_pod_set = first.pod_set;
    if (attempt.rejections.empty() || !first.flavor.empty()) {
      attempt.rejections.insert(attempt.rejections.end(), tried.rejections.begin(),
                                tried.rejections.end());
    }
    if (flavors_.size() == 1 ||
        !pass_over(find_flavor(flavors_, first.flavor), choice, passed_over))
      return attempt;
  }
}

std::optional<Planner::TreeProblem> Planner::tree_problem(const Workload& workload,
                                                          const PlanQueue& queue,
                                                          ClusterUsage& books, QuotaRule rule,
                                                          const Admission* held) const {
  const bool is_tree = workload.gang.is_tree();
  const std::vector<std::int64_t> counts =
      is_tree ? certain_counts(workload.gang, held) : pod_counts(workload).most();
  const FlavorProblem problem{&workload, counts, &queue, flavors_, &books.ledger(), rule};
  const auto chosen = is_tree ? choose_for_tree(problem, flavors_not_held(held, flavors_))
                              : choose_flavors(problem, {});
  const auto* choice = std::get_if<FlavorChoice>(&chosen);
  if (choice == nullptr) {
    return rule == QuotaRule::kIgnore
               ? std::nullopt
               : tree_problem(workload, queue, books, QuotaRule::kIgnore, held);
  }
  std::variant<solver::Gang, solver::Refusal> made = workload.gang;
  if (!is_tree)
    made = solver::tree_of_flat(workload.gang, counts, targets_of(counts, *choice, books.cluster()),
                                options_);
  auto* gang = std::get_if<solver::Gang>(&made);
  if (gang == nullptr || tree_fault(tree_rules_, *gang)) return std::nullopt;
  auto tree = pose_tree(tree_rules_,
                        {&workload, gang, choice, &books, topology::Basis::kFree, held, &problem});
  return TreeProblem{std::move(*gang), std::move(tree)};
}

Attempt Planner::evaluate_whole(const Workload& workload, const PlanQueue& queue,
                                ClusterUsage& books, QuotaRule rule) const {
  Allowance unlimited;
  return evaluate_tree(workload, queue, books, rule, solver::TreePart::kElastic, nullptr,
                       unlimited);
}

Attempt Planner::grow(const Workload& workload, const PlanQueue& queue, ClusterUsage& books,
                      const Admission& held, QuotaRule rule, Allowance& allowance) const {
  books.live_index().begin_cycle();
  return evaluate_tree(workload, queue, books, rule, solver::TreePart::kElastic, &held, allowance);
}

}  // namespace tessera::core
