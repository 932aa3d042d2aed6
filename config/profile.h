// SPDX-License-Identifier: Apache-2.0
// Profile: a named, immutable set of algorithm choices, and the built-in profiles.
//
// Made from a configuration file (ingest/reader/load_settings.h). core reads profiles on any thread
// and turns them into options of the solver. docs/reference/kueue-compatibility.md explains the
// choices; the comments here name their rules.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "topology/placement_choices.h"

namespace tessera::config {

using topology::Algorithm;
using topology::BalancedPlacement;
using topology::DomainChoice;
using topology::LeaderFilters;
using topology::SliceRemainder;

enum class PodUsage { kAll, kKueueNonTas };
enum class Rounds { kSequential, kKueue };
enum class Messages { kClear, kKueue };

enum class ReplacedNodes { kAll, kFirst };
enum class ReplacementPlace { kSame, kAny };
enum class ReplacementFailure { kWait, kEvict };
enum class OpenSlots { kMove, kHold, kPreempt };

enum class Victims { kFewest, kKueue, kLeastAtRisk };
enum class FairStrategy { kFinalShare, kInitialShare };
/// Bits of Profile::kai_actions.
enum KaiAction : std::uint8_t { kAllocate = 1, kReclaim = 2, kPreempt = 4, kConsolidate = 8 };

inline constexpr std::int64_t kNanosPerHour = 3'600'000'000'000;

struct Profile;

/// The gangs of the matching queues and kinds are placed by another profile.
struct GangRule {
  std::string queue, kind;  // as in ProfileRule
  std::shared_ptr<const Profile> profile;
};

struct Profile {
  std::string name = "default";
  Algorithm required = Algorithm::kBestFit;
  Algorithm preferred = Algorithm::kCompact;
  Algorithm unconstrained = Algorithm::kLeastFreeCapacity;
  /// For so many nanoseconds after its arrival, a gang accepts only the fewest preferred domains.
  std::int64_t locality_wait = 0;
  BalancedPlacement balanced_placement = BalancedPlacement::kOff;
  SliceRemainder slice_remainder = SliceRemainder::kSmallerLast;
  bool preferred_affinity = true;
  DomainChoice tree_domains = DomainChoice::kCompact;
  topology::ElasticSlices elastic_slices = topology::ElasticSlices::kWhole;
  LeaderFilters leader_filters = LeaderFilters::kOwn;
  PodUsage pod_usage = PodUsage::kAll;
  bool overlapping_flavors = true;
  /// Leaves above the host level see other flavors' bookings too. In
  /// Kueue a flavor sees its own bookings only.
  bool shared_leaves_above_host = true;
  Rounds rounds = Rounds::kSequential;
  /// A placement lost within its round is made again on its flavors.
  bool recompute_in_cycle = true;
  bool partial_admission = true;
  /// Resource claims, host ports and required pod affinity count. Kueue does not look at them.
  bool pod_constraints = true;
  /// A pod whose toleration names the key of a cordon may use cordoned nodes. Kueue leaves them
  /// out.
  bool tolerated_cordons = true;
  /// Pods with the channel of one ComputeDomain and without a topology request stay together.
  bool compute_domain_placement = true;
  /// A pod set that requests nothing gets the flavor of its gang. Kueue refuses it in a queue whose
  /// flavors all have a topology.
  bool flavor_without_requests = true;
  /// An elastic Job may have a required or preferred level. Kueue refuses it.
  bool elastic_topology = true;
  /// Manifests are read as by Kueue 0.20: a WorkloadPriorityClass can be the default, a pod set
  /// group can have slices, and minCount can be 0.
  bool newer_manifests = true;
  ReplacedNodes replaced_nodes = ReplacedNodes::kAll;
  ReplacementPlace replacement_place = ReplacementPlace::kSame;
  ReplacementFailure replacement_failure = ReplacementFailure::kWait;
  /// Nanoseconds for which a gang may lack a node before it is evicted. 0 means no limit.
  std::int64_t replacement_max_wait = 600'000'000'000;
  OpenSlots open_slots = OpenSlots::kPreempt;
  /// A gang of at least this many GPUs may displace smaller ones after it has lost a node. With 0,
  /// no gang may.
  std::int64_t protected_gpus = 0;
  /// A protected gang that waits this soon after the end of its predecessor is recovering.
  std::int64_t successor_window = 0;
  Victims victims = Victims::kLeastAtRisk;
  /// A preemptor first waits for room, for at most this many nanoseconds.
  std::int64_t max_patience = 0;
  std::int64_t patience_percent = 100, restart_time = 300'000'000'000;
  /// Room and quota are held for a preemptor until its victims are gone.
  bool hold = true;
  /// Nanoseconds that the pods of a simulated victim may take to end.
  std::int64_t max_grace = 600'000'000'000;
  /// How often `Fewest` may test whether a gang fits, where it is not exact.
  std::int64_t victim_steps = 2'000;
  std::int64_t kai_actions = 0;
  /// Victims that are chosen twice in a round are chosen anew.
  bool recompute_on_overlap = true;
  /// Gangs are ordered by due time, and the first that is blocked gets a reservation.
  bool backfill = false;
  std::int64_t limit_weight = 2, work_weight = 20, large_gpus = 64;
  std::int64_t head_start = 48 * kNanosPerHour, no_limit_delay = 24 * kNanosPerHour;
  /// No gang is due later than this after its arrival, unless it is 0. It applies without
  /// `backfill` too, and a large gang that has lost a node is then due at once.
  std::int64_t max_delay = 168 * kNanosPerHour;
  /// These two bound the time for which a reservation waits for a gang whose end keeps receding.
  std::int64_t max_overrun = kNanosPerHour, max_guess = 72 * kNanosPerHour;
  Messages messages = Messages::kClear;
  /// Workloads planned in one cycle of sequential order.
  std::int64_t batch = 256;
  /// Steps that the search for a gang tree may take in all. A refusal after so many is no proof.
  std::int64_t search_tree_steps = 800'000;
  /// Live keys of the solver's index; 0: no index, every leaf is counted each time.
  std::int64_t index_max_keys = 32;
  /// A key ends when no cycle has used it for so many cycles.
  std::int64_t index_max_age_cycles = 10'000;
  /// Settings::profile_with_rules() sets these. Their profiles differ from this one only in the
  /// keys that concern one gang.
  std::vector<GangRule> gang_rules = {};

