// SPDX-License-Identifier: Apache-2.0
// Start here. Provisioner: orders the nodes of one gang whose queue has a provisioning check
// (docs/guide/autoscaling.md). The gang's actor owns it, if the feature is enabled.
//
// Each step follows from the Gang and from the requests that exist, so a new leader continues where
// the last one stopped. An attempt is written into the Gang before its request is created, and the
// request is deleted before the gang gives its quota back.
//
// The name of a request follows from the Gang's UID and the attempt, so a repeated create is
// harmless. A create can still arrive after the deletion. The leader therefore deletes each request
// that its Gang does not name, and creates none while it sees such a request. PodTemplates are not
// watched. One that arrives late stays until its Gang is deleted, and orders nothing.
#pragma once

#include "server/kubernetes/acting/node_orders.h"
#include "server/kubernetes/provisioning/request_writer.h"

namespace tessera::kubernetes {

class Provisioner : public NodeOrders {
 public:
  explicit Provisioner(const Ports& ports);

  std::optional<Step> admitted(const core::WorkloadState& gang, bool began) override;
  void create_request(const core::WorkloadState& gang) override;
  std::optional<core::GangOrder> waiting(const core::WorkloadState& gang) override;
  bool end_attempt() override;
  void forget_failures() override;
  std::string denial() const override { return refusal_.empty() ? writer_.denial() : refusal_; }
  bool may_order_nodes(const core::WorkloadState& gang) const override {
    return !served_checks(gang).empty();
  }
  void explain(const core::WorkloadState& gang, GangStatus& status) const override;

 private:
  const ProvisioningCatalog& catalog() const { return *shared_.mirror.provisioning(); }
  std::vector<std::string> served_checks(const core::WorkloadState& gang) const;
  std::optional<Step> with_nodes(const core::WorkloadState& gang, bool began);
  Step without_nodes(const core::WorkloadState& gang, const std::string& check);
  Step begin_attempt(const core::WorkloadState& gang, const std::string& check);
  Step follow_request(const core::WorkloadState& gang, const std::string& check,
                      const SeenRequest& request);
  RequestParameters parameters_of(const core::WorkloadState& gang,
                                  const ProvisioningConfig& config) const;
  bool is_outdated(const core::WorkloadState& gang, const SeenRequest& request) const;
  Step fail(const std::string& check, const std::string& why);
  Step after_failure(const std::string& check) const;
  Step give_back(const std::string& why) const;
  core::WorkloadCheck passed(const core::WorkloadState& gang, const std::string& check) const;
  /// If that wall time has not come yet, the actor wakes then.
  bool has_come(std::int64_t time) const;

  Leadership& shared_;
  Calls& calls_;
  RecordWriter& record_;
  ProvisioningAttempt& attempt_;
  const decltype(Ports::announce) announce_;
  RequestWriter writer_;
  bool is_ending_;  // The request of `attempt_` belongs to an admission that has ended.
  bool has_settled_ = false;
  std::optional<std::int64_t> size_;       // The gang had this many pods when its attempt began.
  std::string check_;                      // The request is for this check.
  std::set<std::string> lacking_details_;  // An Event has named these for the present request.
  std::string refusal_;
  std::uint64_t refused_gang_ = 0;  // `refusal_` holds while the gang has this hash.
};

inline std::unique_ptr<NodeOrders> make_provisioner(const NodeOrders::Ports& ports) {
  return std::make_unique<Provisioner>(ports);
}

}  // namespace tessera::kubernetes
