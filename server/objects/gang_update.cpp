// SPDX-License-Identifier: Apache-2.0
#include "server/objects/gang_update.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "actors/capacity/state_hash.h"
#include "ingest/kinds/registry.h"
#include "ingest/objects/job_parts.h"
#include "ingest/workloads/workload_admission.h"
#include "ingest/workloads/workload_status.h"
#include "model/codec/record_text.h"
#include "model/grown.h"
#include "model/resize.h"
#include "model/slots.h"
#include "server/objects/gang_life.h"
#include "server/objects/members.h"
#include "server/objects/resizing.h"
#include "server/objects/workload_store.h"

namespace tessera::live {
namespace {

void apply_edits(const core::GangEdits& edits, core::Workload& workload) {
  workload.active = edits.active;
  workload.priority = edits.priority.value_or(workload.priority);
  const bool finished = workload.status.finished, failed = workload.status.failed;
  workload.status = edits.status;
  workload.status.finished = workload.status.finished || finished;
  workload.status.failed = workload.status.failed || failed;
  if (workload.elastic) workload.status.reclaimable.clear();  // as in a Workload that is read
  for (core::ReclaimablePods& pods : workload.status.reclaimable) {
    for (solver::PodSet& pod_set : workload.gang.pod_sets) {
      if (pod_set.name != pods.pod_set) continue;
      pods.asked = pod_set.count;
      pods.asked_min = pod_set.min_count;
      pod_set.count = std::max<std::int64_t>(0, pod_set.count - pods.count);
      if (pod_set.min_count) pod_set.min_count = std::min(*pod_set.min_count, pod_set.count);
    }
  }
}

/// Levels above the host do not count, since a Workload's text leaves them out.
bool same_places(const core::Admission& a, const core::Admission& b) {
  return holdings_text(a) == holdings_text(b);
}

/// A job that runs, and that a fact shows suspended, is held back until a fact shows it resumed.
/// True if that has changed.
bool follow_suspension(core::WorkloadState& gang, const ingest::JobMarks& marks, Cause cause) {
  if (std::exchange(gang.suspended, marks.suspended) == marks.suspended) return false;
  if (cause.fact && !cause.has_connector && !gang.stored && !gang.evicting && !gang.theirs)
    set_active(gang, !(marks.suspended && (gang.deactivated || cause.has_pods || gang.started)));
  return true;
}

/// True if the admission of the fact is another than last time.
bool take_given(core::WorkloadState& gang, const core::WorkloadStatus& status, Cause cause,
                std::int64_t now) {
  const std::uint64_t given =
      status.admission ? core::text_hash(core::text_of_value(*status.admission)) : 0;
  if (std::exchange(gang.given, given) == given || (given == 0 && !gang.theirs)) return false;
  // The copy of a Workload can show its first admission together with the size of its next slice.
  const bool has_new_size = cause.has_connector && cause.resizes;
  if (given != 0 && gang.admission && !gang.evicting && !has_new_size &&
      same_places(*gang.admission, *status.admission)) {
    gang.theirs = true;  // the fact confirms what the gang holds
    return false;
  }
  accept(gang, status, now);
  return true;
}

bool names_workload_class(const core::Workload& workload) {
  return !workload.priority_class.empty() && !workload.pod_priority_class;
}

/// An admitted gang keeps its request, and its priority unless its own object names another.
core::Workload as_admitted(const core::WorkloadState& gang, const core::Workload& read,
                           const ingest::JobMarks& marks, Cause cause) {
  core::Workload kept = *gang.workload;
  kept.active = read.active;
  kept.status = read.status;
  kept.limit = read.limit;
  kept.checkpoint_interval = read.checkpoint_interval;
  kept.max_patience = read.max_patience;
  kept.is_service = read.is_service;
  kept.run = read.run;
  if (read.invalid.empty()) kept.sibling_rules = read.sibling_rules;
  // The labels of a gang that is made of pods would change whenever its first pod does.
  if (kept.labels.empty() || !kept.is_made_of_pods()) kept.labels = read.labels;
  if (cause.changed && read.queue == kept.queue) kept.preemptible = read.preemptible;
  const bool named = read.priority_class != kept.priority_class || gang.stored ||
                     (gang.edits && gang.edits->priority);
  const bool is_unknown = marks.managed && marks.lacks_priority_class;
  // Otherwise each new job with the default class could preempt the jobs that started before it.
  const bool gets_default_class = read.priority_class == ingest::kDefaultName &&
                                  !read.pod_priority_class && !names_workload_class(kept);
  if ((cause.changed && named && !is_unknown) || gets_default_class) {
    kept.priority = read.priority;
    kept.priority_class = read.priority_class;
    kept.pod_priority_class = read.pod_priority_class;
  }
  return kept;
}

/// The gang gives back its surplus at once. What it lacks it gets by growth.
void follow_size(core::WorkloadState& gang, core::Workload& kept, const Linked::Gang& read,
                 Cause cause) {
  const core::Workload& asked = read.workload;
  const bool joins = kept.is_made_of_pods();
  const bool may_resize = joins ? asked.is_made_of_pods() : cause.resizes;
  if (!may_resize || gang.evicting || gang.theirs || !asked.invalid.empty()) return;
  const auto& held = gang.admission->pod_sets;
  const auto is_known = [&](const auto& each) { return ingest::find_pod_set(kept, each.name); };
  if (!std::all_of(held.begin(), held.end(), is_known)) return;
  if (joins && cause.resizes) follow_groups(kept, asked);
  const bool is_resized =
      joins ? add_new_members(kept, asked) || cause.resizes : resize(kept, asked);
  core::Admission rest =
      core::cut_to(kept, core::with_new_names(*gang.workload, kept, *gang.admission));
  if (joins && read.bound_pods && !gang.shed) remove_members(kept, rest, asked, *read.bound_pods);
  if (!is_resized && kept.total_pods() == gang.workload->total_pods()) return;
  shrink(gang, kept, rest);
}

/// In a cluster, a gang keeps its slots whatever its objects say. The connector revises them.
void follow_objects(const core::WorkloadState& gang, core::Workload& kept,
                    const core::Workload& read) {
  const auto is_malformed = [](const Error& each) { return each.code != ErrorCode::kConflict; };
  const auto runs = [](const solver::GangGroup& each) { return !each.running.empty(); };
  if (std::any_of(read.invalid.begin(), read.invalid.end(), is_malformed)) return;
  kept.invalid.clear();
  kept.held_by = read.held_by;
  if (kept.is_made_of_pods()) {
    if (read.is_made_of_pods()) follow_members(kept, read, *gang.admission, gang.facts);
  } else if (std::any_of(read.gang.groups.begin(), read.gang.groups.end(), runs)) {
    // A pod that has ended is missing from such a reading, but its successor is expected.
    add_new_members(kept, read);
  } else if (!gang.of_pods || read.total_pods() > kept.total_pods()) {
    follow_template(kept, read);
  }
}

void ask_for_missing_slots(const core::GangFacts& facts, core::Workload& workload) {
  const core::Admission& held = *workload.status.admission;
  core::leave_out_finished(facts, &held, workload.gang);
  for (std::size_t p = 0; !workload.gang.is_tree() &&
                          p < std::min(held.pod_sets.size(), workload.gang.pod_sets.size());
       ++p) {
    const solver::PodSet& pods = workload.gang.pod_sets[p];
    workload.elastic =
        workload.elastic || held.pod_sets[p].count < pods.min_count.value_or(pods.count);
  }
}

/// A flat gang grows by all that it asks for at once, so it asks for one slice at a time.
void ask_for_lost_slots(core::Workload& workload) {
  const core::Admission& held = *workload.status.admission;
  bool has_asked = false;
  for (std::size_t p = 0; p < std::min(held.pod_sets.size(), workload.gang.pod_sets.size()); ++p) {
    solver::PodSet& pods = workload.gang.pod_sets[p];
    const std::int64_t has = held.pod_sets[p].count;
    if (has >= pods.count || has < pods.min_count.value_or(pods.count)) continue;
    pods.count = has_asked ? has : std::min(pods.count, has + core::slice_size(pods));
    pods.pods.clear();
    workload.elastic = has_asked = true;
  }
}

bool has_same_pod_sets(const core::Workload& a, const core::Workload& b) {
  return std::equal(a.gang.pod_sets.begin(), a.gang.pod_sets.end(), b.gang.pod_sets.begin(),
                    b.gang.pod_sets.end(),
                    [](const auto& x, const auto& y) { return x.name == y.name; });
}

/// Versions up to 0.9 stored no labels. Their absence alone must not change a stored gang.
bool is_unchanged(const core::Workload& old, const core::Workload& read, Cause cause) {
  const bool ignores_labels =
      old.labels.empty() && !read.labels.empty() && !cause.changed && !cause.has_connector;
  if (!ignores_labels) return core::text_of_value(old) == core::text_of_value(read);
  core::Workload unlabeled = read;
  unlabeled.labels = {};
  return core::text_of_value(old) == core::text_of_value(unlabeled);
}

/// A gang that asks for something else forgets what its old request has caused.
void start_afresh(core::WorkloadState& gang, const core::Workload& asked, Cause cause) {
  set_promise(gang, nullptr);
  // In a cluster, spec.active holds a gang, and its request also changes when its pods come and go.
  if (cause.has_connector && gang.workload->queue == asked.queue) return;
  if (!cause.has_connector) set_active(gang, true);
  forget_backoff(gang);
}

/// The pods of a PodGroup come and go, so only its minimum shows how large its user wants it.
bool is_enlarged(const core::Workload& old, const core::Workload& asked) {
  if (!asked.is_made_of_pods()) return asked.total_gpus() > old.total_gpus();
  const auto minimum = [](const core::Workload& each) {
    std::int64_t pods = 0;
    for (const solver::GangGroup& group : each.gang.groups)
      pods = topology::saturating_add(pods, group.min_pods);
    return pods;
  };
  return minimum(asked) > minimum(old);
}

/// Tessera suspends a job only while it evicts the gang, so any other suspension is a user's.
void end_repair_of_changed_job(core::WorkloadState& gang, const core::Workload* old, bool toggled) {
  if (!gang.in_repair || old == nullptr) return;
  const bool was_suspended = toggled && gang.suspended && !gang.evicting;
  if (was_suspended || !gang.workload->active || gang.finished() ||
      is_enlarged(*old, *gang.workload))
    end_repair(gang);
}

/// The connector has counted the pods for the old size, so the gang might preempt for pods that
/// have finished, or for those of a returning subgroup that still run. The connector's next report
/// ends the hold.
void hold_until_recounted(core::WorkloadState& gang, const core::Workload& old) {
  const bool has_new_subgroup =
      gang.admission && gang.workload->is_made_of_pods() && !has_same_pod_sets(old, *gang.workload);
  const bool has_completions = ingest::control_of(*gang.workload).completions != nullptr;
  if (!gang.managed || !(has_completions || has_new_subgroup)) return;
  if (gang.facts.held_by.empty())
    gang.facts.held_by =
        has_completions ? "its finished pods are being counted" : "its pods are being counted";
  outdate_orders(gang);  // A report for the old size no longer applies.
}

}  // namespace

std::string holdings_text(const core::Admission& admission) {
  std::string text = admission.cluster_queue;
  for (const core::PodSetAssignment& each : admission.pod_sets) {
    text += " " + each.name + " " + std::to_string(each.count) + " " +
            std::to_string(core::amounts_hash(each.usage));
    for (const auto& [resource, flavor] : each.flavors) text.append(" ").append(flavor.view());
    const bool hosts = !each.levels.empty() && each.levels.back() == topology::hostname_label();
    for (const auto domain : each.domains) {
      for (const topology::Symbol value : hosts ? domain.values.last(1) : domain.values)
        text.append(" ").append(value.view());
      text.append(" ").append(std::to_string(domain.pods));
    }
  }
  return text;
}

bool update_gang(core::WorkloadState& gang, Linked::Gang read, Cause cause, std::int64_t now) {
  core::Workload& workload = read.workload;
  if (gang.edits) apply_edits(*gang.edits, workload);
  core::WorkloadStatus& status = workload.status;
  // An admission that a Workload in a cluster does not show was decided for an earlier version.
  const bool is_record = cause.has_connector && gang.stored;
  const bool outdated = is_record && cause.changed && gang.admission && !status.admission;
  if (outdated) release(gang, now);
  const bool given = (cause.fact && take_given(gang, status, cause, now)) || outdated;
  if (is_record && gang.admission) take_unhealthy_nodes(gang, workload, now);
  status.admission.reset();
  status.quota_reserved = false;
  status.evicted = status.evicted && gang.theirs;  // who gave the admission also ends it
  status.finished = status.finished || gang.replaced;
  const bool has_slots = cause.has_connector && !gang.stored;
  if (gang.admission && !given) {
    core::Workload kept = as_admitted(gang, workload, read.marks, cause);
    has_slots ? follow_objects(gang, kept, workload) : follow_size(gang, kept, read, cause);
    gang.ready_withdrawn =
        !status.pods_ready && (gang.ready_withdrawn || gang.workload->status.pods_ready);
    workload = std::move(kept);
  }
  const std::shared_ptr<const core::Workload> old = gang.workload;
  if (status.finished && (gang.admission || !old || !old->status.finished)) release(gang, now);
  gang.expired = gang.expired && status.finished;

  const bool runs = read.runs && !gang.admission && !status.finished;
  const bool moved = given || runs != gang.runs || read.source != gang.source ||
                     read.marks.managed != gang.managed;
  gang.managed = read.marks.managed;
  const bool toggled = follow_suspension(gang, read.marks, cause);
  // The connector reports when the pods of a job that is not suspended exist.
  const bool expects_pods = has_slots && gang.managed && !gang.of_pods && !gang.suspended;
  if (expects_pods && !gang.admission && (!old || toggled)) gang.facts.never_preempts = true;
  set_unqueued(gang, runs);
  gang.source = std::move(read.source);
  if (old && !toggled && is_unchanged(*old, workload, cause))
    return moved || (gang.stored && cause.changed);
  const bool asks_anew =
      old && (old->active != workload.active || !fixed_field_that_differs(*old, workload).empty());
  if (asks_anew) start_afresh(gang, workload, cause);
  if (asks_anew || (old && old->priority != workload.priority)) ++gang.generation;
  gang.workload = std::make_shared<core::Workload>(std::move(workload));
  end_repair_of_changed_job(gang, old.get(), toggled);
  if (gang.promise && gang.promise->grows && old->total_pods() != gang.workload->total_pods())
    set_promise(gang, nullptr);
  if (has_slots && old && old->total_pods() < gang.workload->total_pods())
    hold_until_recounted(gang, *old);
  if (!has_slots || !gang.admission) return true;
  if (!has_same_pod_sets(*old, *gang.workload)) rename_pod_sets(gang, *old);
  settle_slots(gang);
  return true;
}

std::shared_ptr<const core::GangEdits> edits_of(const Object& object, const core::Workload& of) {
  auto edits = std::make_shared<core::GangEdits>();
  edits->text = object.text();
  (void)for_each_value(edits->text, [&](const reader::Object& each) {
    edits->active = each.root["spec"]["active"].text() != "false";
    edits->priority = each.root["spec"]["priority"].integer();
    ingest::ReadContext unused;
    core::Workload read;
    read.gang = of.gang;
    ingest::read_workload_status(unused, {}, each.root["status"], read);
    edits->status = std::move(read.status);
  });
  return edits;
}

std::vector<std::string> lost_hosts(const core::WorkloadState& gang) {
  std::vector<std::string> hosts;
  for (const core::BrokenHost& each : gang.broken) {
    if (each.lost) hosts.push_back(each.host.str());
  }
  return hosts;
}

core::Workload engine_workload(const core::WorkloadState& gang) {
  core::Workload out = *gang.workload;
  core::WorkloadStatus& status = out.status;
  out.active = out.active && !gang.deactivated;
  out.created = std::max(out.created, gang.queued_at);
  status.requeues = std::max(status.requeues, gang.requeues);
  status.requeue_at = std::max(status.requeue_at, gang.requeue_at);
  status.promise = gang.promise;
  status.in_repair = gang.in_repair;
  if (gang.admissions > 0 && !gang.admission) out.locality_wait = 0;  // A restart never waits.
  status.predecessor = gang.predecessor;
  if (gang.admissions > 0 || gang.managed) status.queued_since = gang.queued_since();
  status.protection = std::max(status.protection, gang.facts.protection);
  status.suspect_nodes = gang.facts.suspect_nodes;
  status.budgets = gang.facts.budgets;
  if (gang.passed_check) status.checks.push_back(*gang.passed_check);
  status.spares_others = gang.facts.never_preempts;
  status.is_empty = gang.facts.is_empty;
  if (out.held_by.empty())
    out.held_by = gang.facts.awaits_pods ? core::kMissingPods : gang.facts.held_by;
  if (!gang.admission) {
    status.holds_reservation = gang.starts_at != INT64_MIN;
    if (gang.managed) core::leave_out_finished(gang.facts, nullptr, out.gang);
    for (solver::PodSet& pods : out.gang.pod_sets) core::avoid_nodes(gang.avoid, pods.filter);
    return out;
  }
  status.admission = gang.shed ? core::merged(*gang.admission, *gang.shed) : *gang.admission;
  if (gang.managed) ask_for_missing_slots(gang.facts, out);
  if (gang.facts.lost_slots > 0) ask_for_lost_slots(out);
  const std::int64_t enforced = gang.facts.enforced_limit(out.limit);
  out.limit = core::smaller_limit(out.limit, enforced);
  status.limit_is_enforced = enforced > 0 && enforced == out.limit && gang.facts.can_stop();
  status.repair = gang.facts.repair;
  status.lost_since = gang.lost_since;
  status.shed = gang.shed;
  status.quota_reserved = true;
  status.admitted_at = gang.since;
  status.pods_ready = gang.started;
  status.unready_since = gang.unready_since;
  status.unhealthy_nodes = lost_hosts(gang);
  status.evicted = status.evicted || gang.evicting;
  // Reclaimable pods use no quota.
  for (const core::ReclaimablePods& pods : status.reclaimable) {
    const std::int64_t left = std::max<std::int64_t>(0, pods.asked - pods.count);
    for (std::size_t i = 0; i < out.quota_requests.size(); ++i) {
      if (out.gang.pod_sets[i].name != pods.pod_set) continue;
      for (core::PodSetAssignment& held : status.admission->pod_sets) {
        if (held.name == pods.pod_set && left < held.count)
          held.usage = out.quota_requests[i].times(left);
      }
    }
  }
  return out;
}

std::shared_ptr<const core::Workload> engine_form(const core::WorkloadState& gang) {
  if (!gang.admission && gang.admissions == 0 && !gang.managed && !gang.deactivated &&
      !gang.promise && !gang.predecessor && gang.starts_at == INT64_MIN)
    return gang.workload;
  return std::make_shared<core::Workload>(engine_workload(gang));
}

}  // namespace tessera::live
