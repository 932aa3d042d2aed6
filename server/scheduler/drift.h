// SPDX-License-Identifier: Apache-2.0
// Drift: where this program derives something else from a journal's objects than the program that
// wrote it. The recorded rows always stand (docs/internals/journal.md). For Scheduler::recover().
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "server/objects/object_store.h"

namespace tessera::server {

class Drift {
 public:
  /// The turn has a row of this object.
  void note_object(const live::ObjectPtr& object);
  /// The turn's derived hash is not the recorded one.
  void begin() { differs_ = true; }
  /// Before a row replaces or ends that gang. `recorded`: null for an end.
  void note_gang(const std::string& key, const core::WorkloadState* recorded,
                 const live::WorkloadStore& gangs);
  /// At a boundary: a gang that changed without a row goes back to what it was.
  void end_turn(live::ObjectStore& objects);

  /// Lines for the log.
  std::vector<std::string> lines() const;

 private:
  void name(const std::string& key);

  bool differs_ = false, named_ = false;  // in this turn
  bool more_ = false;
  std::vector<live::ObjectPtr> objects_;  // the first ones of this turn
  std::set<std::string> recorded_;        // gangs with a row in this turn
  std::set<std::string> suspects_;        // of turns in which no gang differs
  std::set<std::string> names_;           // keys of objects
};

}  // namespace tessera::server
