// SPDX-License-Identifier: Apache-2.0
#include "actors/explain/remedies.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "actors/explain/ending.h"
#include "actors/explain/never.h"
#include "actors/explain/tree_evidence.h"
#include "topology/nodes/planned_taint.h"
#include "topology/text/wording.h"

namespace tessera::core {
namespace {

constexpr std::size_t kMaxFinishing = 3;  // single workloads; all together are one candidate more
constexpr std::size_t kMaxRepairs = 2;
constexpr int kMaxTaints = 2;

/// How many pods of the refused pod set an attempt could place.
struct Reach {
  bool enough = false;
  std::int64_t fits = 0, need = 0;
};

Reach reach_of(const Workload& workload, const Attempt& attempt) {
  if (attempt.placed) return {true, 0, 0};
  if (const solver::Refusal* refusal = attempt.refusal()) {
    return {false, topology::saturating_mul(refusal->fits, refusal->slice_size),
            topology::saturating_mul(refusal->need, refusal->slice_size)};
  }
  return {false, 0, workload.gang.pod_sets[attempt.failed_pod_set].count};
}

struct ByNames {
  using Names = std::pair<Symbol, Symbol>;
  bool operator()(const Names& a, const Names& b) const {
    return std::pair(a.first.view(), a.second.view()) < std::pair(b.first.view(), b.second.view());
  }
};

class Search {
 public:
  Search(const RemedyProblem& problem, const Evidence& evidence)
      : problem_(problem),
        evidence_(evidence),
        workload_(problem.workload()),
        rule_(problem.now()) {}

  std::vector<Remedy> run() {
    Attempt refused;
    refused.rejections = problem_.decision->rejections;
    refused.failed_pod_set = problem_.decision->failed_pod_set;
    before_ = reach_of(workload_, refused);
    finish_blockers();
    repair_nodes();
    relax();
    tolerate();
    more_quota();
    return std::move(remedies_);
  }

 private:
  /// Keeps a solved candidate if it suffices, or if more pods fit than before.
  void keep(Remedy remedy, const Attempt& attempt) {
    const Reach reach = reach_of(workload_, attempt);
    if (!reach.enough && reach.fits <= before_.fits && !remedy.fits_when_empty) return;
    std::tie(remedy.enough, remedy.fits, remedy.need) =
        std::tie(reach.enough, reach.fits, reach.need);
    remedies_.push_back(std::move(remedy));
  }

  bool ends_never(const Workload& workload, QuotaRule rule) const {
    return problem_.decision->outcome == Outcome::kNever &&
           evaluate(workload, problem_.worlds->empty(), rule).placed;
  }

  void try_request(Remedy::Kind kind, std::string subject, Workload changed) {
    changed.compute_domain.clear();  // Its levels have been applied already.
    const auto request = std::make_shared<const Workload>(std::move(changed));
    keep({.kind = kind,
          .subject = std::move(subject),
          .scenario = Scenario{.request = request},
          .fits_when_empty = ends_never(*request, problem_.ever())},
         evaluate(*request, problem_.worlds->current(), rule_));
  }

  bool spend() { return candidates_++ < kMaxCandidates; }

  Attempt evaluate(const Workload& workload, ClusterUsage& books, QuotaRule rule) const {
    return problem_.planner->evaluate(workload, *problem_.queue, books, rule);
  }

  std::string display(std::size_t position) const {
    const Workload& workload = problem_.inventory->workloads[position];
    return workload.origin.kind.empty() ? "workload/" + workload.name : workload.origin.display();
  }

  struct Holder {
    std::optional<GangId> gang;  // nothing: bound pods
    std::string name;            // as people see it
    std::int64_t amount = 0;
    std::vector<std::size_t> bound;  // those pods, in the inventory
    bool is_of_other_queue = false;
  };

