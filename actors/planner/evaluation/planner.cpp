// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/planner.h"

#include <algorithm>
#include <utility>

#include "actors/flavors/quota_check.h"
#include "actors/planner/evaluation/locality.h"
#include "actors/queues/admission_checks.h"
#include "actors/queues/gang_profile.h"
#include "model/slots.h"
#include "solver/lowering/flat_gang.h"
#include "solver/lowering/tree_members.h"

namespace tessera::core {
namespace {

using Kind = FlavorRejection::Kind;

solver::SearchOptions search_options(const config::Profile& profile) {
  solver::SearchOptions options;
  options.required = profile.required;
  options.preferred = profile.preferred;
  options.unconstrained = profile.unconstrained;
  options.balanced = profile.balanced_placement;
  options.preferred_affinity = profile.preferred_affinity;
  options.leader_filters = profile.leader_filters;
  options.slice_remainder = profile.slice_remainder;
  return options;
}

/// How many candidates of partial admission are tried one by one.
constexpr std::int64_t kMostTried = 32;

/// True if a gang may be refused although one with more pods fits: the place of one pod set then
/// decides about another.
bool places_may_clash(const Workload& workload) { return workload.gang.pod_sets.size() > 1; }

/// Gives each pod set of `undecided` that has one the first flavor that can take a pod by that
/// rule.
void choose_for_one_pod(FlavorProblem problem, QuotaRule rule, const PassedOver& passed_over,
                        std::vector<std::size_t>& undecided, FlavorChoice& choice) {
  std::vector<std::int64_t> one(problem.counts.size(), 1);
  problem.counts = one;
  problem.rule = rule;
  while (!undecided.empty()) {
    auto chosen = choose_flavors(problem, passed_over);
    if (auto* refusal = std::get_if<FlavorRefusal>(&chosen)) {
      if (std::exchange(one[refusal->pod_set], 0) == 0) return;  // no flavor serves it
      continue;
    }
    std::erase_if(undecided, [&](std::size_t p) {
      choice.pod_sets[p] = std::move(std::get<FlavorChoice>(chosen).pod_sets[p]);
      return one[p] > 0;
    });
    return;
  }
}

/// Flavors of every pod set that has one at all. Those of which no pod is certain (`counts` 0) take
/// the first flavor that could ever pay for a pod, or else the first that matches. Their quota is
/// looked at when it is known how many are placed.
std::variant<FlavorChoice, FlavorRefusal> choose_for_tree(const FlavorProblem& problem,
                                                          const PassedOver& passed_over) {
  auto chosen = choose_flavors(problem, passed_over);
  auto* choice = std::get_if<FlavorChoice>(&chosen);
  if (choice == nullptr) return chosen;
  std::vector<std::size_t> undecided;
  for (std::size_t p = 0; p < problem.counts.size(); ++p) {
    if (problem.counts[p] == 0) undecided.push_back(p);
  }
  if (problem.rule != QuotaRule::kIgnore && problem.flavors.size() > 1)
    choose_for_one_pod(problem, QuotaRule::kMaximum, passed_over, undecided, *choice);
  choose_for_one_pod(problem, QuotaRule::kIgnore, passed_over, undecided, *choice);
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

/// Nodes without the label of a preferred level look like one domain of it. If the attempt uses
/// such nodes, this returns a workload that avoids them.
std::unique_ptr<Workload> on_labeled_nodes(const Workload& workload, const Attempt& attempt,
                                           std::span<const Flavor> flavors,
                                           const Cluster& cluster) {
  std::unique_ptr<Workload> labeled;
  for (std::size_t p = 0; p < attempt.pod_sets.size(); ++p) {
    const PodSetDecision& placed = attempt.pod_sets[p];
    const std::optional<Symbol>& name = workload.gang.pod_sets[p].topology.preferred;
    const auto flavor = name ? find_flavor(flavors, placed.topology_flavor) : std::nullopt;
    if (!flavor) continue;
    const topology::DomainTree& tree = cluster.view(*flavor, placed.open)->tree();
    const auto level =
        tree.topology().derived ? tree.topology().find_level(name->view()) : std::nullopt;
    const auto lacks_label = [&](const solver::LeafPods& each) {
      return tree.value(tree.ancestor(tree.domain_of(each.leaf), *level)).empty();
    };
    if (!level || std::none_of(placed.placement.begin(), placed.placement.end(), lacks_label))
      continue;
    if (!labeled) labeled = std::make_unique<Workload>(workload);
    const Symbol label = tree.topology().levels[static_cast<std::size_t>(*level)].label;
    require_label({topology::AskedText(label.view()), topology::LabelOperator::kExists, {}},
                  labeled->gang.pod_sets[p].filter);
  }
  return labeled;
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

/// The pod sets that hold nothing yet try their next flavors. Returns false if none had one.
bool pass_over_unheld(const Admission& held, const FlavorChoice& choice, PassedOver& passed_over) {
  const std::size_t before = passed_over.size();
  for (std::size_t p = 0; p < choice.pod_sets.size(); ++p) {
    const bool holds_pods = p < held.pod_sets.size() && held.pod_sets[p].count > 0;
    if (const std::optional<FlavorId> flavor = choice.pod_sets[p].topology; flavor && !holds_pods)
      passed_over.insert({p, *flavor});
  }
  return passed_over.size() > before;
}

}  // namespace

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
      if (!is_held && !(pod_set.flavors.empty() && flavors[f].is_any_node()))
        passed_over.insert({p, FlavorId{f}});
    }
  }
  return passed_over;
}

