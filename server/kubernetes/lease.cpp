// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/lease.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "server/api/api_json.h"
#include "server/http/clocks.h"
#include "server/kubernetes/resource.h"

namespace tessera::kubernetes {

Lease::Lease(const config::ServerSettings& settings, std::string identity, Ports ports)
    : settings_(settings), identity_(std::move(identity)), ports_(std::move(ports)) {}

Lease::Seen Lease::seen_in(const Answer& answer) {
  if (!answer.ok()) return {};
  const api::Json lease = api::json_of(answer.body);
  const api::Json& term = api::at(lease, "spec.leaseTransitions");
  return {answer.body, api::text_at(lease, "metadata.resourceVersion"),
          api::text_at(lease, "spec.holderIdentity"),
          term.is_number_integer() ? term.get<std::int64_t>() : 0};
}

Request Lease::request(const char* verb, std::string body) const {
  const Resource leases{"coordination.k8s.io", "v1", "Lease", "leases"};
  Request out{verb, leases.name(),
              leases.path(settings_.lease_namespace,
                          std::string_view(verb) == "create" ? "" : settings_.lease_name),
              std::move(body)};
  out.lane = Lane::kUnlimited;
  out.timeout = std::max(settings_.lease_duration / 3, 2 * kSecond);
  return out;
}

Request Lease::write_request(const Seen& old, const std::string& holder) const {
  api::Json lease = old.version.empty() ? api::Json{{"metadata", {{"name", settings_.lease_name}}}}
                                        : api::json_of(old.text);
  api::Json& spec = lease["spec"];
  spec["holderIdentity"] = holder;
  spec["leaseDurationSeconds"] =
      std::min<std::int64_t>((settings_.lease_duration - 1) / kSecond + 1, INT32_MAX);
  spec["renewTime"] = micro_time();
  if (old.holder != identity_) {
    spec["acquireTime"] = spec["renewTime"];
    spec["leaseTransitions"] = old.term + 1;
  }
  return request(old.version.empty() ? "create" : "update", api::text_of(lease));
}

void Lease::start() {
  ports_.actor->post([this] { read(); });
}

void Lease::read() {
  ports_.api.send(request("get"), ports_.actor, [this](Answer& answer) { hear(answer, false); });
}

void Lease::write() {
  ports_.api.send(write_request(seen_, identity_), ports_.actor,
                  [this](Answer& answer) { hear(answer, true); });
}

/// Of the answer to a GET or a successful write, while this process has led so far.
bool Lease::still_leads(const Answer& answer) {
  const std::string holder = seen_in(answer).holder;
  if (holder != identity_ && !std::exchange(lost_, true)) ports_.lost(holder);
  return !lost_;
}

void Lease::hear(const Answer& answer, bool of_write) {
  Seen now = seen_in(answer);
  const std::int64_t pause = std::max(settings_.retry_period, answer.retry_after);
  if (now.version.empty() && (of_write || answer.code != 404))
    return ports_.actor->post_after(answer.code == 409 ? 0 : pause, [this] { read(); });
  if (leads_ && !still_leads(answer)) return;
  if (now.version != seen_.version) changed_ = steady_nanoseconds();
  seen_ = std::move(now);
  if (seen_.holder == identity_) {
    if (!std::exchange(leads_, true)) ports_.won(seen_.term);
    return ports_.actor->post_after(of_write ? pause : 0, [this] { write(); });
  }
  const std::int64_t left = changed_ + settings_.lease_duration - steady_nanoseconds();
  if (seen_.holder.empty() || left <= 0) return write();
  ports_.actor->post_after(std::min(pause, left), [this] { read(); });
}

void Lease::confirm(std::function<void()> confirmed) {
  ports_.actor->post([this, confirmed = std::move(confirmed)] {
    waiting_.push_back(confirmed);
    if (!confirming_) send_confirmation();
  });
}

void Lease::send_confirmation() {
  confirming_ = !waiting_.empty();
  if (!confirming_ || lost_) return;
  ports_.api.send(request("get"), ports_.actor, [this, served = waiting_.size()](Answer& answer) {
    if (!answer.ok() && answer.code != 404)
      return ports_.actor->post_after(backoff_.next(answer), [this] { send_confirmation(); });
    backoff_ = {};
    if (!still_leads(answer)) return;
    for (std::size_t i = 0; i < served; ++i) waiting_[i]();
    waiting_.erase(waiting_.begin(), waiting_.begin() + static_cast<std::ptrdiff_t>(served));
    send_confirmation();
  });
}

void Lease::give_back() {
  // A renewal may still be on its way, and make the first try conflict.
  for (int tries = 0; tries < 2 && !lost_; ++tries) {
    Request get = request("get");
    get.timeout = 2 * kSecond;
    const Seen now = seen_in(ports_.api.call(get));
    if (now.holder != identity_) return;
    Request clear = write_request(now, "");
    clear.timeout = get.timeout;
    if (ports_.api.call(std::move(clear)).code != 409) return;
  }
}

}  // namespace tessera::kubernetes
