// SPDX-License-Identifier: Apache-2.0
// RequestWriter: creates and deletes the ProvisioningRequests and PodTemplates of one Gang. Each
// write waits until the Lease is confirmed. The gang's Provisioner owns it.
#pragma once

#include <set>

#include "server/kubernetes/acting/record_writer.h"
#include "server/kubernetes/provisioning/requests.h"

namespace tessera::kubernetes {

class RequestWriter {
 public:
  /// `created` is called when a request has been created.
  RequestWriter(const Mirror& mirror, Calls& calls, Confirmation& confirmation,
                const RecordWriter& record, std::function<void()> created)
      : mirror_(mirror),
        calls_(calls),
        confirmation_(confirmation),
        record_(record),
        created_(std::move(created)) {}

  /// Takes the next step: first the templates, and then the request. The Gang must exist.
  void create(const ProvisioningAttempt& attempt, const std::vector<RequestedPods>& pods,
              const RequestOptions& options);
  /// Returns true once the request of the attempt and its templates are gone, even if the watch has
  /// never shown them. A denied deletion counts too, so that the gang does not keep its quota.
  bool remove(const ProvisioningAttempt& attempt);
  /// Deletes the Gang's requests other than `kept`. Returns true once each deletion has
  /// succeeded or is denied.
  bool remove_others(const std::string& kept);
  bool has_others(const std::string& kept) const;

  /// Returns the API server's message if it keeps denying a create, or else an empty text.
  std::string denial() const { return denials_ >= kMostDenials ? denial_ : ""; }
  /// Repeats the denied create as a dry run.
  void test_denial();

 private:
  static constexpr int kMostDenials = 3;

  bool may_send(const std::string& purpose);
  void send_create(const std::string& name, Request request, const Resource* resource);
  void note_create(const Answer& answer);
  bool remove(const Resource& resource, const std::string& name, const std::string& uid);

  const Mirror& mirror_;
  Calls& calls_;
  Confirmation& confirmation_;
  const RecordWriter& record_;
  const std::function<void()> created_;
  std::set<std::string> templates_;  // These exist for a request that is about to be created.
  std::set<std::string> removed_;    // Each entry has a name, and the uid of its request if known.
  std::string denial_;
  Request denied_;
  int denials_ = 0;
};

}  // namespace tessera::kubernetes
