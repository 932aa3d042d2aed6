// SPDX-License-Identifier: Apache-2.0
// Start here. Service: the running scheduler without HTTP (docs/guide/server.md).
//
//   write() -> [ intake ] -> parcel -> [ journal ] -> catalogue, effects, answers
//
// The actor `intake` owns the objects and feeds the engine. The actor `journal` owns the store. The
// actor `saver` writes snapshots out, and `survey` explains and counts on copies. Any thread may
// call. Each `done` is called once, on any thread, and must not wait. Nothing is shown or answered
// before it is durable.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "server/journal/journal.h"
#include "server/service/intake.h"
#include "server/service/shared_state.h"
#include "server/views/overview.h"
#include "server/views/survey.h"

namespace tessera::server {

class Service {
 public:
  /// Recovers from `store`, which has not been read, and starts the engine. Errors: those of
  /// Journal.
  static Result<std::unique_ptr<Service>> start(std::unique_ptr<Journal> store, const Setup& setup,
                                                const config::ServerSettings& settings,
                                                ServiceOptions options);
  /// Without stop(), what is not durable is lost, as in a crash. The courier must hold nothing.
  ~Service();

  /// One instant. `bytes`: of the request. 429 or 503 at once if the journal is behind or fails.
  void write(std::vector<api::Write> writes, std::size_t bytes, std::function<void(Results)> done);
  /// For the Kubernetes connector. With `lead`, a standby begins to place gangs after the orders.
  /// `done` gets false if the journal could not be written.
  void order(std::vector<core::Order> orders, std::optional<Visibility> lead,
             std::function<void(bool)> done);

  /// Returns when they are in force.
  void reload(const Setup& setup, const config::ServerSettings& settings);
  void note_refused_reload();
  void snapshot(std::function<void(std::shared_ptr<Snapshot>)> done);
  /// As Journal::rows().
  void rows(std::uint64_t from, std::size_t most, std::function<void(Result<Rows>)> done);
  /// As Survey::explain(). 429 if many wait.
  void explain(const std::string& key, bool json,
               std::function<void(api::Answer<std::string>)> done);
  /// As Survey::summarize(). 429 if many wait.
  void summarize(std::set<std::string> keys, std::function<void(api::Answer<Summaries>)> done);
  /// As Survey::reasons(). 429 if many wait.
  void judge(std::function<void(api::Answer<Summaries>)> done);
  /// As Survey::preview_drain(). 429 if many wait.
  void preview_drain(DrainQuestion question, std::function<void(api::Answer<std::string>)> done);
  /// As Overview::answer(). 429 if many wait.
  void overview(OverviewQuestion question, std::function<void(api::Answer<std::string>)> done);
  /// `done` gets a function that makes the text.
  void metrics(std::function<void(std::function<std::string()>)> done);

  const WatchCache& catalogue() const;
  Metrics& meters();
  /// Every change that was taken is decided and durable.
  bool settled() const;
  bool writable() const;
  /// Its objects come from a Kubernetes cluster, and no client may change them.
  bool mirrors_cluster() const;
  /// Ends the last turn and stores a snapshot. No call may follow. False: not all is durable.
  bool stop();

 private:
  class State;
  explicit Service(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace tessera::server