Planner::Planner(std::span<const Flavor> flavors,
                 std::span<const topology::TopologySpec> topologies, const config::Profile& profile,
                 bool provisions)
    : flavors_(flavors),
      tree_rules_{flavors, topologies, profile.tree_domains, profile.elastic_slices,
                  profile.search_tree_steps},
      options_(search_options(profile)),
      partial_admission_(profile.partial_admission),
      provisions_(provisions),
      flavor_without_requests_(profile.flavor_without_requests),
      with_rules_(profile.gang_rules.empty() ? nullptr : &profile) {}

Planner Planner::for_gang(const Workload& workload) const {
  if (with_rules_ == nullptr) return *this;
  Planner own(flavors_, tree_rules_.topologies, profile_of(workload, *with_rules_), provisions_);
  own.with_rules_ = nullptr;
  own.options_.by_flavor = options_.by_flavor;
  own.insists_ = insists_;
  return own;
}

bool Planner::delays(const FlavorProblem& problem, const FlavorChoice& choice) const {
  if (!provisions_ || problem.queue->provisioning.empty()) return false;
  const std::vector<std::string> open =
      open_checks(*problem.workload, *problem.queue, [&](const std::string& flavor) {
        return std::any_of(choice.pod_sets.begin(), choice.pod_sets.end(), [&](const auto& each) {
          return each.topology && flavors_[index(*each.topology)].record.name == flavor;
        });
      });
  return std::any_of(open.begin(), open.end(), [&](const std::string& check) {
    return problem.queue->provisioning.contains(check);
  });
}

Planner Planner::in_spec_order() const {
  Planner copy = *this;
  copy.options_.by_flavor = false;
  return copy;
}

Planner Planner::insisting() const {
  Planner copy = *this;
  copy.insists_ = true;
  return copy;
}

Attempt Planner::evaluate(const Workload& workload, const PlanQueue& queue, ClusterUsage& books,
                          QuotaRule rule, Allowance& allowance) const {
  if (with_rules_ != nullptr)
    return for_gang(workload).evaluate(workload, queue, books, rule, allowance);
  const auto scattered = [&](const Attempt& each) {
    return scattering({workload.gang, each.pod_sets, flavors_, books.cluster()});
  };
  Attempt usual = evaluate_on_good_nodes(workload, queue, books, rule, allowance);
  std::optional<FlavorRejection> rejection =
      insists_ && usual.placed ? scattered(usual) : std::nullopt;
  if (!rejection) return usual;
  Planner widest = *this;
  widest.options_.preferred = solver::Algorithm::kCompact;
  widest.tree_rules_.domains = solver::DomainChoice::kCompact;
  widest.options_.balanced = solver::BalancedPlacement::kOff;
  widest.options_.closeness = solver::Closeness::kFewestDomains;
  Attempt apart = widest.evaluate_on_good_nodes(workload, queue, books, rule, allowance);
  if (apart.placed && !scattered(apart)) return apart;
  return {false, {}, rejection->pod_set, {*std::move(rejection)}, {}};
}

