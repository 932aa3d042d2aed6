// SPDX-License-Identifier: Apache-2.0
// Start here. Write: one request to change an object. check_write() decides whether it may be done,
// and turns it into changes for ObjectStore.
//
// Requests may be refused, facts only if they cannot be read (docs/internals/journal.md). Called by
// the owner of the objects, while the engine stands still. Changes no object and no gang.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/api_error.h"
#include "server/api/item.h"
#include "server/api/patch.h"
#include "server/objects/object_store.h"

namespace tessera::api {

/// A new object, and what it says alone.
struct ReadObject {
  std::shared_ptr<live::Object> object;
  live::Probe probe;
  bool fact = false;
  std::uint64_t edition = 0;  // of its reader
};

struct Write {
  /// kApply creates or replaces.
  enum class Verb : std::uint8_t { kCreate, kReplace, kApply, kPatch, kDelete };

  Verb verb = Verb::kApply;
  /// kPatch: the names only. kDelete: the names, and uid and version if they must match.
  live::Manifest manifest = {};
  PatchType patch_type = PatchType::kMerge;
  std::string patch = {};  // JSON
  bool only_status = false, dry_run = false, facts = false, force = false;
  bool strict = false;  // fieldValidation=Strict
  bool by_operator = true;
  std::vector<std::string> warnings = {};  // about the text of the request

  // The server sets these.
  std::string uid = {};   // for the object, if it is new
  std::int64_t time = 0;  // the same; nanoseconds since the epoch
  std::shared_ptr<ReadObject> ahead = {};
  bool allows_load_test = false;  // also beside real work
};

/// What a write came to.
struct Written {
  enum class Result : std::uint8_t { kCreated, kChanged, kUnchanged, kDeleted };
  Result result = Result::kUnchanged;
  Item item = {};
  std::vector<std::string> warnings = {};
  std::string fault = {};  // of a fact that is kept but makes no gang: why
  bool stored = false;     // the item was created or changed, and it was no dry run
  bool released = false;   // the item was deleted, and a gang of it held an admission
  std::vector<std::string> provisional =
      {};                                 // Other objects of its batch may answer these warnings.
  std::vector<std::string> ignored = {};  // These warnings do not keep the object from running.
};

/// All other writes wait while a turn derives its gangs. So once its objects make this many beyond
/// one each, it takes no further job.
inline constexpr std::size_t kMostReplicasInTurn = 20'000;

struct WriteBounds {
  std::size_t object_bytes = std::size_t{1} << 20U, total_bytes = std::size_t{4} << 30U;
};

struct Checked {
  Written written;
  /// The first becomes row `seq`. Any others delete what goes with it.
  std::vector<live::Change> changes = {};
  live::Probe probe = {};
};

Answer<Checked> check_write(live::ObjectStore& objects, Write write, const WriteBounds& bounds,
                            std::uint64_t seq);

/// Drops the warnings that no longer hold once the definitions and claims of the batch are in
/// force.
void review_warnings(live::ObjectStore& objects, std::vector<Answer<Written>>& batch);

/// Sets `write.ahead` if the write would make a new object, so that check_write() need not read it.
/// It does not look at the objects: threads may call it at any time, each with a reader of its own.
/// `is_stored` may be out of date.
using IsStored = std::function<bool(const live::ApiKind&, const live::Manifest&)>;
void read_ahead(live::FamilyReader& reader, Write& write, const WriteBounds& bounds,
                const IsStored& is_stored);

/// Empty: there is none.
Item find_item(live::ObjectStore& objects, const live::ApiKind& kind,
               const std::string& namespace_name, const std::string& name);

/// The writes of a text of objects: YAML or JSON, lists and watch events too. Each is `like` with
/// the object. 400 if any part is malformed; 413 if there are more than `most`.
Answer<std::vector<Write>> writes_of(std::string_view text, const Write& like,
                                     std::size_t most = SIZE_MAX);

}  // namespace tessera::api
