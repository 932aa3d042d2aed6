// SPDX-License-Identifier: Apache-2.0
// BatchSender: sends the objects of files or of a stream to a server, and prints what became of
// each.
//
// Main thread only. A batch is one instant of the server, and has at most 4,096 objects. An object
// that cannot be read or is refused is an error; the others are sent.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "app/client/remote.h"
#include "app/console/messages.h"
#include "model/document/sink.h"

namespace tessera::app {

struct SendOptions {
  std::string namespace_name;    // of objects that name none
  std::string format = "table";  // name, json
  bool deletes = false, dry_run = false, facts = false, force = false, strict = false;
  bool prunes = false;
  bool absent_is_fine = false;  // for a deletion
};

class BatchSender : private reader::Sink {
 public:
  BatchSender(Remote& remote, SendOptions options, Messages& messages, ExitCode& exit)
      : remote_(remote), options_(std::move(options)), messages_(messages), exit_(exit) {}

  void read_path(const std::string& path);
  /// JSON values, one after the other, until the file ends. Sends whenever the file pauses.
  void read_stream(int file);
  /// One object as JSON. `place` names it in messages.
  void add(const std::string& object, bool deletes, std::string place);
  /// The names of the server's objects of that kind, in the namespace of the options or else in
  /// all.
  api::Json stored(const RemoteKind& kind);
  /// Only with `prunes`.
  bool has_read(const RemoteKind& kind) const;
  /// Deletes those of `stored` that were not read. Only with `prunes`, and after finish().
  void prune(const RemoteKind& kind, const api::Json& stored);
  /// Sends the rest.
  void finish();

 private:
  void object(const reader::Object& object) override;
  void error(Error error) override;
  bool plain_text(std::string_view text, std::string_view file) override;
  void send();
  void tell(const api::Json& result, const std::string& place);

  Remote& remote_;
  const SendOptions options_;
  Messages& messages_;
  ExitCode& exit_;
  std::string body_;
  std::vector<std::string> places_;  // file:line of each object of the body
  std::size_t objects_ = 0;
  std::set<std::string> sent_;  // if it prunes: kind, namespace and name
};

}  // namespace tessera::app
