// SPDX-License-Identifier: Apache-2.0
// Manifest: an object as a client sent it. Object: an object as the server keeps it.
//
// Both hold canonical JSON: no white space, keys in byte order below the top level, counts as
// integers, labels and annotations as texts. So equal content is equal text. An Object never
// changes once it is shared, and a long body is compressed. Usable on any thread.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/document/sink.h"
#include "model/document/value.h"
#include "server/objects/api_kind.h"

namespace tessera::live {

/// The text of an object without the fields that the server owns. Each part is a run of
/// `,"key":value`.
struct Body {
  std::string metadata;  // labels, annotations, owners, ...
  std::string spec;      // all other keys of the top level
  std::string status;

  std::size_t size() const { return metadata.size() + spec.size() + status.size(); }
  friend bool operator==(const Body&, const Body&) = default;
};

struct Manifest {
  std::string api_version, kind, namespace_name, name, generate_name, uid, version;
  std::optional<std::int64_t> created;
  bool bound = false;  // it has spec.nodeName
  Body body;
  std::vector<Error> malformed;  // metadata that typed clients could not read
  /// If the sender keeps the labels of a node, the server shares them instead of an equal copy.
  topology::Labels kept_labels = {};
};

/// Fails if `root` or its metadata is no map, or a name is no text.
Result<Manifest> manifest_of(reader::Value root);

class Object {
 public:
  const ApiKind* kind = nullptr;
  std::string api_version, namespace_name, name, uid;
  std::int64_t created = 0, generation = 1;  // the first: nanoseconds since the epoch
  std::uint64_t version = 0;                 // number of its row in the journal

  void set_body(const Body& body);
  Body body() const;
  /// Of the three parts of the body.
  std::array<std::size_t, 3> sizes() const { return {sizes_[0], sizes_[1], sizes_[2]}; }
  std::size_t size() const { return sizes_[0] + sizes_[1] + sizes_[2]; }
  /// The whole object. `shown_version`: its resourceVersion; 0: none.
  std::string text(std::uint64_t shown_version = 0) const;
  /// Takes the body from a text() with these sizes. False: they do not fit.
  bool set_body(std::string_view text, const std::array<std::size_t, 3>& sizes);
  /// The body as it is kept, if that is compressed. Otherwise empty.
  std::string_view compressed_body() const;
  /// Undoes compressed_body(). False: a body of these sizes is not kept compressed.
  bool set_compressed_body(std::string bytes, const std::array<std::size_t, 3>& sizes,
                           std::uint64_t hash);

  /// The pods of a DaemonSet share their body up to the name of the node, which ends it. This
  /// returns that part, or null for any other object.
  const std::shared_ptr<const std::string>& shared_body() const { return shared_; }
  /// This needs a shared body.
  std::string_view node_name() const { return packed_; }

  std::string key() const { return kind->key(namespace_name, name); }
  std::uint64_t body_hash() const { return hash_; }

 private:
  void set_sizes(const std::array<std::size_t, 3>& sizes);
  void pack(std::string_view plain);
  void append_plain(std::string& out) const;

  std::shared_ptr<const std::string> shared_;
  std::string packed_;
  std::array<std::uint32_t, 3> sizes_{};
  std::uint64_t hash_ = 0;
};
using ObjectPtr = std::shared_ptr<const Object>;

/// `text` as a JSON string.
std::string json_string(std::string_view text);
void append_string(std::string_view text, std::string& out);
void append_json(reader::Value value, std::string& out);
/// Parses JSON or YAML and hands over each object. Returns the first fault.
Result<void> for_each_value(std::string_view text,
                            const std::function<void(const reader::Object&)>& take);
/// The same, but reading stops when `take` returns false.
Result<void> for_each_value_while(std::string_view text,
                                  const std::function<bool(const reader::Object&)>& take);

/// A uid that sorts by `seq`, then by `write`, the place in a batch. `now` never goes back.
std::string new_uid(std::int64_t now, std::uint64_t seq, std::uint64_t write);
/// A uid that sorts behind one of new_uid(), and before the next of these. `number`: from 1.
std::string uid_behind(std::string uid, std::uint64_t number);

}  // namespace tessera::live
