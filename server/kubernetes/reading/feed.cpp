// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/feed.h"

#include <algorithm>
#include <utility>

#include "actors/capacity/state_hash.h"

namespace tessera::kubernetes {
namespace {

constexpr std::size_t kMostWrites = 2048;
constexpr std::int64_t kLeastPause = 30 * kMillisecond, kLongestDelay = 200 * kMillisecond;

api::Write write_of(api::Write::Verb verb, live::Manifest manifest) {
  api::Write write{verb, std::move(manifest)};
  write.facts = true;
  return write;
}

}  // namespace

void Feed::forget_recovered() {
  for (const api::Item& item : ports_.scheduler.recovered()) {
    if (!item.object) continue;
    live::Manifest names;
    names.api_version = item.object->api_version;
    names.kind = item.kind().kind;
    names.namespace_name = item.namespace_name();
    names.name = item.name();
    add(item.object->key(), write_of(api::Write::Verb::kDelete, std::move(names)), Urgency::kSoon);
  }
}

Feed::KeyHash Feed::hash_of(const std::string& key) {
  return {std::hash<std::string>()(key), core::text_hash(key)};
}

void Feed::put(const std::string& key, live::Manifest manifest, Urgency urgency) {
  const live::Body& body = manifest.body;
  std::uint64_t hash = 1;
  for (const std::string_view part : std::initializer_list<std::string_view>{
           manifest.api_version, manifest.uid, body.metadata, body.spec, body.status})
    hash = 31 * hash + std::hash<std::string_view>()(part);
  if (std::exchange(hashes_[hash_of(key)], hash) != hash)
    add(key, write_of(api::Write::Verb::kApply, std::move(manifest)), urgency);
}

void Feed::erase(const std::string& key, live::Manifest manifest, Urgency urgency) {
  if (hashes_.erase(hash_of(key)) > 0)
    add(key, write_of(api::Write::Verb::kDelete, std::move(manifest)), urgency);
}

void Feed::add(const std::string& key, api::Write write, Urgency urgency) {
  refused_.erase(key);
  Writes& waiting = round_.contains(key) ? round_ : writes_;
  waiting.insert_or_assign(waiting.end(), key, std::move(write));
  urgent_ = urgent_ || urgency == Urgency::kSoon || writes_.size() >= kMostWrites;
  plan(0);
}

void Feed::order(std::vector<core::Order> orders, std::optional<server::Visibility> lead,
                 std::function<void()> done) {
  orders_.push_back({std::move(orders), std::move(lead), std::move(done)});
  urgent_ = true;
  plan(0);
}

void Feed::after_pending(std::function<void()> done) {
  if (idle()) return done();
  order({}, std::nullopt, std::move(done));
  orders_.back().only_waits = true;
}

bool Feed::is_behind() const { return writes_.size() + round_.size() > kMostWrites; }

void Feed::plan(std::int64_t delay) {
  if (busy_) return;
  const std::int64_t now = ports_.runtime.now();
  const bool has_batch = !round_.empty() || writes_.size() >= kMostWrites;
  const std::int64_t due = std::max(now + delay, has_batch ? now
                                                 : urgent_ ? flushed_ + kLeastPause
                                                           : now + kLongestDelay);
  if (due >= due_) return;
  due_ = due;
  ports_.actor->post_after(due - now, [this, due] {
    if (due == due_) flush();
  });
}

void Feed::flush() {
  busy_ = true;
  due_ = INT64_MAX;
  flushed_ = ports_.runtime.now();
  if (round_.empty()) {
    round_.swap(writes_);
    round_orders_.swap(orders_);
    urgent_ = false;
  }
  const auto sent = sent_ = std::make_shared<Writes>();
  std::vector<api::Write> writes;
  std::size_t bytes = 0;
  writes.reserve(std::min(round_.size(), kMostWrites));
  while (!round_.empty() && writes.size() < kMostWrites) {
    writes.push_back(sent->insert(sent->end(), round_.extract(round_.begin()))->second);
    bytes += writes.back().manifest.body.size();
  }
  if (writes.empty()) return send_orders(std::exchange(round_orders_, {}));
  const auto hear = [this, sent](const server::Results& results) {
    if (!results) {
      writes_.merge(*sent);
      writes_.merge(std::exchange(round_, {}));
      orders_.insert(orders_.begin(), round_orders_.begin(), round_orders_.end());
      round_orders_.clear();
      return end_batch(kSecond);
    }
    take_results(*sent, results);
    round_.empty() ? send_orders(std::exchange(round_orders_, {})) : end_batch(0);
  };
  ports_.scheduler.write(std::move(writes), bytes,
                         [actor = ports_.actor, hear](server::Results got) {
                           actor->post([hear, results = std::move(got)] { hear(results); });
                         });
}

void Feed::take_results(const Writes& sent, const server::Results& results) {
  auto result = results->begin();
  for (const auto& [key, write] : sent) {
    const auto& written = *result++;
    const bool was_refused = refused_.erase(key) > 0;
    if (written && written->result != api::Written::Result::kUnchanged)
      ports_.warnings(key, write.manifest, written->ignored);
    if (write.verb == api::Write::Verb::kDelete || (written && written->fault.empty())) continue;
    const bool lacks_room = !written && written.error().code == 507;
    const bool has_newer_copy = !was_refused && writes_.contains(key);
    if (lacks_room && !has_newer_copy) refused_.emplace(key, write);
    if (!lacks_room || !was_refused)
      ports_.fault(write.manifest, written ? written->fault : written.error().message);
  }
  if (refused_.empty()) {
    refusals_ = {};
  } else if (!std::exchange(retry_planned_, true)) {
    ports_.actor->post_after(refusals_.next(ports_.runtime), [this] { retry_refused(); });
  }
}

void Feed::retry_refused() {
  retry_planned_ = false;
  for (const auto& each : refused_) {
    if (!round_.contains(each.first)) writes_.insert(each);
  }
  plan(0);
}

void Feed::send_orders(std::vector<Orders> all) {
  const bool only_waits = std::all_of(all.begin(), all.end(), std::mem_fn(&Orders::only_waits));
  std::vector<core::Order> orders;
  std::optional<server::Visibility> lead;
  for (const Orders& each : all) {
    orders.insert(orders.end(), each.orders.begin(), each.orders.end());
    if (each.lead) lead = each.lead;
  }
  // An order that the scheduler has taken already does no harm when it comes again.
  const auto hear = [this, all = std::move(all)](bool durable) {
    if (!durable) orders_.insert(orders_.begin(), all.begin(), all.end());
    for (std::size_t i = 0; durable && i < all.size(); ++i) all[i].done();
    end_batch(durable ? 0 : kSecond);
  };
  if (only_waits) return hear(true);
  ports_.scheduler.order(std::move(orders), std::move(lead),
                         [actor = ports_.actor, hear](bool durable) {
                           actor->post([hear, durable] { hear(durable); });
                         });
}

void Feed::end_batch(std::int64_t pause) {
  busy_ = false;
  sent_ = nullptr;
  if (!idle()) plan(pause);
}

}  // namespace tessera::kubernetes
