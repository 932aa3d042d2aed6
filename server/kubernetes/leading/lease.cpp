// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/leading/lease.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "ingest/fields/timestamp.h"
#include "model/delegation.h"
#include "server/api/api_json.h"
#include "server/kubernetes/ports/resource.h"
#include "server/service/log.h"

namespace tessera::kubernetes {

constexpr const char* kUnsavedUseAnnotation = "tessera.dev/use-unsaved-since";

Lease::Lease(const config::ServerSettings& settings, Ports ports)
    : settings_(settings), identity_(ports.runtime.identity()), ports_(std::move(ports)) {}

Lease::Seen Lease::seen_in(const Answer& answer) {
  if (!answer.ok()) return {};
  const api::Json lease = api::json_of(answer.body);
  const auto number = [&](const char* path) -> std::int64_t {
    const api::Json& value = api::at(lease, path);
    return value.is_number_integer() ? value.get<std::int32_t>() : 0;
  };
  return {answer.body, api::text_at(lease, "metadata.resourceVersion"),
          api::text_at(lease, "spec.holderIdentity"), number("spec.leaseTransitions"),
          number("spec.leaseDurationSeconds") * kSecond};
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
  // `tessera delegate` learns from this whether a leader would decide for the queue.
  lease["metadata"]["annotations"][core::kDelegationMark] =
      settings_.suspended_jobs == config::SuspendedJobs::kManage ? "" : settings_.scheduler_name;
  lease["metadata"]["annotations"].erase(kUnsavedUseAnnotation);
  if (const std::int64_t since = unsaved_use_since_)
    lease["metadata"]["annotations"][kUnsavedUseAnnotation] = ingest::timestamp_text(since);
  handovers_.write(lease["metadata"]["annotations"], ports_.runtime.wall_time());
  api::Json& spec = lease["spec"];
  spec["holderIdentity"] = holder;
  spec["leaseDurationSeconds"] =
      std::min<std::int64_t>((settings_.lease_duration - 1) / kSecond + 1, INT32_MAX);
  spec["renewTime"] = micro_time(ports_.runtime.wall_time());
  if (old.holder != identity_) {
    spec["acquireTime"] = spec["renewTime"];
    spec["leaseTransitions"] = term_.value_or(old.term + 1);
  }
  return request(old.version.empty() ? "create" : "update", api::text_of(lease));
}

void Lease::start() {
  ports_.actor->post([this] { read(); });
}

std::string Lease::holder() const {
  const std::lock_guard lock(mutex_);
  return seen_.holder;
}

core::HandoverList Lease::earlier_handovers() const {
  const std::lock_guard lock(mutex_);
  return HandoverNote::read(api::at(api::json_of(seen_.text), "metadata.annotations"),
                            ports_.runtime.wall_time());
}

void Lease::read() {
  ports_.api.send(request("get"), ports_.actor,
                  [this](Answer& answer) { hear(answer, std::nullopt); });
}

void Lease::write(const std::string& holder) {
  if (!term_ && seen_.holder != identity_) {
    const api::Json lease = api::json_of(seen_.text);
    const api::Json& notes = api::at(lease, "metadata.annotations");
    const bool has_note =
        notes.contains(kUnsavedUseAnnotation) && notes[kUnsavedUseAnnotation].is_string();
    earlier_use_end_ =
        ingest::parse_timestamp(has_note ? notes[kUnsavedUseAnnotation].get<std::string>()
                                         : api::text_at(lease, "spec.renewTime"))
            .value_or(0);
  }
  ports_.api.send(write_request(seen_, holder), ports_.actor,
                  [this, sent = ports_.runtime.now()](Answer& answer) { hear(answer, sent); });
}

/// Returns false if another replica may have led since this process won.
bool Lease::still_leads(const Seen& seen) {
  const bool is_ours =
      seen.holder == identity_ || (has_resigned_ && seen.holder.empty() && seen.term == term_);
  if (!is_ours && !std::exchange(lost_, true)) {
    hold_until(INT64_MIN);
    ports_.lost(seen.holder);
  }
  return !lost_;
}

void Lease::hear(const Answer& answer, std::optional<std::int64_t> written_at) {
  // After an outage of the API server, the reflectors need this long for their next try.
  constexpr std::int64_t kRecoveryTime = 15 * kSecond;
  Seen now = seen_in(answer);
  const std::int64_t pause = std::max(settings_.retry_period, answer.retry_after);
  if (now.version.empty() && (written_at || answer.code != 404)) {
    if (answer.code == 0) patient_until_ = ports_.runtime.now() + kRecoveryTime;
    return ports_.actor->post_after(answer.code == 409 ? 0 : pause, [this] { read(); });
  }
  if (term_ && !still_leads(now)) return;
  if (now.version != seen_.version) changed_ = ports_.runtime.now();
  {
    const std::lock_guard lock(mutex_);
    seen_ = std::move(now);
  }
  if (!written_at || seen_.holder != identity_) return take_turn();
  hold_until(*written_at + settings_.lease_duration);
  if (!term_) ports_.won(term_.emplace(seen_.term));
  ports_.actor->post_after(pause, [this] { take_turn(); });
}

/// Renews, resigns, competes or waits.
void Lease::take_turn() {
  const std::string trouble = ports_.trouble();
  const bool resigns = must_resign(trouble);
  if (seen_.holder == identity_) {
    if (!resigns) return write(identity_);
    server::write_log(server::LogLevel::kError, "giving the Lease back: " + trouble);
    has_resigned_ = true;
    hold_until(INT64_MIN);
    return write("");
  }
  const std::int64_t duration = seen_.duration > 0 ? seen_.duration : settings_.lease_duration;
  const std::int64_t left = seen_.holder.empty() ? 0 : changed_ + duration - ports_.runtime.now();
  if (left <= 0 && trouble.empty()) return write(identity_);
  ports_.actor->post_after(
      left > 0 ? std::min(settings_.retry_period, left) : settings_.retry_period,
      [this] { read(); });
}

bool Lease::must_resign(const std::string& trouble) {
  const std::int64_t now = ports_.runtime.now();
  troubled_since_ = trouble.empty() ? std::nullopt : std::optional(troubled_since_.value_or(now));
  return troubled_since_ && now - *troubled_since_ >= settings_.lease_duration &&
         now >= patient_until_;
}

void Lease::hold_until(std::int64_t time) {
  held_until_ = time;
  notify();
  if (was_held_)
    ports_.actor->post_after(time - ports_.runtime.now() + kMillisecond, [this] { notify(); });
}

void Lease::notify() {
  const bool held = is_held();
  if (std::exchange(was_held_, held) != held) ports_.changed(held);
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
      return ports_.actor->post_after(backoff_.next(ports_.runtime, answer),
                                      [this] { send_confirmation(); });
    backoff_ = {};
    if (!still_leads(seen_in(answer))) return;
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
