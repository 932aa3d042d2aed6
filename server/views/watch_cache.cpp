// SPDX-License-Identifier: Apache-2.0
#include "server/views/watch_cache.h"

#include <algorithm>
#include <utility>

namespace tessera::server {
namespace {

/// An event keeps an old object alive, which may have a megabyte.
constexpr std::size_t kMostEventBytes = std::size_t{512} << 20U;

std::size_t bytes_of(const WatchCache::Event& event) {
  return event.before ? event.before.size() : 0;
}

auto first_after(const std::deque<WatchCache::Event>& events, std::uint64_t version) {
  return std::partition_point(events.begin(), events.end(),
                              [&](const auto& each) { return each.version <= version; });
}

}  // namespace

std::string hash_text(std::uint64_t hash) {
  std::string text(16, '0');
  for (auto digit = text.rbegin(); hash != 0; hash >>= 4U)
    *digit++ = "0123456789abcdef"[hash & 15U];
  return text;
}

std::string WatchCache::position(const std::string& namespace_name, const std::string& name) {
  return namespace_name + '\0' + name;
}

void WatchCache::take(Commit& commit, std::size_t most_events) {
  std::vector<std::uint64_t> hashes;
  for (const ItemChange& each : commit.items) hashes.push_back(each.gone ? 0 : each.item.hash());
  std::vector<Event> dropped;  // freed without the lock
  const std::lock_guard lock(mutex_);
  if (!first_) touches_since_ = first_.emplace(commit.seq);
  mark_.seq = commit.seq;
  for (std::size_t i = 0; i < hashes.size(); ++i)
    take(commit.items[i], hashes[i], commit.items[i].version > *first_);
  for (const auto& [name, node] : commit.nodes) {
    const auto at = nodes_.insert_or_assign(nodes_.end(), name, node);
    if (!node) nodes_.erase(at);
    touch("", name.str(), Of::kNode);
  }
  for (const live::PodChange& each : commit.pods) take(each);
  for (const auto& [key, gang] : commit.unshown) {
    touch(key.substr(0, key.find('/')), key.substr(key.find('/') + 1), Of::kGang);
    unshown_.erase(key);
    if (gang) unshown_.emplace(key, gang);
  }
  for (; order_.size() > most_events || event_bytes_ > kMostEventBytes; order_.pop_front()) {
    Shelf& oldest = *order_.front();
    const Event& event = dropped.emplace_back(std::move(oldest.events.front()));
    oldest.events.pop_front();
    oldest.dropped = event.version;
    event_bytes_ -= bytes_of(event);
  }
  if (commit.budget_counts) budget_counts_ = commit.budget_counts;
  commit.update(use_);
  if (commit.basis || !commit.use.empty()) shared_use_ = nullptr;
  mark_.settled = commit.settled;
  mark_.nodes = nodes_.size();
  if (!commit.basis) return;
  const auto old = std::exchange(mark_.basis, commit.basis);
  if (!old || old->settings != commit.basis->settings ||
      old->definitions != commit.basis->definitions)
    touches_since_ = commit.seq;
}

void WatchCache::touch(const std::string& namespace_name, const std::string& name, Of of) {
  constexpr std::size_t kMostTouches = 16'384;
  if (mark_.seq == touches_since_) return;
  touches_.push_back({mark_.seq, namespace_name, name, of});
  if (touches_.size() <= kMostTouches) return;
  touches_since_ = std::max(touches_since_, touches_.front().seq);
  touches_.pop_front();
}

void WatchCache::take(ItemChange& change, std::uint64_t hash, bool makes_event) {
  const api::Item& item = change.item;
  Shelf& shelf = shelves_[&item.kind()];
  const auto at =
      shelf.entries.try_emplace(shelf.entries.end(), position(item.namespace_name(), item.name()));
  Entry& entry = at->second;
  if (change.gone && entry.item && entry.item.uid() != item.uid()) return;
  if (item.kind().is_workload()) touch(item.namespace_name(), item.name(), Of::kGang);
  Event event{change.version, std::move(entry.item), change.gone ? api::Item() : item};
  mark_.hash += hash - entry.hash;
  entry = {event.after, hash};
  if (change.gone) shelf.entries.erase(at);
  if (!makes_event || (!event.before && !event.after)) return;
  event_bytes_ += bytes_of(event);
  shelf.events.push_back(std::move(event));
  order_.push_back(&shelf);
}

void WatchCache::take(const live::PodChange& change) {
  const core::PodPtr& pod = change.record;
  touch(pod->namespace_name, pod->name, Of::kPod);
  const auto at = pods_.insert(pods_.end(), pod);  // A list brings its pods in order.
  if (change.is_gone) {
    pods_.erase(at);
  } else if (*at != pod) {
    pods_.insert(pods_.erase(at), pod);
  }
}

const WatchCache::Shelf& WatchCache::shelf(const live::ApiKind& kind) const {
  static const Shelf kEmpty;
  const auto at = shelves_.find(&kind);
  return at == shelves_.end() ? kEmpty : at->second;
}

bool WatchCache::knows(const Shelf& shelf, std::uint64_t version) const {
  return version >= std::max(first_.value_or(0), shelf.dropped) && version <= mark_.seq;
}

std::shared_ptr<const core::UseLedger> WatchCache::shared_use() const {
  const bool is_on = mark_.basis && mark_.basis->settings->fair_use;
  if (!shared_use_)
    shared_use_ = std::make_shared<core::UseLedger>(is_on ? use_ : core::UseLedger());
  return shared_use_;
}

std::shared_ptr<const core::UseLedger> WatchCache::use() const {
  const std::lock_guard lock(mutex_);
  return shared_use();
}

WatchCache::Mark WatchCache::mark() const {
  const std::lock_guard lock(mutex_);
  return mark_;
}

api::Item WatchCache::find(const live::ApiKind& kind, const std::string& namespace_name,
                           const std::string& name) const {
  const std::lock_guard lock(mutex_);
  const auto& entries = shelf(kind).entries;
  const auto at = entries.find(position(namespace_name, name));
  return at == entries.end() ? api::Item() : at->second.item;
}

std::optional<WatchCache::Page> WatchCache::list(const live::ApiKind& kind,
                                                 const Range& range) const {
  const std::lock_guard lock(mutex_);
  const Shelf& of_kind = shelf(kind);
  Page page{range.version == 0 ? mark_.seq : range.version, {}};
  if (!knows(of_kind, page.version)) return std::nullopt;
  std::map<std::string, const api::Item*> then;  // of what has changed since
  for (auto each = first_after(of_kind.events, page.version); each != of_kind.events.end();
       ++each) {
    const api::Item& item = each->after ? each->after : each->before;
    then.try_emplace(position(item.namespace_name(), item.name()), &each->before);
  }
  const std::string prefix = range.namespace_name.empty() ? "" : position(range.namespace_name, "");
  const std::string& from = std::max(prefix, range.after);
  auto now = of_kind.entries.upper_bound(from);
  auto old = then.upper_bound(from);
  while (page.items.size() < range.most && (now != of_kind.entries.end() || old != then.end())) {
    const bool changed =
        now == of_kind.entries.end() || (old != then.end() && old->first <= now->first);
    if (!(changed ? old->first : now->first).starts_with(prefix)) break;
    if (const api::Item& item = changed ? *old->second : now->second.item)
      page.items.push_back(item);
    if (!changed || (now != of_kind.entries.end() && now->first == old->first)) ++now;
    if (changed) ++old;
  }
  return page;
}

std::optional<std::vector<WatchCache::Event>> WatchCache::events(const live::ApiKind& kind,
                                                                 std::uint64_t& version,
                                                                 std::size_t most) const {
  const std::lock_guard lock(mutex_);
  const Shelf& of_kind = shelf(kind);
  if (!knows(of_kind, version)) return std::nullopt;
  std::vector<Event> out;
  auto next = first_after(of_kind.events, version);
  for (; next != of_kind.events.end() && out.size() < most; ++next) out.push_back(*next);
  version = next == of_kind.events.end() ? mark_.seq : out.back().version;
  return out;
}

std::vector<api::Item> WatchCache::all() const {
  const std::vector<const live::ApiKind*> kinds = live::api_kinds();
  const std::lock_guard lock(mutex_);
  std::vector<api::Item> items;
  for (const live::ApiKind* kind : kinds) {
    for (const auto& [place, entry] : shelf(*kind).entries) items.push_back(entry.item);
  }
  return items;
}

live::GangPtr WatchCache::gang_of(const Touch& touch) const {
  const auto unshown = unshown_.find(touch.namespace_name + "/" + touch.name);
  if (unshown != unshown_.end()) return unshown->second;
  const auto& entries = shelf(live::workload_kind()).entries;
  const auto shown = entries.find(position(touch.namespace_name, touch.name));
  return shown == entries.end() ? nullptr : shown->second.item.gang;
}

std::optional<StateChanges> WatchCache::changes_since(std::uint64_t seq) const {
  const std::lock_guard lock(mutex_);
  if (seq < touches_since_) return std::nullopt;
  StateChanges out{mark_.seq};
  out.use = shared_use();
  out.budget_counts = budget_counts_;
  for (auto each = touches_.rbegin(); each != touches_.rend() && each->seq > seq; ++each) {
    if (each->of == Of::kPod) {
      const auto pod = pods_.find(core::PodName(each->namespace_name, each->name));
      out.pods[{each->namespace_name, each->name}] = pod == pods_.end() ? nullptr : *pod;
    } else if (each->of == Of::kNode) {
      const topology::Symbol name(each->name);
      const auto node = nodes_.find(name);
      out.nodes[name] = node == nodes_.end() ? nullptr : node->second;
    } else {
      out.gangs[each->namespace_name + "/" + each->name] = gang_of(*each);
    }
  }
  return out;
}

ClusterState WatchCache::state(bool whole) const {
  const std::lock_guard lock(mutex_);
  ClusterState out{mark_.seq, mark_.basis, {}};
  out.use = shared_use();
  out.budget_counts = budget_counts_;
  for (const auto& [place, entry] : shelf(live::workload_kind()).entries) {
    if (entry.item.gang) out.gangs.push_back(entry.item.gang);
  }
  if (!whole) return out;
  for (const auto& [key, gang] : unshown_) out.gangs.push_back(gang);
  for (const auto& [name, node] : nodes_) out.nodes.push_back(node);
  out.pods.assign(pods_.begin(), pods_.end());
  return out;
}

}  // namespace tessera::server
