// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/record_writer.h"

#include <algorithm>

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

bool RecordWriter::lacks_owner(const core::WorkloadState& gang) const {
  const Job* job = mirror_.job(*gang.workload);
  return owners(*gang.workload).empty() || (job == nullptr ? !gang.of_pods : job->terminating);
}

bool RecordWriter::write(const core::WorkloadState& gang, const GangStatus& status, Lane lane) {
  if (calls_.is_under_way(kRecordPurpose) && lane != Lane::kUrgent) return false;
  follow_later_attempt();
  const std::string rest =
      status_text(gang, status, term_, mirror_.profile().protected_gpus, provisioning_);
  const GangRecord* old = current();
  if (old != nullptr && !calls_.is_under_way(kRecordPurpose)) {
    const auto wanted = std::tie(old->version, status.admission, rest);
    if (matched_ != wanted && old->status == with_admission(status, rest)) matched_ = wanted;
    if (matched_ == wanted) return true;
  }
  if (old == nullptr && lacks_owner(gang)) return false;
  if (lane == Lane::kUrgent) calls_.drop_background(kRecordPurpose);
  if (!may_write()) return false;
  const std::string text = with_admission(status, rest);
  Request request =
      write_record(*gang.workload, owners(*gang.workload), old, is_active(*gang.workload), text);
  request.lane = lane;
  has_written_ = true;
  const bool holds_room = status.admission || gang.promise;
  const auto answered = [this, text, holds_room](const Answer& answer) {
    if (holds_room && (answer.rejected() || answer.code == 403)) {
      refusal_ = "its Gang cannot be written: " + answer.message;
      ++refusals_;
    }
    if (!answer.ok()) return;
    if (holds_room) forget_refusal();
    // A webhook that changes the status must not cause a busy loop.
    if (current() != nullptr && current()->status == text) {
      rewrites_ = {};
    } else {
      next_write_ = calls_.now() + rewrites_.next(calls_.runtime());
    }
  };
  calls_.send(kRecordPurpose, {std::move(request), &gang_resource(), name_, false, answered});
  return false;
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
