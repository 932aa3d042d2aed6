// SPDX-License-Identifier: Apache-2.0
// NodeOrders: what a gang's actor asks of the code that orders its nodes. The folder
// server/kubernetes/provisioning implements it.
#pragma once

#include "server/kubernetes/acting/supervisor.h"

namespace tessera::kubernetes {

class NodeOrders {
 public:
  /// These belong to the gang's actor.
  struct Ports {
    Leadership& shared;
    Calls& calls;
    Confirmation& confirmation;
    RecordWriter& record;
    std::function<void(std::string reason, std::string note, bool is_warning)> announce;
  };
  /// What a gang waits for. The rest is carried out once its Gang shows that.
  struct Step {
    std::string message;
    Directive directive = {};
    bool creates_request = false;
  };

  virtual ~NodeOrders() = default;

  /// Takes an admitted gang. Returns nothing if it may start, or if its checks are not Tessera's.
  /// `began` is true once pods of this admission were released.
  virtual std::optional<Step> admitted(const core::WorkloadState& gang, bool began) = 0;
  virtual void create_request(const core::WorkloadState& gang) = 0;
  /// Takes a gang without an admission. Returns the order that passes its check in advance if it
  /// needs no managed resource, or that takes this back.
  virtual std::optional<core::GangOrder> waiting(const core::WorkloadState& gang) = 0;
  /// The admission ends. Returns true once its request is gone.
  virtual bool end_attempt() = 0;
  virtual void forget_failures() = 0;

  /// Says why the gang can make no request, or returns an empty text.
  virtual std::string denial() const = 0;
  /// Returns true if the gang's queue has a check that Tessera serves.
  virtual bool may_order_nodes(const core::WorkloadState& gang) const = 0;
  /// Adds the fault of a check or the last failure to the status of a gang without an admission.
  virtual void explain(const core::WorkloadState& gang, GangStatus& status) const = 0;
};

using NodeOrdersFactory = std::function<std::unique_ptr<NodeOrders>(const NodeOrders::Ports&)>;

}  // namespace tessera::kubernetes
