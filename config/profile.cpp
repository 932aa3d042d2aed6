// SPDX-License-Identifier: Apache-2.0
#include "config/profile.h"

namespace tessera::config {

Profile default_profile() { return Profile{}; }

Profile kueue_0_19_profile() {
  Profile profile;
  profile.name = "kueue-0.19";
  profile.preferred = Algorithm::kBestFit;
  profile.tree_domains = DomainChoice::kTightest;
  profile.slice_remainder = SliceRemainder::kKueue;
  profile.preferred_affinity = false;
  profile.leader_filters = LeaderFilters::kWorkers;
  profile.pod_usage = PodUsage::kKueueNonTas;
  profile.shared_leaves_above_host = false;
  profile.pod_constraints = profile.compute_domain_placement = false;
  profile.tolerated_cordons = false;
  profile.elastic_topology = profile.flavor_without_requests = false;
  profile.newer_manifests = false;
  profile.replaced_nodes = ReplacedNodes::kFirst;
  profile.replacement_place = ReplacementPlace::kAny;
  profile.replacement_failure = ReplacementFailure::kEvict;
  profile.open_slots = OpenSlots::kMove;
  profile.victims = Victims::kKueue;
  profile.hold = false;
  profile.max_delay = 0;
  profile.rounds = Rounds::kKueue;
  profile.messages = Messages::kKueue;
  return profile;
}

Profile backfill_profile() {
  Profile profile;
  profile.name = "backfill";
  profile.backfill = true;
  return profile;
}

Profile goodput_profile() {
  Profile profile = backfill_profile();
  profile.name = "goodput";
  profile.limit_weight = 1;
  profile.work_weight = 100;
  profile.head_start = 192 * kNanosPerHour;
  profile.max_patience = 2 * kNanosPerHour;
  return profile;
}

Profile long_jobs_profile() {
  Profile profile = goodput_profile();
  profile.name = "long-jobs";
  profile.protected_gpus = 512;
  return profile;
}

Profile general_profile() {
  Profile profile = long_jobs_profile();
  profile.name = "general";
  profile.successor_window = kNanosPerHour;
  profile.no_limit_delay = profile.max_delay;
  return profile;
}

}  // namespace tessera::config
