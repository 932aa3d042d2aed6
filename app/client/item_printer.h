// SPDX-License-Identifier: Apache-2.0
// ItemPrinter: prints what a server lists, in the forms of kubectl's -o.
//
// Main thread only. JSON and YAML leave as they come, unless they are sorted.
#pragma once

#include <memory>
#include <string>

#include "app/client/remote.h"

namespace tessera::app {

struct PrintOptions {
  std::string format = "table";  // wide, json, yaml, name, custom-columns=TITLE:.path,...
  std::string sort_by = {};      // ".metadata.name"
  bool headers = true, namespaces = false;
  bool alone = false;  // JSON and YAML: each object by itself, not in a List
  bool kinds = false;  // a table has the kind before each name
};

class ItemPrinter {
 public:
  /// Throws UsageError if the format or a path cannot be read.
  explicit ItemPrinter(PrintOptions options);
  ~ItemPrinter();

  /// Sets what the request must ask for.
  void prepare(http::Request& request) const;
  /// An object, a list or a table.
  void add(const RemoteKind& kind, api::Json& answer);
  /// Prints what was added. Returns the number of objects so far. More may be added afterwards: a
  /// table keeps its columns.
  std::size_t flush();

 private:
  class State;
  std::unique_ptr<State> state_;
};

std::string yaml_of(const api::Json& json);

}  // namespace tessera::app
