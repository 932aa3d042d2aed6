// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/leading/use_store.h"

#include <algorithm>

#include "server/service/log.h"

namespace tessera::kubernetes {

constexpr std::int64_t kLargestClockError = 3600 * kSecond;

void UseStore::take(const server::Commit& commit) {
  if (commit.basis && commit.basis->settings->fair_use != settings_) {
    settings_ = commit.basis->settings->fair_use;
    ++changes_;
  }
  commit.update(ledger_);
  for (const core::UseRecord& each : commit.use) changes_ += each.entries.size();
  for (const auto& [before, after] : commit.gangs) {
    const bool held = before && before->starts_at != INT64_MIN,
               holds = after && after->starts_at != INT64_MIN;
    if (held) holders_.erase(before->workload->key());
    if (holds) holders_.insert(after->workload->key());
    changes_ += held == holds ? 0 : 1;
  }
}

void UseStore::lead(std::int64_t term) {
  term_ = term;
  phase_ = settings_ ? Phase::kFirstRead : Phase::kUnread;
  tick();
}

Request UseStore::request(const char* verb, std::string body) const {
  Request out{verb, "configmaps", path_, std::move(body)};
  out.lane = Lane::kUnlimited;
  out.timeout = 3 * kSecond;
  return out;
}

void UseStore::tick() {
  const bool loads = phase_ == Phase::kFirstRead || phase_ == Phase::kUnread;
  if (has_news() && unsaved_since_ == 0) unsaved_since_ = ports_.runtime.wall_time();
  if (!settings_ || !(loads || has_news()) || ports_.runtime.now() < next_try_) return;
  next_try_ = INT64_MAX;
  ports_.api.send(request("get"), ports_.actor,
                  [this, loads](Answer& answer) { loads ? load(answer) : write(answer); });
}

void UseStore::load(const Answer& answer) {
  if (!answer.ok()) {
    phase_ = Phase::kUnread;
    finish(answer);
    return ports_.read(nullptr);
  }
  const std::int64_t now = ports_.runtime.wall_time();
  std::optional<StoredUse> stored = read_stored_use(answer.body, now + kLargestClockError);
  if (!stored)
    server::write_log(server::LogLevel::kWarning,
                      path_ + " is damaged, so the past use of all queues starts from 0");
  next_try_ = INT64_MIN;
  phase_ = Phase::kCurrent;
  if (stored && stored->term > term_) accept_higher_term(stored->term);
  if (!stored || stored->record.entries.empty()) return ports_.read(nullptr);
  // Nothing is known about the terms of leaders that wrote no ledger.
  const std::int64_t led_until = stored->term == term_ - 1 ? ports_.lease.earlier_use_end() : 0;
  stored->record.resumes_at = std::min(now, std::max(stored->record.last_event, led_until));
  phase_ = Phase::kInheriting;
  ports_.read(std::make_shared<core::UseRecord>(std::move(stored->record)));
}

/// A higher term belongs to a successor, or to a Lease that somebody has deleted. Only in the
/// second case does this process still lead.
void UseStore::accept_higher_term(std::int64_t term) {
  ports_.lease.confirm([this, term, actor = ports_.actor] {
    actor->post([this, term] { inherited_term_ = term; });
  });
}

/// The request has the resourceVersion of `read`, so it cannot undo the write of a later leader.
std::optional<Request> UseStore::write_request(const Answer& read) const {
  if (!read.ok() || !ports_.lease.is_held()) return std::nullopt;
  // A process whose clock has stood still does not know yet that it has a successor.
  const std::optional<StoredUse> stored =
      read_stored_use(read.body, ports_.runtime.wall_time() + kLargestClockError);
  if (stored && stored->term > term_ && stored->term != inherited_term_) return std::nullopt;
  StoredUse own{ledger_.record(), settings_, term_};
  own.record.holders = {holders_.begin(), holders_.end()};
  return request("update", with_stored_use(read.body, std::move(own)));
}

void UseStore::write(const Answer& read) {
  std::optional<Request> update = write_request(read);
  if (!update) return finish(read);
  ports_.api.send(*std::move(update), ports_.actor, [this, sent = changes_](Answer& answer) {
    if (answer.ok()) std::tie(written_, unsaved_since_) = std::pair(sent, 0);
    finish(answer);
  });
}

void UseStore::finish(const Answer& answer) {
  next_try_ = ports_.runtime.now() + 60 * kSecond;
  if (!answer.ok() && answer.code != last_code_)
    server::write_log(server::LogLevel::kWarning,
                      "the past use of queues is not stored in " + path_ + ": " + answer.message);
  last_code_ = answer.code;
  // The next leader would otherwise charge the stored amounts until the last renewal.
  ports_.lease.note_unsaved_use(answer.ok() ? 0 : unsaved_since_);
}

void UseStore::flush(ApiClient& api) {
  if (!settings_ || !has_news()) return;
  const Answer read = api.call(request("get"));
  std::optional<Request> update = write_request(read);
  finish(update ? api.call(*std::move(update)) : read);
}

}  // namespace tessera::kubernetes
