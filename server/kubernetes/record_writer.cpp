// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/record_writer.h"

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

bool RecordWriter::write(const core::WorkloadState& gang, const GangStatus& status, Lane lane) {
  const std::string text = status_text(gang, status, term_);
  const GangRecord* old = current();
  if (old != nullptr && old->status == text && !calls_.is_under_way(kRecordPurpose)) return true;
  const Job* job = mirror_.job(*gang.workload);
  const std::vector<core::Origin> all = owners(*gang.workload);
  // The garbage collector would delete it again at once.
  if (old == nullptr && (all.empty() || (job == nullptr ? !gang.of_pods : job->terminating)))
    return false;
  if (lane == Lane::kUrgent) calls_.drop_background(kRecordPurpose);
  if (!may_write()) return false;
  Request request = write_record(*gang.workload, all, old, old == nullptr || old->active, text);
  request.lane = lane;
  const auto answered = [this, text, admits = !status.admission.empty()](const Answer& answer) {
    if (admits && (answer.rejected() || answer.code == 403)) {
      refusal_ = "its Gang cannot be written: " + answer.message;
      ++refusals_;
    }
    if (!answer.ok()) return;
    if (admits) forget_refusal();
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
