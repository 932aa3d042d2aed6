// SPDX-License-Identifier: Apache-2.0
#include "server/objects/object.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <functional>
#include <unordered_map>

#include "actors/capacity/state_hash.h"
#include "ingest/fields/timestamp.h"
#include "ingest/reader/reader.h"
#include "model/codec/json_text.h"
#include "server/journal/compress.h"

namespace tessera::live {
namespace {

using reader::Type;
using reader::Value;

constexpr std::size_t kPackedFrom = 1024;  // bytes; shorter bodies gain little
constexpr std::string_view kHex = "0123456789abcdef";

/// The last digits of `number` replace text[from, to).
void put_hex(std::uint64_t number, std::string& text, std::size_t from, std::size_t to) {
  for (; to > from; number >>= 4U) text[--to] = kHex[number & 15U];
}

/// It has no branch for each character, so it is faster than the loop that escapes.
bool needs_escapes(std::string_view text) {
  static constexpr auto kIsEscaped = [] {
    std::array<std::uint8_t, 256> table{};
    for (std::size_t c = 0; c < table.size(); ++c)
      table[c] = core::needs_escape(static_cast<char>(c)) ? 1 : 0;
    return table;
  }();
  unsigned found = 0;
  for (const char c : text) found |= kIsEscaped[static_cast<unsigned char>(c)];
  return found != 0;
}

constexpr std::string_view kNodeKey = R"("nodeName":")", kAfterNode = R"("}})";

/// Returns the length of Object::shared_body() in the body of a pod, or 0.
std::size_t shared_length(std::string_view body) {
  constexpr std::size_t kLongest = 16'384;
  if (body.size() > kLongest || !body.ends_with(kAfterNode) ||
      body.find("DaemonSet") == std::string_view::npos)
    return 0;
  body.remove_suffix(kAfterNode.size());
  const std::size_t length = body.find_last_of(R"("\)") + 1;
  const bool ends_with_node = body.substr(0, length).ends_with(kNodeKey) && length < body.size();
  return ends_with_node && body.find(kNodeKey.substr(1)) + kNodeKey.size() - 1 == length ? length
                                                                                         : 0;
}

/// Equal texts get the same copy, as long as this thread remembers it.
std::shared_ptr<const std::string> shared_copy(std::string_view text) {
  constexpr std::size_t kMostTexts = 256;
  thread_local std::unordered_map<std::string_view, std::shared_ptr<const std::string>> copies;
  if (const auto known = copies.find(text); known != copies.end()) return known->second;
  if (copies.size() == kMostTexts) copies.clear();
  auto copy = std::make_shared<const std::string>(text);
  copies.emplace(*copy, copy);
  return copy;
}

std::vector<Value> sorted_members(Value map) {
  std::vector<Value> members;
  members.reserve(map.size());
  for (Value v = map.first(); v; v = v.next()) members.push_back(v);
  std::sort(members.begin(), members.end(), [](Value a, Value b) { return a.key() < b.key(); });
  return members;
}

/// What a map is to Kubernetes, as far as its key tells.
enum class Holds : std::uint8_t { kAnything, kMetadata, kTexts };

Holds content_of(std::string_view key, Holds around) {
  if (key == "metadata") return Holds::kMetadata;
  const bool texts = around == Holds::kMetadata ? key == "labels" || key == "annotations"
                                                : key == "matchLabels" || key == "nodeSelector";
  return texts ? Holds::kTexts : Holds::kAnything;
}

void append_value(Value value, Holds holds, std::string& out);

void append_member(Value member, Holds around, std::string& out) {
  out += ',';
  append_string(member.key(), out);
  out += ':';
  if (around == Holds::kTexts && (member.is(Type::kNumber) || member.is(Type::kBool)))
    return append_string(member.text(), out);
  append_value(member, content_of(member.key(), around), out);
}

void append_scalar(Value value, std::string& out) {
  const std::string_view text = value.text();
  if (value.is(Type::kString)) return append_string(text, out);
  // Typed clients cannot read 16.0 as a count. A large number is a quantity, and keeps its
  // spelling.
  constexpr std::int64_t kLargestCount = 1'000'000;
  const auto whole =
      text.find_first_of(".eE") == std::string_view::npos ? std::nullopt : value.integer();
  if (whole && std::abs(*whole) <= kLargestCount) {
    out += std::to_string(*whole);
  } else {
    out += text.empty() ? "null" : text;
  }
}

void append_value(Value value, Holds holds, std::string& out) {
  const bool is_map = value.is(Type::kMap);
  if (!is_map && !value.is(Type::kSequence)) return append_scalar(value, out);
  const std::size_t begin = out.size();
  if (value.size() == 0) {
    out += ',';
  } else if (is_map) {
    for (const Value member : sorted_members(value)) append_member(member, holds, out);
  } else {
    for (Value v = value.first(); v; v = v.next()) append_value(v, Holds::kAnything, out += ',');
  }
  out[begin] = is_map ? '{' : '[';  // in place of the first comma
  out += is_map ? '}' : ']';
}

template <class Test>
bool is_all(Value value, Type container, Test test) {
  for (Value v = value.first(); v; v = v.next()) {
    if (!test(v)) return false;
  }
  return value.is(container);
}

/// What a field of ObjectMeta must be, if it is something else. Otherwise null.
const char* wrong_type(Value member) {
  const auto is_text = [](Value v) { return v.is(Type::kString); };
  const auto is_scalar = [](Value v) { return !v.is(Type::kMap) && !v.is(Type::kSequence); };
  const auto is_owner = [&](Value v) {
    return is_all(v, Type::kMap, [&](Value field) {
      const bool flag = field.key() == "controller" || field.key() == "blockOwnerDeletion";
      return field.is(Type::kNull) || (flag ? field.is(Type::kBool) : is_scalar(field));
    });
  };
  const std::string_view key = member.key();
  if (member.is(Type::kNull)) return nullptr;
  if (key == "labels" || key == "annotations")
    return is_all(member, Type::kMap, is_scalar) ? nullptr : "a map of texts";
  if (key == "finalizers")
    return is_all(member, Type::kSequence, is_text) ? nullptr : "a list of texts";
  if (key == "ownerReferences")
    return is_all(member, Type::kSequence, is_owner) ? nullptr : "a list of owner references";
  if (key == "deletionTimestamp")
    return ingest::parse_timestamp(member.text()) ? nullptr : "a time in RFC 3339";
  if (key == "deletionGracePeriodSeconds") return member.integer() ? nullptr : "a whole number";
  return (key == "generateName" || key == "selfLink") && !is_text(member) ? "a text" : nullptr;
}

}  // namespace

void append_string(std::string_view text, std::string& out) {
  out += '"';
  std::size_t from = 0;
  for (std::size_t i = needs_escapes(text) ? 0 : text.size(); i < text.size(); ++i) {
    if (!core::needs_escape(text[i])) continue;
    std::array<char, core::kLongestEscape> escape{};
    out.append(text, from, i - from)
        .append(escape.data(), core::write_escape(text[i], escape.data()));
    from = i + 1;
  }
  out.append(text, from) += '"';
}

std::string json_string(std::string_view text) {
  std::string out;
  append_string(text, out);
  return out;
}

void append_json(Value value, std::string& out) { append_value(value, Holds::kAnything, out); }

Result<Manifest> manifest_of(Value root) {
  const Value metadata = root["metadata"];
  if (!root.is(Type::kMap) || (metadata && !metadata.is(Type::kMap)))
    return fail(ErrorCode::kInvalidInput, "an object and its metadata must be maps");
  Manifest out;
  out.api_version = root["apiVersion"].text();
  out.kind = root["kind"].text();
  out.bound = !root["spec"]["nodeName"].text().empty();
  out.generate_name = metadata["generateName"].text();
  out.created = ingest::parse_timestamp(metadata["creationTimestamp"].text());
  for (const Value member : sorted_members(metadata)) {
    const std::string_view key = member.key();
    std::string* const own = key == "name"              ? &out.name
                             : key == "namespace"       ? &out.namespace_name
                             : key == "uid"             ? &out.uid
                             : key == "resourceVersion" ? &out.version
                                                        : nullptr;
    if (own != nullptr) {
      if (member.is(Type::kMap) || member.is(Type::kSequence))
        return fail(ErrorCode::kInvalidInput, "metadata." + std::string(key) + " must be a text");
      *own = member.text();
    } else if (key != "creationTimestamp" && key != "generation" && key != "managedFields") {
      append_member(member, Holds::kMetadata, out.body.metadata);
      if (const char* right = wrong_type(member))
        out.malformed.push_back({ErrorCode::kInvalidInput,
                                 std::string("must be ") + right,
                                 {"", 0, 0, "", "metadata." + std::string(key)}});
    }
  }
  for (const Value member : sorted_members(root)) {
    const std::string_view key = member.key();
    if (key != "apiVersion" && key != "kind" && key != "metadata")
      append_member(member, Holds::kAnything, key == "status" ? out.body.status : out.body.spec);
  }
  return out;
}

void Object::set_sizes(const std::array<std::size_t, 3>& sizes) {
  for (std::size_t i = 0; i < sizes.size(); ++i) sizes_[i] = static_cast<std::uint32_t>(sizes[i]);
  shared_ = nullptr;
}

void Object::pack(std::string_view plain) {
  hash_ = core::text_hash(plain);
  if (const std::size_t length = kind == &pod_kind() ? shared_length(plain) : 0; length > 0) {
    shared_ = shared_copy(plain.substr(0, length));
    packed_ = plain.substr(length, plain.size() - length - kAfterNode.size());
  } else {
    packed_ = size() < kPackedFrom ? std::string(plain) : compress(plain);
  }
}

void Object::append_plain(std::string& out) const {
  if (shared_) {
    out.append(*shared_).append(packed_).append(kAfterNode);
  } else if (size() < kPackedFrom) {
    out += packed_;
  } else {
    out += decompress(packed_).value();
  }
}

void Object::set_body(const Body& body) {
  set_sizes({body.metadata.size(), body.spec.size(), body.status.size()});
  std::string plain;
  plain.reserve(size() + 2);
  pack(plain.append(body.metadata).append("}").append(body.spec).append(body.status).append("}"));
}

bool Object::set_body(std::string_view text, const std::array<std::size_t, 3>& sizes) {
  set_sizes(sizes);
  if (*std::max_element(sizes.begin(), sizes.end()) > text.size() || size() + 2 > text.size())
    return false;
  pack(text.substr(text.size() - size() - 2));
  return true;
}

std::string_view Object::compressed_body() const {
  return shared_ || size() < kPackedFrom ? std::string_view() : packed_;
}

bool Object::set_compressed_body(std::string bytes, const std::array<std::size_t, 3>& sizes,
                                 std::uint64_t hash) {
  packed_ = std::move(bytes);
  set_sizes(sizes);
  hash_ = hash;
  return size() >= kPackedFrom;
}

Body Object::body() const {
  std::string plain;
  append_plain(plain);
  return {plain.substr(0, sizes_[0]), plain.substr(sizes_[0] + 1, sizes_[1]),
          plain.substr(sizes_[0] + 1 + sizes_[1], sizes_[2])};
}

std::string Object::text(std::uint64_t shown_version) const {
  std::string out;
  out.reserve(size() + 320);
  append_string(api_version, out += R"({"apiVersion":)");
  append_string(kind->kind, out += R"(,"kind":)");
  append_string(name, out += R"(,"metadata":{"name":)");
  if (!namespace_name.empty()) append_string(namespace_name, out += R"(,"namespace":)");
  append_string(uid, out += R"(,"uid":)");
  if (shown_version > 0)
    append_string(std::to_string(shown_version), out += R"(,"resourceVersion":)");
  (out += R"(,"generation":)") += std::to_string(generation);
  append_string(ingest::timestamp_text(created), out += R"(,"creationTimestamp":)");
  append_plain(out);
  return out;
}

Result<void> for_each_value(std::string_view text,
                            const std::function<void(const reader::Object&)>& take) {
  return for_each_value_while(text, [&](const reader::Object& each) {
    take(each);
    return true;
  });
}

/// The reader lets an exception of its sink through, and has no other way to stop.
Result<void> for_each_value_while(std::string_view text,
                                  const std::function<bool(const reader::Object&)>& take) {
  struct Stop : std::exception {};
  struct Each : reader::Sink {
    void object(const reader::Object& object) override {
      if (!(*to)(object)) throw Stop();
    }
    void error(Error error) override {
      result = fail(std::move(error));
      throw Stop();
    }
    const std::function<bool(const reader::Object&)>* to = nullptr;
    Result<void> result;
  } sink;
  sink.to = &take;
  try {
    reader::read_text(text, "body", {}, sink);
  } catch (const Stop&) {
    return sink.result;
  }
  return {};
}

std::string new_uid(std::int64_t now, std::uint64_t seq, std::uint64_t write) {
  std::string uid = "00000000-0000-8000-8000-000000000000";
  put_hex(static_cast<std::uint64_t>(now / 1'000'000'000), uid, 0, 8);
  put_hex(seq >> 24U, uid, 9, 13);
  put_hex(seq >> 12U, uid, 15, 18);
  put_hex(seq, uid, 20, 23);
  put_hex(write, uid, 24, 30);
  return uid;
}

std::string uid_behind(std::string uid, std::uint64_t number) {
  constexpr std::size_t kDigits = 6;
  put_hex(number, uid, uid.size() - kDigits, uid.size());
  return uid;
}

}  // namespace tessera::live