Attempt Planner::evaluate_on_good_nodes(const Workload& workload, const PlanQueue& queue,
                                        ClusterUsage& books, QuotaRule rule,
                                        Allowance& allowance) const {
  Attempt anywhere = evaluate_on_any_nodes(workload, queue, books, rule, allowance);
  if (!anywhere.placed) return anywhere;
  const auto prefer = [&](const Workload& narrower) {
    Attempt attempt = evaluate_on_any_nodes(narrower, queue, books, rule, allowance);
    if (attempt.placed) anywhere = std::move(attempt);
  };
  std::unique_ptr<Workload> careful;
  if (!workload.status.suspect_nodes.empty()) {
    careful = std::make_unique<Workload>(workload);
    avoid_suspect_nodes(*careful);
    prefer(*careful);
  }
  if (const auto labeled =
          on_labeled_nodes(careful ? *careful : workload, anywhere, flavors_, books.cluster()))
    prefer(*labeled);
  return anywhere;
}

Attempt Planner::evaluate_on_any_nodes(const Workload& workload, const PlanQueue& queue,
                                       ClusterUsage& books, QuotaRule rule,
                                       Allowance& allowance) const {
  books.live_index().begin_cycle();
  if (workload.gang.is_tree()) {
    return evaluate_tree(workload, queue, books, rule, solver::TreePart::kMinimum, nullptr,
                         allowance);
  }
  const PodCounts counts = pod_counts(workload);
  if (counts.broken()) {
    Attempt invalid;
    invalid.failed_pod_set = *counts.broken();
    invalid.rejections.push_back(remainder_fault(workload, queue, flavors_, *counts.broken()));
    return invalid;
  }
  Attempt full = evaluate_counts(workload, counts.most(), queue, books, rule, allowance);
  if (full.placed || counts.fewer() == 0) return full;
  std::optional<Attempt> fewer =
      evaluate_partially(workload, counts, queue, books, rule, allowance);
  return fewer ? *std::move(fewer) : full;
}

std::optional<Attempt> Planner::evaluate_partially(const Workload& workload,
                                                   const PodCounts& counts, const PlanQueue& queue,
                                                   ClusterUsage& books, QuotaRule rule,
                                                   Allowance& allowance) const {
  std::optional<Attempt> best;
  const auto fits = [&](std::span<const std::int64_t> tried) {
    Attempt attempt = evaluate_counts(workload, tried, queue, books, rule, allowance);
    const bool placed = attempt.placed;
    if (placed) best = std::move(attempt);
    return placed;
  };
  const std::optional<std::int64_t> found = counts.search(fits);
  if (!places_may_clash(workload)) return best;
  // Halving passes over larger counts if a smaller one is refused.
  const std::int64_t end = std::min(found.value_or(counts.fewer() + 1), kMostTried);
  for (std::int64_t k = 1; k < end; ++k) {
    if (fits(counts.candidate(k))) break;
  }
  return best;
}

void Planner::add_refusal(const FlavorRefusal& refusal, Attempt& attempt) {
  if (attempt.rejections.empty()) attempt.failed_pod_set = refusal.pod_set;
  attempt.rejections.insert(attempt.rejections.end(), refusal.rejections.begin(),
                            refusal.rejections.end());
  attempt.uncovered = refusal.uncovered;
}

