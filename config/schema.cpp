// SPDX-License-Identifier: Apache-2.0
#include "config/schema.h"

#include <algorithm>

namespace tessera::config {
namespace {

template <class T>
ProfileField field(std::string path, T Profile::*member, Form form) {
  return {std::move(path), std::move(form),
          [member](const Profile& p) { return static_cast<std::int64_t>(p.*member); },
          [member](Profile& p, std::int64_t value) { p.*member = static_cast<T>(value); }};
}

/// The choices are the values of the enum, in the enum's order.
template <class Enum>
ProfileField choice(std::string path, Enum Profile::*member, std::vector<std::string> choices) {
  return field(std::move(path), member, {Form::Type::kChoice, std::move(choices)});
}

ProfileField flag(std::string path, bool Profile::*member) {
  return field(std::move(path), member, Form::flag());
}

ProfileField number(std::string path, std::int64_t Profile::*member, Range range) {
  return field(std::move(path), member, {Form::Type::kNumber, {}, range});
}

ProfileField about(ProfileField described, std::string text) {
  described.about = std::move(text);
  return described;
}

ProfileField in_form(Form::Type type, ProfileField plain) {
  plain.form.type = type;
  return plain;
}

ProfileField tuned(ProfileField of_choices) {
  for (std::int64_t i = 0; i < std::ssize(of_choices.form.choices); ++i)
    of_choices.tried.push_back(i);
  return of_choices;
}

std::vector<ProfileField> placement_fields() {
  const std::vector<std::string> all(std::from_range, topology::kAlgorithmNames);
  std::vector<std::string> algorithms = all;
  std::erase(algorithms, "Compact");  // Without a preferred level, it would equal BestFit.
  ProfileField wait = in_form(Form::Type::kDuration, number("localityWait", &Profile::locality_wait,
                                                            {0, 168 * kNanosPerHour}));
  wait.tried = {0, kNanosPerHour};
  return {
      about(tuned(choice("algorithm.required", &Profile::required, algorithms)),
            "How domains are chosen for a required level (docs/guide/topology.md)."),
      about(tuned(choice("algorithm.preferred", &Profile::preferred, all)),
            "How domains are chosen for a preferred level."),
      about(tuned(choice("algorithm.unconstrained", &Profile::unconstrained, algorithms)),
            "How domains are chosen without a topology level, and for requests that name slices "
            "only."),
      about(tuned(choice(
                "algorithm.trees", &Profile::tree_domains,
                {"Tightest", "Loosest", "FewestDomains", "WholePrice", "LowestId", "Compact"})),
            "Which domain a group of a gang tree tries first."),
      about(wait,
            "For this long after its arrival, a gang with a preferred level accepts only as few "
            "domains as it would need on the empty cluster. It must be 0s with rounds: Kueue."),
      about(tuned(choice("balancedPlacement", &Profile::balanced_placement,
                         {"Off", "WhenFewer", "Kueue"})),
            "Whether a gang with a preferred level is divided evenly among its domains: never, "
            "when that takes fewer domains, or whenever possible."),
      about(choice("sliceRemainder", &Profile::slice_remainder, {"Reject", "Kueue", "SmallerLast"}),
            "What happens if the slice size does not divide the pod count. Reject refuses the "
            "gang, Kueue counts slices as Kueue does but never admits too few pods, and "
            "SmallerLast makes the last slice smaller."),
      about(choice("elasticSlices", &Profile::elastic_slices, {"Whole", "Partial"}),
            "A slice beyond the minimum of a gang tree starts whole, or with the pods that fit."),
      about(flag("preferredAffinity", &Profile::preferred_affinity),
            "Preferred node affinity ranks domains before capacity does."),
      about(choice("leaderFilters", &Profile::leader_filters, {"Own", "Workers"}),
            "Whose node filters decide where a group's leader may go."),
      about(flag("toleratedCordons", &Profile::tolerated_cordons),
            "A pod may use a cordoned node if one of its tolerations names "
            "node.kubernetes.io/unschedulable."),
  };
}

std::vector<ProfileField> change_fields() {
  return {
      about(flag("elasticTopology", &Profile::elastic_topology),
            "An elastic Job may have a required or preferred level."),
      about(flag("newerManifests", &Profile::newer_manifests),
            "As in Kueue 0.20, the WorkloadPriorityClass named default is the default, a pod set "
            "group may have slices, and minCount may be 0."),
      about(choice("replacement.nodes", &Profile::replaced_nodes, {"All", "First"}),
            "All replaces any number of lost nodes and keeps all ranks. First replaces only one, "
            "by Kueue's rules."),
      about(choice("replacement.prefer", &Profile::replacement_place, {"Same", "Any"}),
            "Replaced and added pods try the nearest rack first, or go where the algorithm of "
            "their request puts them."),
      about(choice("replacement.onFailure", &Profile::replacement_failure, {"Wait", "Evict"}),
            "A gang without a replacement keeps its other nodes and waits, or is evicted."),
      about(in_form(Form::Type::kDuration,
                    number("replacement.maxWait", &Profile::replacement_max_wait,
                           {0, 31'536'000'000'000'000})),
            "A gang that has lacked a node for this long is evicted. 0s means no limit."),
      about(choice("replacement.openSlots", &Profile::open_slots, {"Move", "Hold", "Preempt"}),
            "In a cluster, slots that have lost their nodes only move to free ones, also hold "
            "nodes until all can move, or also preempt."),
      about(number("replacement.protectedGpus", &Profile::protected_gpus, {0, 1'000'000'000}),
            "A gang with at least this many GPUs may evict smaller gangs of any queue to replace "
            "a lost node. With 0, no gang may."),
      about(in_form(Form::Type::kDuration,
                    number("replacement.successorWindow", &Profile::successor_window,
                           {0, 24 * kNanosPerHour})),
            "A protected gang that is submitted again within this time gets its room back as "
            "after a failure. It needs protectedGpus, and 0s turns it off."),
  };
}

std::vector<ProfileField> preemption_fields() {
  const auto time = [](std::string path, std::int64_t Profile::*member) {
    return in_form(Form::Type::kDuration, number(std::move(path), member, {0, 24 * kNanosPerHour}));
  };
  return {
      about(choice("preemption.victims", &Profile::victims, {"Fewest", "Kueue", "LeastAtRisk"}),
            "Among the gangs of the lowest priorities, a preemptor evicts the fewest, those that "
            "Kueue would, or those with the least work since a checkpoint."),
      about(time("preemption.maxPatience", &Profile::max_patience),
            "The longest time for which a gang waits for free room before it evicts others. It "
            "must be 0s with rounds: Kueue."),
      about(number("preemption.patiencePercent", &Profile::patience_percent, {1, 10'000}),
            "A gang waits until its wait has cost this percentage of what its victims would lose."),
      about(time("preemption.restartTime", &Profile::restart_time),
            "The time that the restart of a victim is assumed to take."),
      about(flag("preemption.hold", &Profile::hold),
            "Room and quota are held for a preemptor until its victims are gone."),
      about(time("preemption.maxGrace", &Profile::max_grace),
            "The longest grace period of a victim in a simulation."),
      about(number("preemption.steps", &Profile::victim_steps, {0, 1'000'000'000}),
            "How many sets of victims Fewest may test if there are more than 16 candidates. The "
            "solver may take 256 steps for each."),
      about(
          in_form(Form::Type::kChoices, choice("preemption.kaiActions", &Profile::kai_actions,
                                               {"Allocate", "Reclaim", "Preempt", "Consolidate"})),
          "What KAI Queues do besides enforcing their limits, and their quota for gangs that are "
          "not preemptible."),
      about(flag("recomputeOnOverlap", &Profile::recompute_on_overlap),
            "Victims that are chosen twice in a round are chosen anew."),
  };
}

ProfileField tuned(ProfileField of_numbers, std::vector<std::int64_t> values) {
  of_numbers.tried = std::move(values);
  return of_numbers;
}

std::vector<ProfileField> backfill_fields() {
  const auto time = [](std::string path, std::int64_t Profile::*member,
                       std::vector<std::int64_t> hours) {
    constexpr std::int64_t kYear = 8760 * kNanosPerHour;
    for (std::int64_t& each : hours) each *= kNanosPerHour;
    return tuned(in_form(Form::Type::kDuration, number(std::move(path), member, {0, kYear})),
                 std::move(hours));
  };
  return {
      about(
          flag("backfill.enabled", &Profile::backfill),
          "Gangs are ordered by a due time that follows from their time limits. The first that is "
          "blocked reserves nodes, and lends them to gangs that end in time. It needs rounds: "
          "Sequential."),
      about(
          tuned(number("backfill.limitWeight", &Profile::limit_weight, {0, 100}), {0, 1, 2, 4, 8}),
          "A gang is due this many times its limit after its arrival."),
      about(tuned(number("backfill.workWeight", &Profile::work_weight, {0, 1000}),
                  {0, 10, 20, 50, 100}),
            "It is due later by this many times its limit, times its share of all GPUs."),
      about(tuned(number("backfill.largeGpus", &Profile::large_gpus, {0, 1'000'000'000}),
                  {8, 32, 64, 256}),
            "A gang with more GPUs is large."),
      about(time("backfill.headStart", &Profile::head_start, {0, 24, 48, 96, 192}),
            "A large gang with a limit is due this much earlier."),
      about(time("backfill.noLimitDelay", &Profile::no_limit_delay, {6, 24, 72}),
            "A gang without a limit is due this long after its arrival."),
      about(
          time("backfill.maxDelay", &Profile::max_delay, {}),
          "Any gang may reserve nodes this long after its arrival, also without backfill.enabled. "
          "Without that key, a large gang that has lost a node reserves at once. 0s turns both "
          "off."),
      about(time("backfill.maxOverrun", &Profile::max_overrun, {}),
            "A gang that has overrun its limit by this long counts as a gang without a limit."),
      about(time("backfill.maxGuess", &Profile::max_guess, {}),
            "No reservation waits for a gang without a limit that has run for this long."),
  };
}

std::vector<ProfileField> engine_fields() {
  return {
      about(choice("podUsage", &Profile::pod_usage, {"All", "KueueNonTas"}),
            "Which bound pods count against their nodes. All counts each pod that no admission "
            "covers. KueueNonTas counts only pods without topology annotations."),
      about(flag("overlappingFlavors", &Profile::overlapping_flavors),
            "Flavors over the same hosts see each other's use."),
      about(flag("sharedLeavesAboveHost", &Profile::shared_leaves_above_host),
            "Leaves above the host level see the use of all flavors over their nodes, not only "
            "their own."),
      about(choice("rounds", &Profile::rounds, {"Sequential", "Kueue"}),
            "Sequential plans one workload after the other, in one order over all queues. Kueue "
            "plans in rounds of one workload per queue."),
      about(flag("recomputeInCycle", &Profile::recompute_in_cycle),
            "With rounds: Kueue, a workload is placed again at once if another workload of the "
            "same round has taken its nodes."),
      about(flag("partialAdmission", &Profile::partial_admission),
            "minCount may lower the number of pods."),
      about(
          flag("podConstraints", &Profile::pod_constraints),
          "Resource claims, host ports, required pod affinity and the rules about siblings count."),
      about(flag("computeDomainPlacement", &Profile::compute_domain_placement),
            "With podConstraints, the pods of a ComputeDomain take one NVLink domain, or as few as "
            "possible."),
      about(flag("flavorWithoutRequests", &Profile::flavor_without_requests),
            "A pod set without requests takes a flavor of its gang, or the queue's first."),
      about(choice("messages", &Profile::messages, {"Clear", "Kueue"}),
            "Whether conditions have Tessera's wording or Kueue's."),
      about(number("batch", &Profile::batch, {1, 4096}),
            "The most workloads that a server or a simulation plans in one cycle of rounds: "
            "Sequential. The command schedule plans all in one."),
      about(number("search.treeSteps", &Profile::search_tree_steps, {1, 1'000'000'000'000}),
            "How many steps of about 50 ns the search for a gang tree may take. A refusal after so "
            "many does not prove that the gang cannot fit."),
      about(number("index.maxKeys", &Profile::index_max_keys, {0, 4096}),
            "The number of request shapes whose counts are kept between decisions. With 0, every "
            "node is counted each time, and the answers are the same."),
      about(number("index.maxAgeCycles", &Profile::index_max_age_cycles, {1, 1'000'000'000}),
            "The counts of a shape are dropped after this many cycles without use."),
  };
}

}  // namespace

std::string ProfileField::written(const Profile& profile) const {
  return form.line(form.words(get(profile)));
}

const char* ProfileField::why_without_effect(const Profile& profile) const {
  if (!path.starts_with("backfill.") || path == "backfill.enabled") return nullptr;
  const bool orders =
      path.ends_with("Weight") || path == "backfill.headStart" || path == "backfill.noLimitDelay";
  if (orders) return profile.backfill ? nullptr : "without backfill.enabled: true";
  const bool turns_them_off = path == "backfill.maxDelay" && profile.max_delay == 0;
  return profile.reserves() || turns_them_off ? nullptr : "without reservations";
}

const std::vector<ProfileField>& profile_fields() {
  static const std::vector<ProfileField> kFields = [] {
    std::vector<ProfileField> all = placement_fields();
    for (ProfileField& each : change_fields()) all.push_back(std::move(each));
    for (ProfileField& each : preemption_fields()) all.push_back(std::move(each));
    for (ProfileField& each : backfill_fields()) all.push_back(std::move(each));
    for (ProfileField& each : engine_fields()) all.push_back(std::move(each));
    for (ProfileField& each : all) {
      each.concerns_one_gang = each.path.starts_with("algorithm.") || each.path == "localityWait" ||
                               each.path == "balancedPlacement" ||
                               each.path == "preferredAffinity" || each.path == "search.treeSteps";
    }
    return all;
  }();
  return kFields;
}

std::vector<const ProfileField*> differences(const Profile& a, const Profile& b) {
  std::vector<const ProfileField*> out;
  for (const ProfileField& field : profile_fields()) {
    if (field.get(a) != field.get(b)) out.push_back(&field);
  }
  return out;
}

bool read_alike(const Profile& a, const Profile& b) {
  return a.elastic_topology == b.elastic_topology && a.newer_manifests == b.newer_manifests &&
         a.pod_constraints == b.pod_constraints &&
         (!a.pod_constraints || a.compute_domain_placement == b.compute_domain_placement);
}

const ProfileField* find_profile_field(std::string_view path) {
  for (const ProfileField& field : profile_fields()) {
    if (field.path == path) return &field;
  }
  return nullptr;
}

}  // namespace tessera::config
