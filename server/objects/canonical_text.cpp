// SPDX-License-Identifier: Apache-2.0
#include "server/objects/canonical_text.h"

#include <rapidjson/reader.h>

#include "ingest/reader/limits.h"

namespace tessera::live {
namespace {

/// This follows the text, since the parser does not say where it has found a boolean.
constexpr std::string_view kBooleans("\0truefalse", 10);

// NOLINTBEGIN(readability-identifier-naming): RapidJSON calls these names.
class Builder : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, Builder> {
 public:
  Builder(reader::Document& out, std::uint32_t kept_depth, std::uint32_t deepest,
          std::string_view booleans)
      : out_(out),
        booleans_(booleans),
        deepest_(deepest),
        most_depth_(kept_depth),
        kept_depth_(kept_depth) {}

  bool Null() { return add(reader::Type::kNull, ""); }
  bool Bool(bool value) {
    return add(reader::Type::kBool, value ? booleans_.substr(1, 4) : booleans_.substr(5));
  }
  bool RawNumber(const char* text, unsigned size, bool) {
    return add(reader::Type::kNumber, {text, size});
  }
  bool String(const char* text, unsigned size, bool) {
    return add(reader::Type::kString, {text, size});
  }
  bool Key(const char* text, unsigned size, bool) {
    if (depth_ > kept_depth_) return true;
    out_.key({text, size}, next());
    // Half of a pod is its managedFields.
    const bool skips = most_depth_ != UINT32_MAX && std::string_view(text, size) == "managedFields";
    kept_depth_ = skips ? depth_ : most_depth_;
    return true;
  }
  bool StartObject() { return begin(reader::Type::kMap); }
  bool StartArray() { return begin(reader::Type::kSequence); }
  bool EndObject(unsigned) { return end(); }
  bool EndArray(unsigned) { return end(); }

 private:
  /// Places only keep the parts in order.
  reader::Position next() { return {1, ++parts_}; }
  bool add(reader::Type type, std::string_view text) {
    if (depth_ <= kept_depth_) out_.scalar(type, text, next());
    return true;
  }
  bool begin(reader::Type type) {
    if (depth_ >= kept_depth_) return add(reader::Type::kNull, ""), ++depth_ < deepest_;
    out_.begin(type, next());
    return ++depth_ < reader::Limits().max_depth;
  }
  bool end() {
    if (depth_-- > kept_depth_) return true;
    out_.end();
    kept_depth_ = most_depth_;
    return true;
  }

  reader::Document& out_;
  const std::string_view booleans_;
  const std::uint32_t deepest_, most_depth_;
  std::uint32_t kept_depth_;  // a map or list in one of this depth becomes null
  std::uint32_t depth_ = 0, parts_ = 0;
};
// NOLINTEND(readability-identifier-naming)

template <unsigned kMoreFlags>
bool parse_in_place(std::string& text, reader::Document& out, std::uint32_t kept_depth) {
  constexpr unsigned kFlags = rapidjson::kParseInsituFlag | rapidjson::kParseNumbersAsStringsFlag;
  const std::size_t size = text.size();
  char* const first = out.adopt(std::move(text.append(kBooleans)));
  Builder builder(out, kept_depth, kMoreFlags == 0 ? reader::Limits().max_depth : UINT32_MAX,
                  {first + size, kBooleans.size()});
  rapidjson::InsituStringStream stream(first);
  return !rapidjson::Reader().Parse<kFlags | kMoreFlags>(stream, builder).IsError();
}

}  // namespace

bool read_canonical(std::string text, reader::Document& out) {
  return parse_in_place<0>(text, out, UINT32_MAX);
}

/// The recursive parser is faster, but gives up on a text that is nested deeply.
bool read_shallow(std::string text, reader::Document& out) {
  const std::uint32_t kept_depth = reader::Limits().max_depth / 2;
  std::string copy;
  copy.reserve(text.size() + kBooleans.size());
  return parse_in_place<0>(copy.append(text), out, kept_depth) ||
         parse_in_place<rapidjson::kParseIterativeFlag>(text, out, kept_depth);
}

}  // namespace tessera::live