Attempt Planner::evaluate_counts(const Workload& workload, std::span<const std::int64_t> counts,
                                 const PlanQueue& queue, ClusterUsage& books, QuotaRule rule,
                                 Allowance& allowance) const {
  Attempt attempt;
  const FlavorProblem problem{
      &workload, counts, &queue, flavors_, &books.ledger(), rule, flavor_without_requests_};
  PassedOver passed_over;
  while (!allowance.over) {
    auto chosen = choose_flavors(problem, passed_over);
    if (auto* refusal = std::get_if<FlavorRefusal>(&chosen)) {
      add_refusal(*refusal, attempt);
      return attempt;
    }
    auto& choice = std::get<FlavorChoice>(chosen);
    choice.delayed = delays(problem, choice);
    solver::Answer answer =
        place(workload, counts, choice, books, topology::Basis::kFree, allowance);
    if (allowance.over) break;
    if (auto* placement = std::get_if<solver::Placement>(&answer)) {
      attempt = {};
      attempt.placed = true;
      attempt.pod_sets = decide(counts, choice, std::move(*placement), books.cluster());
      return attempt;
    }
    solver::Refusal& refusal = std::get<solver::Refusal>(answer);
    const std::size_t pod_set = refusal.pod_set;
    const FlavorId flavor = *choice.pod_sets[pod_set].topology;
    if (attempt.rejections.empty()) attempt.failed_pod_set = pod_set;
    attempt.rejections.push_back(rejection_of(std::move(refusal), choice));
    passed_over.insert({first_of_unit(workload.gang, pod_set), flavor});
  }
  return attempt;
}

FlavorRejection Planner::rejection_of(solver::Refusal refusal, const FlavorChoice& choice) const {
  FlavorRejection rejection;
  rejection.kind = Kind::kPlacement;
  rejection.pod_set = refusal.pod_set;
  // A gang tree may have no pods, or no flavor with nodes.
  if (!choice.pod_sets.empty() && choice.pod_sets[refusal.pod_set].topology) {
    rejection.flavor = flavors_[index(*choice.pod_sets[refusal.pod_set].topology)].record.name;
  }
  rejection.refusal = std::move(refusal);
  return rejection;
}

std::vector<solver::PodSetTarget> Planner::targets_of(std::span<const std::int64_t> counts,
                                                      const FlavorChoice& choice,
                                                      const Cluster& cluster) const {
  std::vector<solver::PodSetTarget> targets(choice.pod_sets.size());
  for (std::size_t i = 0; i < targets.size(); ++i) {
    const PodSetFlavors& flavors = choice.pod_sets[i];
    if (!flavors.topology || counts[i] == 0) continue;
    targets[i].view = cluster.view(*flavors.topology, flavors.open);
    targets[i].flavor = flavors_[index(*flavors.topology)].record.name;
  }
  return targets;
}

solver::Answer Planner::place(const Workload& workload, std::span<const std::int64_t> counts,
                              const FlavorChoice& choice, ClusterUsage& books,
                              topology::Basis basis, Allowance& allowance) const {
  if (with_rules_ != nullptr)
    return for_gang(workload).place(workload, counts, choice, books, basis, allowance);
  if (choice.delayed) return solver::Placement{std::vector<solver::PodSetPlacement>(counts.size())};
  books.open_locks(workload.gang);
  const std::vector<solver::PodSetTarget> targets = targets_of(counts, choice, books.cluster());
  const solver::SearchOptions options = allowance.limit(options_);
  if (!solver::needs_tree(workload.gang, counts, options)) {
    return allowance.pay(solver::place_gang(workload.gang, counts, targets,
                                            books.scratch_capacity(), basis, options,
                                            &books.live_index()));
  }
  auto tree = solver::tree_of_flat(workload.gang, counts, targets, options);
  if (auto* fault = std::get_if<solver::Refusal>(&tree)) return std::move(*fault);
  const TreeCase as_tree{&workload, &std::get<solver::Gang>(tree), &choice, &books, basis};
  return allowance.pay(place_case(tree_rules_, as_tree, solver::TreePart::kMinimum, options));
}

std::vector<PodSetDecision> Planner::decide(std::span<const std::int64_t> counts,
                                            const FlavorChoice& choice, solver::Placement placement,
                                            const Cluster& cluster) const {
  std::vector<PodSetDecision> pod_sets(choice.pod_sets.size());
  for (std::size_t i = 0; i < pod_sets.size(); ++i) {
    const PodSetFlavors& flavors = choice.pod_sets[i];
    PodSetDecision& decided = pod_sets[i];
    decided.count = counts[i];
    decided.flavors.reserve(flavors.by_resource.size());
    for (const auto& [resource, flavor] : flavors.by_resource) {
      decided.flavors.set(resource, flavors_[index(flavor)].name);
    }
    decided.usage = flavors.usage;
    decided.delayed = choice.delayed && flavors.topology && counts[i] > 0;
    if (flavors.topology && !choice.delayed) {
      decided.topology_flavor = flavors_[index(*flavors.topology)].record.name;
      decided.open = flavors.open && cluster.has_open(*flavors.topology);
    }
    decided.placement = std::move(placement.pod_sets[i]);
  }
  return pod_sets;
}

