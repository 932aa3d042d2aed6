// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/allowed_domains.h"

#include <algorithm>
#include <format>
#include <ranges>

#include "actors/planner/evaluation/shared_domain.h"
#include "model/siblings.h"
#include "model/slots.h"
#include "topology/derive.h"
#include "topology/text/stable_hash.h"
#include "topology/text/wording.h"

namespace tessera::core {
namespace {

using RuleKind = SiblingRule::Kind;

std::optional<SiblingRule> rule_of_claim(const PlanContext& context, const Workload& workload) {
  if (workload.claimed_domain.empty()) return std::nullopt;
  const Symbol level =
      nvlink_level_of(*context.definitions->inventory).value_or(topology::clique_label());
  SiblingRule rule{
      RuleKind::kTogether, false, level, {label_is(kClaimKey, workload.claimed_domain)}};
  for (const solver::PodSet& each : workload.gang.pod_sets) {
    if (claims_channel(each)) rule.pod_sets.push_back(each.name);
  }
  if (rule.pod_sets.empty()) return std::nullopt;
  if (rule.pod_sets.size() == workload.gang.pod_sets.size()) rule.pod_sets.clear();
  return rule;
}

const std::vector<topology::Toleration>& every_toleration() {
  static const std::vector<topology::Toleration> kAll{
      {{}, topology::TolerationOperator::kExists, {}, {}, {}}};
  return kAll;
}

bool has_labels_of(const FlavorRecord& flavor, const topology::NodeRecord& node) {
  return std::ranges::all_of(flavor.node_labels, [&](const auto& each) {
    return node.labels.find(each.first) == each.second;
  });
}

/// Returns the value of the level's display label, as tables show it.
std::string shown_name(const PlanContext& context, Symbol level, Symbol domain) {
  ClusterCache& cache = *context.worlds;
  for (const topology::TopologySpec& topology : context.definitions->inventory->topologies) {
    for (const topology::TopologyLevel& each : topology.levels) {
      if (each.label != level || each.display.empty()) continue;
      const LabelDomains::ByDomain& nodes = *cache.label_domains().of(level, cache.nodes());
      const auto own = nodes.find(domain);
      if (own == nodes.end()) continue;
      const topology::NodeRecord& node = cache.nodes()[topology::index(own->second[0])];
      return node.labels.find(topology::AskedText(each.display)).value_or(domain).str();
    }
  }
  return domain.str();
}

/// Returns the next higher count of a domain, or `most` if there is none.
std::int64_t next_count(const DomainCounts& siblings, std::int64_t most) {
  std::int64_t next = INT64_MAX;
  for (const auto& [domain, count] : siblings.entries()) {
    if (count > most) next = std::min(next, count);
  }
  return next == INT64_MAX ? most : next;
}

}  // namespace

void confine(const Confinement& limits, Workload& workload) {
  using enum topology::LabelOperator;
  for (const auto& [rule, domains] : limits) {
    const topology::AskedText key(rule->level);
    const bool needs_label = rule->kind == RuleKind::kShare || rule->kind == RuleKind::kSkew;
    topology::LabelRequirement listed{
        key, rule->joins() ? kIn : kNotIn, {domains.begin(), domains.end()}};
    const bool allows_none = domains.empty() && (rule->joins() || rule->kind == RuleKind::kAlone);
    if (allows_none) listed = label_is(key.view(), "-");  // No label can have this value.
    for (solver::PodSet& pods : workload.gang.pod_sets) {
      if (!rule->binds(pods.name)) continue;
      if (needs_label) require_label({key, kExists, {}}, pods.filter);
      if (!listed.values.empty()) require_label(listed, pods.filter);
    }
  }
}

std::vector<SiblingRule> repelling_rules(const PlanContext& context, const Workload& workload) {
  std::vector<SiblingRule> rules;
  const auto consider = [&](const SiblingRule& reverse) {
    std::vector<std::string> pod_sets = repelled_pod_sets(reverse, workload);
    if (pod_sets.empty()) return;
    SiblingRule own = reverse;
    own.pod_sets = std::move(pod_sets);
    if (!std::ranges::contains(rules, own)) rules.push_back(std::move(own));
  };
  for (const SiblingRule* each : context.worlds->siblings().terms_about(workload)) consider(*each);
  for (const PreemptionState* state :
       std::array<const PreemptionState*, 2>{context.preemptions, context.planned}) {
    if (state == nullptr) continue;
    for (const auto& [gang, promised] : state->promises) {
      for (const SiblingRule& each : reversed_terms(*promised.workload)) consider(each);
    }
  }
  return rules;
}

bool is_confined(const PlanContext& context, const Workload& workload) {
  return has_required_rule(workload) || !repelling_rules(context, workload).empty();
}

bool is_selected_node(const PlanContext& context, const PlanQueue& queue,
                      const topology::NodeFilter& filter, topology::NodeId node) {
  const topology::NodeRecord& record = context.worlds->nodes()[topology::index(node)];
  const auto has_flavor = [&](FlavorId flavor) {
    return has_labels_of(context.definitions->flavors[index(flavor)].record, record);
  };
  const bool is_of_queue =
      std::any_of(queue.groups.begin(), queue.groups.end(), [&](const auto& each) {
        return std::any_of(each.flavors.begin(), each.flavors.end(), has_flavor);
      });
  return is_of_queue && !context.worlds->cluster().tree_hosts().is_deleted(node) &&
         topology::test_node(record, filter, every_toleration()).cause ==
             topology::FilterCause::kNone;
}

AllowedDomains::AllowedDomains(const PlanContext& context, const Workload& workload,
                               const PlanQueue& queue, const Admission* held)
    : context_(context),
      workload_(workload),
      queue_(queue),
      held_(held),
      claim_rule_(rule_of_claim(context, workload)),
      repelling_(repelling_rules(context, workload)) {
  const auto add = [&](const SiblingRule& rule) {
    const EligibleNodes eligible = eligible_nodes(rule);
    Counted& counted =
        rules_.emplace_back(Counted{&rule, count(rule, eligible), own_domains(rule)});
    if (rule.kind == RuleKind::kShare) limit_by_share(counted);
    if (rule.kind == RuleKind::kSkew)
      counted.most = fewest_siblings(counted, eligible) + rule.max_skew - 1;
  };
  if (claim_rule_) add(*claim_rule_);
  for (const SiblingRule& rule : workload.sibling_rules) add(rule);
  for (const SiblingRule& rule : repelling_) add(rule);
}

std::uint64_t AllowedDomains::repelled_by() const {
  std::uint64_t hash = 0;
  for (const SiblingRule& rule : repelling_) hash += stable_hash(rule_key(rule));
  return hash;
}

DomainCounts AllowedDomains::count(const SiblingRule& rule, const EligibleNodes& eligible) const {
  ClusterCache& cache = *context_.worlds;
  const NodeOfHost all_nodes = cache.by_host(), node_of = eligible.among(all_nodes);
  // Most jobs have a ComputeDomain of their own, so it is not worth a tally.
  const bool is_of_claim = claim_rule_ && &rule == &*claim_rule_;
  DomainCounts counts = is_of_claim
                            ? DomainCounts()
                            : cache.siblings().counts(workload_.namespace_name, rule, eligible);
  const auto add = [&](const Workload& other, const Admission& admission, int sign) {
    if (reaches(rule, workload_.namespace_name, other.namespace_name))
      counts.add(rule, other, admission, node_of, sign);
  };
  for (const Admitted* each :
       is_of_claim ? cache.claiming(workload_.claimed_domain) : std::vector<const Admitted*>())
    add(*each->workload, *each->admission, 1);
  if (held_ != nullptr) add(workload_, *held_, -1);
  const auto leave_out = [&](GangId gang) {
    const auto live = cache.live().find(gang);
    if (live != cache.live().end() &&
        (held_ == nullptr || live->second.workload->name != workload_.name))
      add(*live->second.workload, *live->second.admission, -1);
  };
  const auto expect = [&](GangId gang, const Workload& other, const Promise& promise) {
    if (!promise.grows && &other != &workload_ && cache.current().has_promise(gang))
      add(other, promise.admission, 1);
  };
  static const PreemptionState kNothing;
  const PreemptionState& earlier =
      context_.preemptions == nullptr ? kNothing : *context_.preemptions;
  const PreemptionState& planned = context_.planned == nullptr ? kNothing : *context_.planned;
  for (const auto& [gang, preemptor] : earlier.evicting) {
    if (!earlier.shedding.contains(gang)) leave_out(gang);
  }
  for (const auto& [gang, preemptor] : planned.evicting) {
    if (!earlier.evicting.contains(gang)) leave_out(gang);
  }
  for (const auto& [gang, each] : earlier.promises) {
    if (!planned.promises.contains(gang)) expect(gang, *each.workload, *each.promise);
  }
  for (const auto& [gang, each] : planned.promises) expect(gang, *each.workload, *each.promise);
  return counts;
}

DomainNames AllowedDomains::own_domains(const SiblingRule& rule) const {
  DomainNames own;
  const NodeOfHost node_of = context_.worlds->by_host();
  for (const solver::PodSet& each : workload_.gang.pod_sets) {
    if (held_ != nullptr && rule.binds(each.name))
      add_domains(each, *held_, rule.level, node_of, own);
  }
  for (const solver::GangGroup& group : workload_.gang.groups) {
    for (const std::string& host : group.running) {
      const std::optional<Symbol> name = topology::AskedText(host).symbol();
      const topology::NodeRecord* node = name ? node_of(*name) : nullptr;
      if (const auto domain = node == nullptr ? std::nullopt : node->labels.find(rule.level))
        own.insert(*domain);
    }
  }
  return own;
}

/// The flavors of the queue count as a part of the pod's node affinity and tolerations.
EligibleNodes AllowedDomains::eligible_nodes(const SiblingRule& rule) const {
  const std::vector<solver::PodSet>& all = workload_.gang.pod_sets;
  const auto bound =
      std::ranges::find_if(all, [&](const auto& each) { return rule.binds(each.name); });
  if (rule.kind != RuleKind::kSkew || bound == all.end()) return {};
  topology::NodeFilter filter = rule.nodes;
  filter.tolerations = rule.honors_taints ? bound->filter.tolerations : every_toleration();
  std::vector<FlavorRecord> flavors;
  for (const PlanGroup& group : queue_.groups) {
    for (const FlavorId each : group.flavors)
      flavors.push_back(context_.definitions->flavors[index(each)].record);
  }
  std::string key = "\n" + queue_.name + (rule.honors_affinity ? " +" : " -") +
                    (rule.honors_taints ? "+" : "-") + filter.key();
  return {std::move(key), [filter, flavors, needs_labels = rule.honors_affinity,
                           needs_health = rule.honors_taints](const topology::NodeRecord& node) {
            return (node.usable() || !needs_health) &&
                   std::ranges::any_of(flavors, [&](const FlavorRecord& each) {
                     return (!needs_labels || has_labels_of(each, node)) &&
                            topology::test_node(node, filter, each.tolerations).cause ==
                                topology::FilterCause::kNone;
                   });
          }};
}

void AllowedDomains::limit_by_share(Counted& counted) const {
  const SiblingRule& rule = *counted.rule;
  const auto share_of = [&](std::int64_t all) { return all * rule.share / kWholeShare; };
  if (rule.parent.empty()) {
    counted.most = share_of(
        std::ranges::fold_left(counted.siblings.entries() | std::views::values, 0L, std::plus()));
    return;
  }
  SiblingRule above = rule;
  above.level = rule.parent;
  const DomainCounts in_parents = count(above);
  ClusterCache& cache = *context_.worlds;
  const LabelDomains::ByDomain& nodes = *cache.label_domains().of(rule.level, cache.nodes());
  for (const Symbol domain : counted.siblings.entries() | std::views::keys) {
    const auto own = nodes.find(domain);
    if (own == nodes.end()) continue;
    const topology::NodeRecord& node = cache.nodes()[topology::index(own->second[0])];
    if (const auto parent = node.labels.find(rule.parent))
      counted.most_by_parent.add(domain, share_of(in_parents.at(*parent)));
  }
}

/// This is Kubernetes' global minimum.
std::int64_t AllowedDomains::fewest_siblings(const Counted& counted,
                                             const EligibleNodes& eligible) const {
  const SiblingRule& rule = *counted.rule;
  if (!eligible.test || counted.siblings.entries().empty()) return 0;
  ClusterCache& cache = *context_.worlds;
  const auto is_eligible = [&](topology::NodeId node) {
    return !cache.cluster().tree_hosts().is_deleted(node) &&
           eligible.test(cache.nodes()[topology::index(node)]);
  };
  const std::vector<Symbol>& domains =
      cache.label_domains().passing(rule.level, cache.nodes(), eligible.key, is_eligible);
  if (std::ssize(domains) < std::max<std::int64_t>(1, rule.min_domains) ||
      domains.size() > counted.siblings.entries().size())
    return 0;
  std::int64_t fewest = INT64_MAX;
  for (const Symbol domain : domains) fewest = std::min(fewest, counted.siblings.at(domain));
  return fewest;
}

void AllowedDomains::add_limit(const Counted& counted, std::int64_t most, Confinement& limits) {
  const SiblingRule& rule = *counted.rule;
  const bool has_siblings = !counted.siblings.entries().empty();
  if (rule.kind == RuleKind::kAlone) {
    if (has_siblings && counted.own.empty()) limits.push_back({&rule});
    return;
  }
  DomainLimit limit{&rule, std::vector<Symbol>(counted.siblings.entries().size())};
  auto end = limit.domains.begin();
  for (const DomainCounts::Entry& each : counted.siblings.entries()) {
    if (counted.is_over(each, most)) *end++ = each.first;
  }
  limit.domains.erase(end, limit.domains.end());
  if (!counted.own.empty())
    std::erase_if(limit.domains, [&](Symbol domain) { return counted.own.contains(domain); });
  const bool must_join = rule.kind == RuleKind::kBeside || (rule.joins() && has_siblings);
  if (must_join) limit.domains.insert(limit.domains.end(), counted.own.begin(), counted.own.end());
  const bool needs_label =
      rule.is_required && (rule.kind == RuleKind::kShare || rule.kind == RuleKind::kSkew);
  if (!limit.domains.empty() || needs_label || must_join) limits.push_back(std::move(limit));
}

Confinement AllowedDomains::required() const {
  Confinement limits;
  for (const Counted& each : rules_) {
    if (each.rule->is_required) add_limit(each, each.most, limits);
  }
  return limits;
}

/// If the allowed domains of a preferred rule are full, those with the fewest siblings come next.
/// Otherwise, one full domain would let all further replicas gather in a single one.
std::vector<Confinement> AllowedDomains::choices() const {
  constexpr int kMostSteps = 4;
  std::vector<Confinement> all;
  const auto offer = [&](Confinement limits) {
    if (std::find(all.begin(), all.end(), limits) == all.end()) all.push_back(std::move(limits));
  };
  const auto add_preferred = [](const Counted& each, int steps, Confinement& limits) {
    if (each.roomy_domain) return limits.push_back({each.rule, {*each.roomy_domain}});
    if (each.rule->is_required) return;
    std::int64_t most = each.most;
    for (; steps > 0 && each.rule->kind != RuleKind::kTogether; --steps)
      most = next_count(each.siblings, most);
    add_limit(each, most, limits);
  };
  const auto is_preferred = [](const Counted& each) {
    return !each.rule->is_required || each.roomy_domain;
  };
  const auto preferred = std::count_if(rules_.begin(), rules_.end(), is_preferred);
  for (int steps = 0; preferred > 0 && steps < kMostSteps; ++steps) {
    Confinement limits = required();
    for (const Counted& each : rules_) add_preferred(each, steps, limits);
    offer(std::move(limits));
  }
  for (auto each = rules_.begin(); preferred > 1 && each != rules_.end(); ++each) {
    Confinement limits = required();
    add_preferred(*each, 0, limits);
    if (limits != required()) offer(std::move(limits));
  }
  Confinement last = required();
  std::erase(all, last);
  all.push_back(std::move(last));
  return all;
}

void AllowedDomains::leave_room_for_siblings(const std::vector<Window>& windows) {
  for (Counted& each : rules_) {
    if (each.rule->kind == RuleKind::kTogether && each.siblings.entries().empty())
      each.roomy_domain = domain_for_all(context_, workload_, queue_, *each.rule, windows);
  }
}

std::vector<SiblingCensus> AllowedDomains::census() const {
  std::vector<SiblingCensus> all;
  for (const Counted& each : rules_) {
    const bool joins = each.rule->joins();
    const bool spreads = each.rule->kind == RuleKind::kShare ||
                         each.rule->kind == RuleKind::kSkew || each.rule->kind == RuleKind::kApart;
    if (!spreads && each.siblings.entries().empty()) continue;
    SiblingCensus& census =
        all.emplace_back(SiblingCensus{rule_text(*each.rule), each.rule->is_required});
    for (const auto& [domain, count] : each.siblings.entries())
      census.domains.push_back({shown_name(context_, each.rule->level, domain), count,
                                joins || !each.is_over({domain, count}, each.most)});
    std::sort(census.domains.begin(), census.domains.end(),
              [](const auto& a, const auto& b) { return a.name < b.name; });
  }
  return all;
}

namespace {

/// With fewer domains than the inverse of its share, a service stops growing for good.
std::string share_advice(ClusterCache& cache, const SiblingRule& rule) {
  const std::int64_t domains = std::ssize(*cache.label_domains().of(rule.level, cache.nodes()));
  if (rule.share <= 0 || domains * rule.share >= kWholeShare) return {};
  const std::int64_t needed = (kWholeShare + rule.share - 1) / rule.share;
  std::string text = ". That share needs " + std::to_string(needed) + " domains, and there " +
                     (domains == 1 ? "is 1" : "are " + std::to_string(domains));
  if (domains < 2) return text;
  const std::int64_t hundredths = (100 + domains - 1) / domains;
  return text + std::format(", for which a share of 0.{:02} works", hundredths);
}

}  // namespace

std::pair<Reason, std::string> AllowedDomains::obstacle() const {
  constexpr std::size_t kMostNames = 4;
  Reason reason = Reason::kTopologyFit;
  std::vector<std::string> parts;
  for (const auto& [rule, domains] : required()) {
    const bool joins = rule->joins();
    if (!joins) reason = Reason::kSpread;
    std::vector<std::string> names;
    for (const Symbol domain : DomainNames(domains.begin(), domains.end())) {
      if (names.size() < kMostNames) names.push_back(shown_name(context_, rule->level, domain));
    }
    if (domains.size() > kMostNames)
      names.push_back("and " + std::to_string(domains.size() - kMostNames) + " more");
    const char* without_domains = joins ? " selects no pod that has a node"
                                  : rule->kind == RuleKind::kAlone ? " is in use"
                                                                   : " needs nodes with that label";
    parts.push_back(rule_text(*rule) +
                    (domains.empty() ? without_domains
                                     : (joins ? " allows only " : " rules out ") + joined(names)));
    if (rule->kind == RuleKind::kShare && !domains.empty())
      parts.back() += share_advice(*context_.worlds, *rule);
  }
  return {reason, "no allowed domain has room: " + joined(parts, "; ")};
}

}  // namespace tessera::core
