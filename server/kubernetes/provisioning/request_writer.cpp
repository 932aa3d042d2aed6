// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/provisioning/request_writer.h"

#include <algorithm>

namespace tessera::kubernetes {
namespace {

bool is_denied(const Answer& answer) { return answer.rejected() || answer.code == 403; }

/// A create and a delete of one object share it, so the delete waits for the create's response.
std::string purpose_of(const std::string& name) { return "provisioning " + name; }

}  // namespace

bool RequestWriter::may_send(const std::string& purpose) {
  if (!calls_.may_send(purpose)) return false;
  std::uint64_t seen = record_.current() == nullptr ? 1 : record_.current()->seen;
  // A leader that was deposed must not delete what its successor has created.
  for (const auto& [name, request] : mirror_.provisioning()->requests_of(record_.name()))
    seen = std::max(seen, request.seen);
  return confirmation_.covers(seen);
}

void RequestWriter::create(const ProvisioningAttempt& attempt,
                           const std::vector<RequestedPods>& pods, const RequestOptions& options) {
  const RequestOwner owner{record_.name(), record_.current()->uid};
  removed_.clear();
  bool has_templates = true;
  for (std::size_t i = 0; i < pods.size(); ++i) {
    const std::string name = template_name(attempt.request, static_cast<std::int64_t>(i));
    if (templates_.contains(name)) continue;
    has_templates = false;
    if (may_send(purpose_of(name)))
      send_create(name, create_template(owner, name, pods[i], options.template_labels), nullptr);
  }
  if (has_templates && may_send(purpose_of(attempt.request))) {
    send_create(attempt.request,
                create_provisioning_request(owner, attempt, pods, options.parameters),
                &provisioning_request_resource());
  }
}

void RequestWriter::send_create(const std::string& name, Request request,
                                const Resource* resource) {
  const auto answered = [this, name, request,
                         is_template = resource == nullptr](const Answer& answer) {
    if (is_denied(answer)) denied_ = request;
    note_create(answer);
    if (!answer.ok() && answer.code != 409) return;
    if (is_template) return void(templates_.insert(name));
    templates_.clear();  // If the request vanishes, its templates may be gone too.
    if (answer.ok()) created_();
  };
  calls_.send(
      purpose_of(name),
      {std::move(request), resource, {record_.name().namespace_name, name}, false, answered});
}

void RequestWriter::note_create(const Answer& answer) {
  if (answer.ok() || answer.code == 409) denials_ = 0;
  if (!is_denied(answer) || denials_ == kMostDenials) return;
  ++denials_;
  denial_ = "its nodes cannot be requested: " + answer.message;
}

void RequestWriter::test_denial() {
  const std::string purpose = purpose_of("dry run");
  if (denial().empty() || !calls_.may_send(purpose)) return;
  Request request = denied_;
  request.path += "?dryRun=All";
  calls_.send(purpose, {.request = std::move(request),
                        .answered = [this](const Answer& answer) { note_create(answer); }});
}

bool RequestWriter::remove(const Resource& resource, const std::string& name,
                           const std::string& uid) {
  const std::string entry = name + " " + uid;
  if (removed_.contains(entry)) return true;
  if (!may_send(purpose_of(name))) return false;
  const std::string& namespace_name = record_.name().namespace_name;
  const bool is_watched = resource == provisioning_request_resource();
  calls_.send(purpose_of(name),
              {{"delete", resource.name(), resource.path(namespace_name, name), "{}"},
               is_watched ? &resource : nullptr,
               {namespace_name, name},
               true,
               [this, entry](const Answer& answer) {
                 if (answer.ok() || answer.code == 404 || is_denied(answer)) removed_.insert(entry);
               }});
  return false;
}

bool RequestWriter::remove(const ProvisioningAttempt& attempt) {
  templates_.clear();
  bool is_gone = remove(provisioning_request_resource(), attempt.request, "");
  if (!is_gone) return false;
  for (std::int64_t i = 0; i < attempt.templates; ++i)
    is_gone = remove(pod_template_resource(), template_name(attempt.request, i), "") && is_gone;
  return is_gone;
}

/// Only such a request names its templates, so they go first.
bool RequestWriter::remove_others(const std::string& kept) {
  bool are_gone = true;
  for (const auto& [name, request] : mirror_.provisioning()->requests_of(record_.name())) {
    if (name == kept || request.is_terminating) continue;
    bool lacks_templates = true;
    for (const std::string& each : request.templates)
      lacks_templates = remove(pod_template_resource(), each, request.uid) && lacks_templates;
    const bool is_gone =
        lacks_templates && remove(provisioning_request_resource(), name, request.uid);
    are_gone = are_gone && is_gone;
  }
  return are_gone;
}

bool RequestWriter::has_others(const std::string& kept) const {
  const SeenRequests& all = mirror_.provisioning()->requests_of(record_.name());
  return std::any_of(all.begin(), all.end(), [&](const auto& each) {
    return each.first != kept && !each.second.is_terminating;
  });
}

}  // namespace tessera::kubernetes