/// Searches without quota first, so that a refusal says whether room or quota lacks. If the quota
/// does not reach for what was found, other children or other pods may do.
Attempt Planner::tree_attempt(const FlavorProblem& problem, TreeCase of, solver::TreePart part,
                              Allowance& allowance) const {
  Attempt attempt;
  const bool may_grow =
      !std::ranges::equal(problem.counts, of.gang->pod_sets, {}, {}, &solver::PodSet::count);
  if (may_grow && tree_rules_.domains == solver::DomainChoice::kCompact) of.growth_quota = &problem;
  for (const bool with_quota : {false, true}) {
    if (!with_quota && of.held != nullptr) continue;  // growth_obstacle() finds the reason.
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

Attempt Planner::delayed_tree(const FlavorProblem& problem, FlavorChoice choice,
                              const Cluster& cluster) const {
  std::vector<std::int64_t> counts;
  for (const solver::PodSet& each : problem.workload->gang.pod_sets) counts.push_back(each.count);
  choice.delayed = true;
  Attempt attempt;
  attempt.pod_sets =
      decide(counts, choice, {std::vector<solver::PodSetPlacement>(counts.size())}, cluster);
  if (auto lacks = set_usage(problem, choice, attempt.pod_sets))
    attempt.rejections.push_back(*std::move(lacks));
  attempt.placed = attempt.rejections.empty();
  return attempt;
}

Attempt Planner::evaluate_tree(const Workload& workload, const PlanQueue& queue,
                               ClusterUsage& books, QuotaRule rule, solver::TreePart part,
                               const Admission* held, Allowance& allowance) const {
  books.open_locks(workload.gang);
  const std::vector<std::int64_t> certain = certain_counts(workload.gang, held);
  const FlavorProblem problem{
      &workload, certain, &queue, flavors_, &books.ledger(), rule, flavor_without_requests_};
  Attempt attempt;
  PassedOver passed_over = flavors_not_held(held, flavors_);
  for (;;) {
    const auto chosen = choose_for_tree(problem, passed_over);
    if (const auto* refusal = std::get_if<FlavorRefusal>(&chosen)) {
      add_refusal(*refusal, attempt);
      return attempt;
    }
    const auto& choice = std::get<FlavorChoice>(chosen);
    Attempt tried = held == nullptr && delays(problem, choice)
                        ? delayed_tree(problem, choice, books.cluster())
                        : tree_attempt(problem,
                                       {&workload, &workload.gang, &choice, &books,
                                        topology::Basis::kFree, held},
                                       part, allowance);
    if (tried.placed || allowance.over) return tried;
    if (tried.rejections.empty()) {  // A growth that places no pod has no rejection.
      if (held == nullptr || flavors_.size() == 1 || !pass_over_unheld(*held, choice, passed_over))
        return tried;
      continue;
    }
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
  if (with_rules_ != nullptr)
    return for_gang(workload).tree_problem(workload, queue, books, rule, held);
  books.open_locks(workload.gang);
  const bool is_tree = workload.gang.is_tree();
  const std::vector<std::int64_t> counts =
      is_tree ? certain_counts(workload.gang, held) : pod_counts(workload).most();
  const FlavorProblem problem{
      &workload, counts, &queue, flavors_, &books.ledger(), rule, flavor_without_requests_};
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
  return for_gang(workload).evaluate_tree(workload, queue, books, rule, solver::TreePart::kElastic,
                                          nullptr, unlimited);
}

Attempt Planner::grow(const Workload& workload, const PlanQueue& queue, ClusterUsage& books,
                      const Admission& held, QuotaRule rule, Allowance& allowance) const {
  books.live_index().begin_cycle();
  return for_gang(workload).evaluate_tree(workload, queue, books, rule, solver::TreePart::kElastic,
                                          &held, allowance);
}

}  // namespace tessera::core
