// SPDX-License-Identifier: Apache-2.0
#include "topology/nodes/labels.h"

#include <algorithm>

#include "topology/nodes/integer.h"

namespace tessera::topology {
namespace {

auto position(const Labels& entries, Symbol key) {
  return std::lower_bound(entries.begin(), entries.end(), key,
                          [](const auto& entry, Symbol k) { return entry.first.id() < k.id(); });
}

}  // namespace

Labels::Labels(std::vector<Entry> entries) {
  const auto is_before = [](const Entry& a, const Entry& b) { return a.first.id() < b.first.id(); };
  if (!std::is_sorted(entries.begin(), entries.end(), is_before))
    std::stable_sort(entries.begin(), entries.end(), is_before);
  auto kept = std::make_shared<Entry[]>(entries.size());
  Entry* const first = kept.get();
  for (const Entry& each : entries) {
    if (size_ == 0 || first[size_ - 1].first != each.first) ++size_;
    first[size_ - 1] = each;
  }
  entries_ = std::move(kept);
}

bool Labels::operator==(const Labels& other) const {
  return entries_ == other.entries_ || std::equal(begin(), end(), other.begin(), other.end());
}

/// Most nodes have the same keys as the one before them, so the last order is tried first.
std::vector<Labels::Entry> Labels::by_text() const {
  thread_local std::vector<std::pair<Symbol, std::size_t>> order;
  const auto is_in_place = [this](const auto& each) {
    return begin()[each.second].first == each.first;
  };
  if (order.size() != size() || !std::all_of(order.begin(), order.end(), is_in_place)) {
    order.clear();
    for (const Entry& each : *this) order.emplace_back(each.first, order.size());
    std::sort(order.begin(), order.end(),
              [](const auto& a, const auto& b) { return ByText()(a.first, b.first); });
  }
  std::vector<Entry> sorted;
  sorted.reserve(size());
  for (const auto& each : order) sorted.push_back(begin()[each.second]);
  return sorted;
}

std::optional<Symbol> Labels::find(Symbol key) const {
  const Entry* const at = position(*this, key);
  if (at == end() || at->first != key) return std::nullopt;
  return at->second;
}

std::optional<Symbol> Labels::find(const AskedText& key) const {
  const std::optional<Symbol> symbol = key.symbol();
  return symbol ? find(*symbol) : std::nullopt;  // every key that is here is interned
}

void Labels::set(Symbol key, Symbol value) {
  const Entry* const at = position(*this, key);
  const bool replaces = at != end() && at->first == key;
  if (replaces && at->second == value) return;
  const std::size_t count = size() + (replaces ? 0 : 1);
  auto changed = std::make_shared<Entry[]>(count);
  Entry* const own = std::copy(begin(), at, changed.get());
  *own = {key, value};
  std::copy(replaces ? at + 1 : at, end(), own + 1);
  entries_ = std::move(changed);
  size_ = count;
}

bool LabelRequirement::matches(std::optional<Symbol> value) const {
  const auto listed = [&] {
    return std::find(values.begin(), values.end(), *value) != values.end();
  };
  switch (op) {
    case LabelOperator::kIn:
      return value && listed();
    case LabelOperator::kNotIn:
      return !value || !listed();
    case LabelOperator::kExists:
      return value.has_value();
    case LabelOperator::kDoesNotExist:
      return !value.has_value();
    case LabelOperator::kGt:
    case LabelOperator::kLt:
      break;
  }
  if (!value || values.size() != 1) return false;
  const auto have = parse_integer(value->view()), limit = parse_integer(values[0].view());
  if (!have || !limit) return false;
  return op == LabelOperator::kGt ? *have > *limit : *have < *limit;
}

bool LabelSelector::matches(const Labels& labels) const {
  return std::all_of(requirements.begin(), requirements.end(),
                     [&](const LabelRequirement& r) { return r.matches(labels.find(r.key)); });
}

}  // namespace tessera::topology