  /// The workloads that hold the contested domain; for a refusal by quota, those that hold the
  /// quota. The one that holds most comes first, but those of its own queue before all others.
  std::vector<Holder> holders() const {
    std::vector<Holder> holders;
    for (const FlavorRejection& rejection : problem_.decision->rejections) {
      if (rejection.kind != FlavorRejection::Kind::kNoUnusedQuota) continue;
      if (const auto column = problem_.worlds->current().ledger().column(
              *problem_.queue->quota, Symbol(rejection.flavor), rejection.resource)) {
        for (const auto& [gang, amount] : problem_.worlds->current().quota_holders(*column)) {
          const std::string& queue = problem_.worlds->live().at(gang).admission->cluster_queue;
          holders.push_back({gang,
                             display(problem_.positions->at(gang)),
                             amount,
                             {},
                             queue != problem_.queue->name});
        }
        std::sort(holders.begin(), holders.end(), [](const Holder& a, const Holder& b) {
          return std::tie(a.is_of_other_queue, b.amount, a.name, *a.gang) <
                 std::tie(b.is_of_other_queue, a.amount, b.name, *b.gang);
        });
        return holders;
      }
    }
    for (const Blocker& blocker : evidence_.blockers) {
      holders.push_back({blocker.gang, blocker.name, blocker.pods, blocker.bound});
    }
    return holders;
  }

  Attempt evaluate_without(std::span<const Holder> ended) const {
    Ending ending;
    for (const Holder& each : ended) ending.add(each.gang, each.bound);
    return evaluate(workload_, ending.books(problem_), rule_);
  }

  /// Returns true if that is enough.
  bool try_finishing(std::span<const Holder> ended) {
    Scenario scenario;
    std::vector<std::string> names;
    for (const Holder& each : ended) {
      names.push_back(each.name);
      if (each.gang)
        scenario.finished.push_back(problem_.worlds->live().at(*each.gang).workload->key());
      for (const std::size_t position : each.bound) {
        const PodRecord& pod = problem_.inventory->pods[position];
        scenario.pods.emplace_back(pod.namespace_name, pod.name);
      }
    }
    const Attempt attempt = evaluate_without(ended);
    keep({.subject = joined_with_and(names), .jobs = names, .scenario = std::move(scenario)},
         attempt);
    return attempt.placed;
  }

  /// Returns holders whose end is enough, and of which each is needed. If none are, it returns all.
  std::vector<Holder> needed_of(std::vector<Holder> all) const {
    std::size_t count = 2;
    while (!evaluate_without(std::span(all).first(count)).placed) {
      if (count == all.size()) return all;
      count = count >= kMostJobsOfRemedy ? all.size() : std::min(2 * count, all.size());
    }
    all.resize(count);
    for (std::size_t i = count; count <= kMostJobsOfRemedy && all.size() > 1 && i-- > 0;) {
      std::vector<Holder> fewer = all;
      fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(i));
      if (evaluate_without(fewer).placed) all = std::move(fewer);
    }
    return all;
  }

  void finish_blockers() {
    if (problem_.decision->outcome == Outcome::kNever) return;
    std::vector<Holder> all = holders();
    bool enough = false;
    for (std::size_t i = 0; i < std::min(all.size(), kMaxFinishing) && spend(); ++i)
      enough = try_finishing({&all[i], 1}) || enough;
    if (!enough && all.size() > 1 && spend()) try_finishing(needed_of(std::move(all)));
  }

  /// Broken nodes whose repair could add room, those of the contested domain first.
  std::vector<topology::NodeId> broken_nodes() const {
    ClusterUsage& healthy = problem_.worlds->healthy();
    const solver::FlavorView* view =
        healthy.cluster().view(problem_.scene->flavor, problem_.scene->open);
    const solver::FlavorView* now =
        problem_.worlds->current().cluster().view(problem_.scene->flavor, problem_.scene->open);
    std::vector<Symbol> wanted;
    if (problem_.contested) wanted = now->tree().path(*problem_.contested);
    const std::vector<bool>& broken = problem_.worlds->broken_nodes();
    std::vector<topology::NodeId> inside, outside;
    for (std::uint32_t leaf = 0; leaf < view->tree().leaf_count(); ++leaf) {
      for (const topology::NodeId node : view->tree().nodes(topology::LeafId{leaf})) {
        if (!broken[topology::index(node)]) continue;
        const auto path = view->tree().path(view->tree().domain_of(topology::LeafId{leaf}));
        const bool within =
            path.size() >= wanted.size() && std::equal(wanted.begin(), wanted.end(), path.begin());
        (within ? inside : outside).push_back(node);
      }
    }
    inside.insert(inside.end(), outside.begin(), outside.end());
    return inside;
  }

