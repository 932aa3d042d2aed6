// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/host_watch.h"

#include <algorithm>

#include "config/duration.h"
#include "server/objects/gang_update.h"

namespace tessera::server {
namespace {

using core::BrokenHost;
using Cause = BrokenHost::Cause;

std::int64_t deadline_of(const BrokenHost& host) {
  return host.seconds ? host.since + *host.seconds * config::kNanosPerSecond : INT64_MAX;
}

/// What is known of the gang's pods on a host.
struct PodsThere {
  bool run = false;
  bool ended = false;  // one was seen to end while the host was broken
};

bool is_lost(const BrokenHost& host, PodsThere pods, std::int64_t now) {
  if (host.cause == Cause::kGone || now >= deadline_of(host)) return true;
  if (pods.run) return false;
  if (host.cause == Cause::kNotReady || host.cause == Cause::kTaint) return true;
  return pods.ended;
}

bool has_timed(const std::vector<topology::Toleration>& tolerations) {
  return std::any_of(tolerations.begin(), tolerations.end(),
                     [](const auto& each) { return each.seconds.has_value(); });
}

}  // namespace

void HostWatch::mark(live::ObjectStore& objects, const live::ClusterChanges& changes,
                     std::int64_t now, bool all) {
  live::WorkloadStore& gangs = objects.gangs();
  std::unordered_set<topology::Symbol> hosts = changes.changed_hosts;
  std::set<std::string> keys;
  if (all && !gangs.all().empty()) {
    for (const auto& [name, node] : objects.cluster().nodes()) {
      if (!node->usable() || !node->taints.empty()) hosts.insert(node->hostname());
    }
    for (const auto& [key, gang] : gangs.all()) {
      if (!gang->broken.empty()) keys.insert(key);
    }
  }
  if (!hosts.empty()) keys.merge(gangs.on_hosts(hosts));
  for (; next_deadline() <= now; due_.erase(due_.begin())) keys.insert(due_.begin()->second);
  for (const auto& [key, node] : gangs.ended_pods()) {
    if (const live::GangPtr gang = gangs.find(key); gang && !gang->broken.empty()) keys.insert(key);
  }
  for (const auto& [key, before] : gangs.touched()) {
    if (const live::GangPtr gang = gangs.find(key); gang && gang->admission) keys.insert(key);
  }
  for (const std::string& key : keys) mark(key, objects, changes, now);
}

void HostWatch::mark(const std::string& key, live::ObjectStore& objects,
                     const live::ClusterChanges& changes, std::int64_t now) {
  const live::GangPtr gang = objects.gangs().find(key);
  if (!gang || !gang->admission || gang->evicting) return;
  const live::ClusterObjects& cluster = objects.cluster();
  const auto node_of = [&](topology::Symbol host) { return cluster.node_of(host); };
  std::vector<BrokenHost> found = core::broken_hosts(*gang->workload, *gang->admission,
                                                     cluster.definitions()->flavors, node_of);
  if (found.empty() && gang->broken.empty()) return;
  const std::unordered_set<std::string_view> in_use = objects.gangs().nodes_in_use(key);
  std::vector<BrokenHost> marks;
  for (BrokenHost& host : found) {
    const auto old = std::find_if(gang->broken.begin(), gang->broken.end(),
                                  [&](const BrokenHost& each) { return each.host == host.host; });
    const bool known = old != gang->broken.end();
    // A fact may come before its nodes, and another scheduler's admission is taken as it is.
    if (!known && ((host.cause == Cause::kGone && !changes.lost_hosts.contains(host.host)) ||
                   (gang->theirs && !changes.changed_hosts.contains(host.host))))
      continue;
    if (host.seconds) host.since = known && old->seconds ? old->since : now;
    const topology::NodeRecord* node = node_of(host.host);
    const std::string name = node == nullptr ? "" : node->name.str();
    const bool ended = objects.gangs().ended_pods().contains({key, name}) ||
                       (known && old->lost && old->cause == host.cause);
    host.lost = is_lost(host, {in_use.contains(name), ended}, now);
    if (!host.lost && host.seconds && deadline_of(host) > now) due_.emplace(deadline_of(host), key);
    marks.push_back(host);
  }
  const bool lacks =
      std::any_of(marks.begin(), marks.end(), [](const BrokenHost& each) { return each.lost; });
  if (lacks != (gang->lost_since != INT64_MIN))
    objects.gangs().edit(key).lost_since = lacks ? now : INT64_MIN;
  if (marks == gang->broken) return;
  core::WorkloadState& changed = objects.gangs().edit(key);
  changed.broken = std::move(marks);
  if (changed.reason != core::Reason::kNodeHealth || !live::lost_hosts(changed).empty()) return;
  changed.reason = core::Reason::kNone;
  changed.message.clear();
}

void HostWatch::note_admissions(live::ObjectStore& objects, std::int64_t now) {
  const auto& flavors = objects.cluster().definitions()->flavors;
  const bool of_flavor = std::any_of(flavors.begin(), flavors.end(),
                                     [](const auto& each) { return has_timed(each.tolerations); });
  for (const auto& [key, before] : objects.gangs().touched()) {
    const live::GangPtr gang = objects.gangs().find(key);
    if (!gang || !gang->admission || (before && before->admission == gang->admission)) continue;
    const std::vector<solver::PodSet>& pod_sets = gang->workload->gang.pod_sets;
    if (!of_flavor && std::none_of(pod_sets.begin(), pod_sets.end(), [](const auto& each) {
          return has_timed(each.filter.tolerations);
        }))
      continue;
    const live::ClusterObjects& cluster = objects.cluster();
    const auto node_of = [&](topology::Symbol host) { return cluster.node_of(host); };
    if (!core::broken_hosts(*gang->workload, *gang->admission, flavors, node_of).empty())
      due_.emplace(now + config::kNanosPerSecond, key);
  }
}

}  // namespace tessera::server
