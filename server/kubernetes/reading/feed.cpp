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

void Feed::put(const std::string& key, live::Manifest manifest, Urgency urgency) {
  const live::Body& body = manifest.body;
  const std::uint64_t hash = core::text_hash(manifest.api_version + manifest.uid + body.metadata +
                                             body.spec + body.status);
  if (std::exchange(hashes_[key], hash) != hash)
    add(key, write_of(api::Write::Verb::kApply, std::move(manifest)), urgency);
}

void Feed::erase(const std::string& key, live::Manifest manifest, Urgency urgency) {
  if (hashes_.erase(key) > 0)
    add(key, write_of(api::Write::Verb::kDelete, std::move(manifest)), urgency);
}

void Feed::add(const std::string& key, api::Write write, Urgency urgency) {
  refused_.erase(key);
  writes_.insert_or_assign(key, std::move(write));
  urgent_ = urgent_ || urgency == Urgency::kSoon || writes_.size() >= kMostWrites;
  plan(0);
}

void Feed::order(std::vector<core::GangOrder> orders, std::optional<server::Visibility> lead,
                 std::function<void()> done) {
  orders_.push_back({std::move(orders), std::move(lead), std::move(done)});
  urgent_ = true;
  plan(0);
}

void Feed::plan(std::int64_t delay) {
  if (busy_) return;
  const std::int64_t now = ports_.runtime.now();
  const std::int64_t due = std::max(now + delay, writes_.size() >= kMostWrites ? now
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
  const auto sent = sent_ = std::make_shared<Writes>();
  std::vector<api::Write> writes;
  std::size_t bytes = 0;
  while (!writes_.empty() && writes.size() < kMostWrites) {
    writes.push_back(sent->insert(writes_.extract(writes_.begin())).position->second);
    bytes += writes.back().manifest.body.size();
  }
  urgent_ = !writes_.empty();
  auto orders = std::make_shared<std::vector<Orders>>(urgent_ ? std::vector<Orders>()
                                                              : std::exchange(orders_, {}));
  if (writes.empty()) return send_orders(std::move(*orders));
  const auto hear = [this, sent, orders](const server::Results& results) {
    if (!results) {
      writes_.merge(*sent);
      orders_.insert(orders_.begin(), orders->begin(), orders->end());
      return end_batch(kSecond);
    }
    take_results(*sent, results);
    send_orders(std::move(*orders));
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
    if (lacks_room && !writes_.contains(key)) refused_.emplace(key, write);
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
  // The batch in flight may hold these copies already.
  if (busy_) return ports_.actor->post_after(kLeastPause, [this] { retry_refused(); });
  retry_planned_ = false;
  writes_.insert(refused_.begin(), refused_.end());
  plan(0);
}

void Feed::send_orders(std::vector<Orders> all) {
  if (all.empty()) return end_batch(0);
  std::vector<core::GangOrder> orders;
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
  ports_.scheduler.order(std::move(orders), std::move(lead),
                         [actor = ports_.actor, hear](bool durable) {
                           actor->post([hear, durable] { hear(durable); });
                         });
}

void Feed::end_batch(std::int64_t pause) {
  busy_ = false;
  sent_ = nullptr;
  idle() ? ports_.drained() : plan(pause);
}

}  // namespace tessera::kubernetes
