// SPDX-License-Identifier: Apache-2.0
#include "model/document/value.h"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace tessera::reader {
namespace {

// Members. Up to this size a linear search over siblings is as fast as a tree.
constexpr std::uint32_t kLargeMap = 64;

}  // namespace

Type Value::type() const {
  return document_ == nullptr ? Type::kNull : document_->nodes_[index_].type;
}

Position Value::position() const {
  return document_ == nullptr ? Position{} : document_->nodes_[index_].at;
}

std::string_view Value::text() const {
  if (document_ == nullptr) return {};
  const Document::Node& node = document_->nodes_[index_];
  if (node.is_container()) return {};
  return {document_->texts_.data() + node.text_offset, node.text_size};
}

bool Value::boolean() const { return is(Type::kBool) && text() == "true"; }

std::optional<std::int64_t> Value::integer() const {
  if (!is(Type::kNumber)) return std::nullopt;
  const std::string_view digits = text();
  std::int64_t number = 0;
  const auto [end, status] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (status != std::errc()) return std::nullopt;
  if (end == digits.data() + digits.size()) return number;
  // kubectl reads such a number as a double, and sends a whole one without its fraction.
  constexpr double kMostExact = 1ULL << 53U;
  double real = 0;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), real).ec != std::errc() ||
      std::abs(real) > kMostExact || std::trunc(real) != real)
    return std::nullopt;
  return static_cast<std::int64_t>(real);
}

Value Value::operator[](std::string_view key) const {
  if (!is(Type::kMap)) return {};
  // Most look-ups of a reader find nothing, so keys are passed over by their length.
  for (std::uint32_t at = size() == 0 ? 0 : index_ + 1; at != 0; at = document_->nodes_[at].next) {
    const Document::Node& node = document_->nodes_[at];
    if (node.key_size == key.size() && document_->key_of(node) == key) return {document_, at};
  }
  return {};
}

std::uint32_t Value::size() const {
  return is(Type::kMap) || is(Type::kSequence) ? document_->nodes_[index_].text_size : 0;
}

Value Value::first() const {
  // Nodes are in document order: the first entry follows its container.
  return size() == 0 ? Value() : Value(document_, index_ + 1);
}

Value Value::next() const {
  if (document_ == nullptr) return {};
  const std::uint32_t sibling = document_->nodes_[index_].next;
  return sibling == 0 ? Value() : Value(document_, sibling);
}

std::string_view Value::key() const {
  return document_ == nullptr ? std::string_view() : document_->key_of(document_->nodes_[index_]);
}

Position Value::key_position() const {
  return document_ == nullptr ? Position{} : document_->nodes_[index_].key_at;
}

void Document::clear() {
  nodes_.clear();
  texts_.clear();
  open_.clear();
  last_child_.clear();
  large_.clear();
  key_offset_ = key_size_ = 0;
  key_at_ = {};
}

// Nodes and texts of a tree lie together, in document order.
void Document::copy(Value tree) {
  clear();
  const Document& from = *tree.document_;
  const std::uint32_t begin = tree.index_, end = from.end_of(begin);
  nodes_.assign(from.nodes_.begin() + begin, from.nodes_.begin() + end);
  nodes_[0].key_size = nodes_[0].next = 0;
  nodes_[0].key_at = {};

  std::size_t low = from.texts_.size(), high = 0;
  const auto cover = [&](std::uint32_t offset, std::uint32_t size) {
    if (size == 0) return;
    low = std::min<std::size_t>(low, offset);
    high = std::max<std::size_t>(high, std::size_t{offset} + size);
  };
  for (const Node& node : nodes_) {
    cover(node.key_offset, node.key_size);
    if (!node.is_container()) cover(node.text_offset, node.text_size);
  }
  if (low < high) texts_.assign(from.texts_, low, high - low);
  const auto base = static_cast<std::uint32_t>(low);
  for (Node& node : nodes_) {
    node.key_offset = node.key_size == 0 ? 0 : node.key_offset - base;
    node.text_offset = node.is_container() || node.text_size == 0 ? 0 : node.text_offset - base;
    if (node.next != 0) node.next -= begin;
  }
}

/// The index behind the last node of the tree at `index`.
std::uint32_t Document::end_of(std::uint32_t index) const {
  while (nodes_[index].is_container() && nodes_[index].text_size != 0) {
    for (++index; nodes_[index].next != 0;) index = nodes_[index].next;
  }
  return index + 1;
}

char* Document::adopt(std::string text) {
  constexpr std::size_t kBytesPerNode = 16;
  clear();
  texts_ = std::move(text);
  nodes_.reserve(texts_.size() / kBytesPerNode);
  return texts_.data();
}

/// Returns the offset of the text in `texts_`.
inline std::uint32_t Document::keep(std::string_view text) {
  if (text.empty()) return 0;
  const std::less<const char*> is_before;
  if (!is_before(text.data(), texts_.data()) &&
      is_before(text.data(), texts_.data() + texts_.size()))
    return static_cast<std::uint32_t>(text.data() - texts_.data());
  texts_.append(text);
  return static_cast<std::uint32_t>(texts_.size() - text.size());
}

void Document::key(std::string_view text, Position at) {
  key_offset_ = keep(text);
  key_size_ = static_cast<std::uint32_t>(text.size());
  key_at_ = at;
}

void Document::scalar(Type type, std::string_view text, Position at) { add(type, text, at); }

void Document::begin(Type type, Position at) {
  const std::uint32_t index = add(type, {}, at);
  open_.push_back(index);
  last_child_.push_back(0);
}

void Document::end() {
  if (!large_.empty() && large_.back().map == open_.back()) large_.pop_back();
  open_.pop_back();
  last_child_.pop_back();
}

std::uint32_t Document::add(Type type, std::string_view text, Position at) {
  const auto index = static_cast<std::uint32_t>(nodes_.size());
  Node& node = nodes_.emplace_back();
  node.type = type;
  node.at = at;
  if (!node.is_container()) {
    node.text_offset = keep(text);
    node.text_size = static_cast<std::uint32_t>(text.size());
  }
  if (open_.empty()) return index;

  Node& parent = nodes_[open_.back()];
  if (last_child_.back() != 0) nodes_[last_child_.back()].next = index;
  last_child_.back() = index;
  ++parent.text_size;
  if (parent.type == Type::kMap) {
    node.key_offset = key_offset_;
    node.key_size = key_size_;
    node.key_at = key_at_;
  }
  return index;
}

std::string_view Document::key_of(const Node& node) const {
  return {texts_.data() + node.key_offset, node.key_size};
}

bool Document::has_key(std::string_view text) const {
  if (open_.empty() || last_child_.back() == 0) return false;
  if (const std::uint32_t map = open_.back(); nodes_[map].text_size >= kLargeMap) {
    if (large_.empty() || large_.back().map != map) large_.push_back({map, map + 1});
    LargeMap& large = large_.back();
    for (; large.next != last_child_.back(); large.next = nodes_[large.next].next)
      large.keys.emplace(key_of(nodes_[large.next]));
    return key_of(nodes_[large.next]) == text || large.keys.contains(text);
  }
  for (std::uint32_t entry = open_.back() + 1; entry != 0; entry = nodes_[entry].next) {
    if (key_of(nodes_[entry]) == text) return true;
  }
  return false;
}

}  // namespace tessera::reader
