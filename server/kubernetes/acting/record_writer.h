// SPDX-License-Identifier: Apache-2.0
// RecordWriter: the writes to one Gang object. One owner: the gang's actor.
#pragma once

#include <cstdint>
#include <vector>

#include "server/kubernetes/acting/confirmation.h"
#include "server/kubernetes/acting/leadership.h"

namespace tessera::kubernetes {

class RecordWriter {
 public:
  RecordWriter(Name name, Leadership& shared, Calls& calls, Confirmation& confirmation)
      : name_(std::move(name)),
        term_(shared.term),
        inactive_records_(shared.inactive_records),
        mirror_(shared.mirror),
        calls_(calls),
        confirmation_(confirmation) {
    if (current() != nullptr) provisioning_ = current()->provisioning;
  }

  const Name& name() const { return name_; }
  /// Null: the Gang does not exist.
  const GangRecord* current() const { return mirror_.record(name_); }
  /// Each status that is written has this value.
  ProvisioningAttempt& provisioning() { return provisioning_; }
  const ProvisioningAttempt& provisioning() const { return provisioning_; }
  /// Returns spec.active of the Gang, or the value that it will be created with.
  bool is_active(const core::Workload& workload) const;
  /// True if the Gang has that status, and no write of it is under way.
  bool write(const core::WorkloadState& gang, const GangStatus& status, Lane lane);
  /// Returns true if the Gang does not exist, and no delayed request can leave one behind.
  bool stays_absent(const core::WorkloadState& gang) const {
    return current() == nullptr && (!has_written_ || lacks_owner(gang));
  }
  /// Returns the API server's message if it keeps refusing an admission, or else an empty text.
  std::string refusal() const { return refusals_ >= kMostRefusals ? refusal_ : ""; }
  void forget_refusal() { refusals_ = 0; }
  /// The Gang exists. So below.
  void deactivate(const core::Workload& workload);
  void remove();
  /// The workload, or the first pods of a pod group.
  std::vector<core::Origin> owners(const core::Workload& workload) const;

 private:
  /// An API server that is starting may refuse a request that it accepts a moment later.
  static constexpr int kMostRefusals = 3;

  bool may_write();
  /// The garbage collector would delete the Gang at once.
  bool lacks_owner(const core::WorkloadState& gang) const;
  void follow_later_attempt();

  const Name name_;
  const std::int64_t term_;
  const std::vector<Name>& inactive_records_;
  const Mirror& mirror_;
  Calls& calls_;
  Confirmation& confirmation_;
  ProvisioningAttempt provisioning_;
  std::string refusal_;
  int refusals_ = 0;
  bool has_written_ = false;
  /// These are the version and the two parts of the status that last matched. They save comparing a
  /// large admission.
  std::tuple<std::string, std::shared_ptr<const std::string>, std::string> matched_;
  Backoff rewrites_;
  std::int64_t next_write_ = 0;  // a steady time
};

}  // namespace tessera::kubernetes