  /// Returns the profile of the first rule that matches, or else this one.
  const Profile& of(std::string_view queue, std::string_view kind) const;

  /// This is replacement.maxWait for the waits that must end even if that is 0.
  std::int64_t bounded_max_wait() const {
    return replacement_max_wait > 0 ? replacement_max_wait : Profile().replacement_max_wait;
  }
  /// Returns true if a gang that is due gets a reservation.
  bool reserves() const { return rounds == Rounds::kSequential && (backfill || max_delay > 0); }
  bool supports_displacement() const {
    return hold && rounds == Rounds::kSequential && open_slots == OpenSlots::kPreempt;
  }
  /// Kueue's rounds have an order of their own.
  bool needs_other_rounds() const {
    return (backfill || max_patience > 0 || locality_wait > 0) && rounds == Rounds::kKueue;
  }
  bool needs_protected_gpus() const { return successor_window > 0 && protected_gpus == 0; }
  bool contradicts_itself() const {
    return needs_other_rounds() || needs_protected_gpus() ||
           (protected_gpus > 0 && !supports_displacement());
  }
};

Profile default_profile();
Profile kueue_0_19_profile();
Profile backfill_profile();
Profile goodput_profile();
Profile long_jobs_profile();
Profile general_profile();

}  // namespace tessera::config
