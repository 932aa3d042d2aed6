// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/record_writer.h"

#include "server/service/log.h"

namespace tessera::kubernetes {
namespace {

constexpr const char* kRecordPurpose = "record";

}  // namespace

/// A record of a later term may be that of a successor, unless the Lease says otherwise.
bool RecordWriter::may_write() {
  const GangRecord* old = current();
  return calls_.may_send(kRecordPurpose) && calls_.is_past(next_write_) &&
         (old == nullptr || old->term <= term_ || confirmation_.covers(old->seen));
}

/// An earlier version may have kept the Gang for the owner of this job, or for its child.
bool RecordWriter::is_active(const core::Workload& workload) const {
  if (current() != nullptr) return current()->active;
  return std::none_of(inactive_records_.begin(), inactive_records_.end(), [&](const Name& name) {
    const GangRecord* old = mirror_.record(name);
    if (old == nullptr || old->active) return false;
    const Job *own = mirror_.job(workload), *other = mirror_.job(name.namespace_name, old->owner);
    return own != nullptr && other != nullptr &&
           (own->owner_uid == other->uid || other->owner_uid == own->uid);
  });
}

/// A deposed leader's last attempt may have been recorded after the takeover. That leader has ended
/// the attempt before it, so a request that this one has inherited no longer exists.
void RecordWriter::follow_later_attempt() {
  if (current() == nullptr || current()->provisioning.number <= provisioning_.number) return;
  if (provisioning_.request.empty()) {
    provisioning_.number = current()->provisioning.number;
  } else {
    provisioning_ = current()->provisioning;
  }
}

bool RecordWriter::write(const core::WorkloadState& gang, const GangStatus& status, Lane lane) {
  if (calls_.is_under_way(kRecordPurpose) && lane != Lane::kUrgent) return false;
  follow_later_attempt();
  const std::string rest =
      status_text(gang, status, term_, schema_, mirror_.profile().protected_gpus, provisioning_);
  const GangRecord* old = current();
  if (old != nullptr && !calls_.is_under_way(kRecordPurpose)) {
    const auto wanted = std::tie(old->version, status.admission, rest);
    if (matched_ != wanted && old->status == with_admission(status, rest)) matched_ = wanted;
    if (matched_ == wanted) return true;
  }
  const Job* job = mirror_.job(*gang.workload);
  const std::vector<core::Origin> all = owners(*gang.workload);
  // The garbage collector would delete it again at once.
  if (old == nullptr && (all.empty() || (job == nullptr ? !gang.of_pods : job->terminating)))
    return false;
  if (lane == Lane::kUrgent) calls_.drop_background(kRecordPurpose);
  if (!may_write()) return false;
  const std::string text = with_admission(status, rest);
  Request request = write_record(*gang.workload, all, old, is_active(*gang.workload), text);
  request.lane = lane;
  const auto answered = [this, text, admits = status.admission != nullptr,
                         restarts = status.has_restarts(), lost_node = gang.lost_node,
                         attempt = provisioning_.number > 0](const Answer& answer) {
    if (admits && (answer.rejected() || answer.code == 403)) {
      refusal_ = "its Gang cannot be written: " + answer.message;
      ++refusals_;
    }
    if (!answer.ok()) return;
    if (admits) forget_refusal();
    note_schema(restarts, lost_node, attempt);
    // A schema that drops a field must not cause a busy loop.
    if (current() != nullptr && current()->status == text) {
      rewrites_ = {};
    } else {
      next_write_ = calls_.now() + rewrites_.next(calls_.runtime());
    }
  };
  calls_.send(kRecordPurpose, {std::move(request), &gang_resource(), name_, false, answered});
  return false;
}

void RecordWriter::note_schema(bool sent_restarts, bool sent_lost_node, bool sent_attempt) {
  const GangRecord* stored = current();
  if (stored == nullptr || stored->phase == RecordPhase::kFinished || stored->term != term_) return;
  const auto warn = [](const std::string& lack) {
    server::write_log(server::LogLevel::kWarning,
                      "the installed definition of Gang lacks " + lack +
                          ": run `tessera update-crd`, and restart Tessera");
  };
  if (stored->ready.empty() && std::exchange(schema_.has_ready, false))
    warn("status.ready, so the column READY is missing");
  if (sent_restarts && stored->has_admission && !stored->has_restarts &&
      std::exchange(schema_.has_restarts, false))
    warn("status.restarts, so a failover renews the time for restarts");
  if (sent_lost_node && !stored->lost_node && std::exchange(schema_.has_recovery, false))
    warn("status.lostNode and status.recovering, so a failover ends the recovery of a gang");
  if (sent_attempt && stored->provisioning.number == 0 &&
      std::exchange(schema_.has_provisioning, false))
    warn("status.provisioning, so no nodes are requested");
}

void RecordWriter::deactivate(const core::Workload& workload) {
  if (may_write())
    calls_.send(kRecordPurpose, {write_record(workload, {}, current(), false, current()->status),
                                 &gang_resource(), name_});
}

void RecordWriter::remove() {
  if (!may_write()) return;
  Request request = delete_record(name_, *current());
  request.lane = Lane::kBackground;
  calls_.send(kRecordPurpose, {std::move(request), &gang_resource(), name_, true});
}

std::vector<core::Origin> RecordWriter::owners(const core::Workload& workload) const {
  constexpr std::size_t kMost = 64;
  if (!workload.origin.uid.empty()) return {workload.origin};
  std::vector<core::Origin> pods;
  for (const auto& [name, pod] : mirror_.members(workload.uid)) {
    pods.push_back({"v1", "Pod", name, pod->uid});
    if (pods.size() == kMost) break;
  }
  return pods;
}

}  // namespace tessera::kubernetes