  void repair_nodes() {
    if (!problem_.worlds->any_node_broken()) return;
    std::vector<topology::NodeId> nodes;
    if (problem_.scene) nodes = broken_nodes();
    if (evidence_.tree) {
      for (const std::uint32_t host : evidence_.tree->hosts) {
        if (!is_healthy(problem_.inventory->nodes[host])) nodes.push_back(topology::NodeId{host});
      }
    }
    for (std::size_t i = 0; i < std::min(nodes.size(), kMaxRepairs) && spend(); ++i) {
      const topology::NodeRecord& node = problem_.inventory->nodes[topology::index(nodes[i])];
      if (topology::is_planned(node)) continue;
      const bool only_cordoned = node.ready && node.unschedulable;
      const Remedy remedy{.kind = only_cordoned ? Remedy::Kind::kUncordon : Remedy::Kind::kRepair,
                          .subject = node.name.str(),
                          .scenario = Scenario{.nodes = {healthy_node(node)}}};
      problem_.worlds->as_if_healthy(
          nodes[i], [&](ClusterUsage& books) { keep(remedy, evaluate(workload_, books, rule_)); });
    }
  }

  /// Drops what keeps its groups apart, or makes one level a wish for all groups.
  void relax_tree() {
    const Reason reason = problem_.decision->reason;
    if (reason == Reason::kExclusive || reason == Reason::kSpread) {
      const std::optional<Workload> together = without_apart(workload_, reason);
      if (together && spend()) {
        try_request(Remedy::Kind::kDrop, reason == Reason::kSpread ? "spread" : "exclusive domains",
                    *together);
      }
    }
    const solver::Gang& gang = workload_.gang;
    std::set<Symbol, topology::ByText> tried;
    for (auto g = static_cast<std::uint32_t>(gang.groups.size()); g-- > 0;) {
      const std::optional<Symbol> level = gang.groups[g].topology.required;
      if (!level || !tried.insert(*level).second || !spend()) continue;
      Workload relaxed = workload_;
      for (solver::GangGroup& group : relaxed.gang.groups) {
        if (group.topology.required == level)
          group.topology.preferred = std::exchange(group.topology.required, std::nullopt);
      }
      try_request(Remedy::Kind::kRelax, level->str(), std::move(relaxed));
    }
  }

  void relax() {
    if (evidence_.tree && workload_.gang.is_tree()) return relax_tree();
    if (!problem_.scene && !evidence_.tree) return;
    const std::size_t pod_set =
        problem_.scene ? problem_.scene->pod_set : problem_.decision->failed_pod_set;
    const std::optional<Symbol> level = workload_.gang.pod_sets[pod_set].topology.required;
    if (!level || !spend()) return;
    Workload relaxed = workload_;
    const std::string& group = workload_.gang.pod_sets[pod_set].unit;
    for (std::size_t i = 0; i < relaxed.gang.pod_sets.size(); ++i) {
      solver::PodSet& each = relaxed.gang.pod_sets[i];
      const bool together = i == pod_set || (!group.empty() && each.unit == group);
      if (!together || !each.topology.required) continue;
      each.topology.preferred = each.topology.required;
      each.topology.required.reset();
    }
    try_request(Remedy::Kind::kRelax, level->str(), std::move(relaxed));
  }

  /// Tolerates the taint that most leaves carry, then the next one: nodes often have several.
  void tolerate() {
    Workload tolerant = workload_;
    std::vector<FlavorRejection> rejections = problem_.decision->rejections;
    std::string subject;
    Attempt attempt;
    for (int taints = 0; taints < kMaxTaints && !attempt.placed; ++taints) {
      const std::optional<topology::Taint> taint = largest_taint(rejections);
      if (!taint || topology::is_plan(*taint) || !spend()) break;
      topology::Toleration toleration;
      toleration.key = taint->key;
      toleration.value = taint->value;
      toleration.effect = taint->effect;
      for (solver::PodSet& pod_set : tolerant.gang.pod_sets) {
        pod_set.filter.tolerations.push_back(toleration);
      }
      subject += (subject.empty() ? "" : " and ") + taint->text();
      attempt = evaluate(tolerant, problem_.worlds->current(), rule_);
      rejections = attempt.rejections;
    }
    if (!subject.empty()) try_request(Remedy::Kind::kTolerate, subject, std::move(tolerant));
  }

