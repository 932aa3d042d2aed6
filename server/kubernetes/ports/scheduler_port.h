// SPDX-License-Identifier: Apache-2.0
// SchedulerPort: the interface through which the connector reaches the scheduler. The program uses
// a Service, and the simulation uses an Intake. Commits come back through Connector::take().
//
// Any thread may call. Each `done` is called once, on any thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "server/service/intake.h"
#include "server/views/summary.h"

namespace tessera::kubernetes {

class SchedulerPort {
 public:
  using Texts = server::Summaries;

  virtual ~SchedulerPort() = default;

  /// Returns the objects that the scheduler has recovered from its journal.
  virtual std::vector<api::Item> recovered() = 0;
  /// Returns the settings and definitions at the start, or null if a commit will bring them.
  virtual std::shared_ptr<const server::Basis> basis() = 0;
  /// Says why the scheduler cannot work, or returns an empty text.
  virtual std::string trouble() = 0;

  // Service describes these three.
  virtual void write(std::vector<api::Write> writes, std::size_t bytes,
                     std::function<void(server::Results)> done) = 0;
  virtual void order(std::vector<core::Order> orders, std::optional<server::Visibility> lead,
                     std::function<void(bool)> done) = 0;
  virtual void summarize(std::set<std::string> keys, std::function<void(Texts)> done) = 0;
};

}  // namespace tessera::kubernetes