  /// The untolerated taint that most leaves carry, or that made the flavor unfit.
  std::optional<topology::Taint> largest_taint(
      const std::vector<FlavorRejection>& rejections) const {
    std::int64_t most = 0;
    std::string text;
    for (const FlavorRejection& rejection : rejections) {
      if (rejection.kind == FlavorRejection::Kind::kTaint) return rejection.taint;
      if (!rejection.refusal) continue;
      for (const solver::CauseCount& cause : rejection.refusal->causes) {
        if (cause.kind != solver::CauseCount::Kind::kTaint || cause.leaves <= most) continue;
        most = cause.leaves;
        text = cause.detail;
      }
    }
    if (text.empty()) return std::nullopt;
    for (const topology::NodeRecord& node : problem_.inventory->nodes) {
      for (const topology::Taint& taint : node.taints) {
        if (taint.text() == text) return taint;
      }
    }
    return std::nullopt;
  }

  /// Raises what is short of all that the workload would take if quota did not count.
  void more_quota() {
    const auto of_quota = [](const FlavorRejection& rejection) {
      return rejection.kind == FlavorRejection::Kind::kNoUnusedQuota ||
             rejection.kind == FlavorRejection::Kind::kOverMaximum;
    };
    std::set<std::string> named;
    for (const FlavorRejection& rejection : problem_.decision->rejections) {
      if (!of_quota(rejection)) continue;
      const bool of_flavor = rejection.limiting_queue.empty();
      named.insert(quota_text(rejection.resource, of_flavor ? " in flavor " : " in Queue ",
                              of_flavor ? rejection.flavor : rejection.limiting_queue));
    }
    if (named.empty() || !problem_.queue->quota || !spend()) return;
    const Attempt attempt = evaluate(workload_, problem_.worlds->current(), QuotaRule::kIgnore);
    if (attempt.placed) {
      const std::set<std::string> short_of = lacking_quota(attempt);
      if (!short_of.empty()) keep({Remedy::Kind::kQuota, joined_with_and(short_of)}, attempt);
    } else if (named.size() == 1) {
      keep({.kind = Remedy::Kind::kQuota,
            .subject = *named.begin(),
            .fits_when_empty = ends_never(workload_, QuotaRule::kIgnore)},
           attempt);
    }
  }

  static std::string quota_text(Symbol resource, const char* of, const std::string& name) {
    return resource.str() + of + name;
  }

  /// The quotas that a placement made without them exceeds. Empty: there is quota for none of it.
  std::set<std::string> lacking_quota(const Attempt& attempt) const {
    std::map<std::pair<Symbol, Symbol>, std::int64_t, ByNames> wanted;
    for (const PodSetDecision& pod_set : attempt.pod_sets) {
      for (const auto& [resource, flavor] : pod_set.flavors) {
        std::int64_t& sum = wanted[{flavor, resource}];
        sum = topology::saturating_add(sum, pod_set.usage.get(resource));
      }
    }
    const Ledger& ledger = problem_.worlds->current().ledger();
    std::set<std::string> names;
    for (const auto& [where, amount] : wanted) {
      const auto column = ledger.column(*problem_.queue->quota, where.first, where.second);
      if (!column) continue;
      if (problem_.queue->is_kai) {
        add_tight_queues(*column, where.second, amount, names);
      } else if (amount > ledger.available(*problem_.queue->quota, *column)) {
        names.insert(quota_text(where.second, " in flavor ", where.first.str()));
      }
    }
    return names;
  }

  /// The KAI Queue of the workload and those above it whose limit leaves less than `amount`.
  void add_tight_queues(QuotaColumn column, Symbol resource, std::int64_t amount,
                        std::set<std::string>& names) const {
    const Ledger& ledger = problem_.worlds->current().ledger();
    const std::vector<KaiQueueRecord>& all = problem_.inventory->kai_queues;
    std::string name = problem_.queue->name;
    for (std::size_t height = 0; !name.empty() && height <= all.size(); ++height) {
      const auto node = ledger.queue(name);
      const auto record = std::find_if(
          all.begin(), all.end(), [&](const KaiQueueRecord& each) { return each.name == name; });
      if (!node || record == all.end()) return;
      if (amount > ledger.limit(*node, column) - ledger.usage(*node, column)) {
        names.insert(quota_text(resource, " in Queue ", name));
      }
      name = record->parent;
    }
  }

  const RemedyProblem& problem_;
  const Evidence& evidence_;
  const Workload& workload_;
  QuotaRule rule_;
  Reach before_;
  int candidates_ = 0;
  std::vector<Remedy> remedies_;
};

}  // namespace

std::vector<Remedy> find_remedies(const RemedyProblem& problem, const Evidence& evidence) {
  return Search(problem, evidence).run();
}

}  // namespace tessera::core
