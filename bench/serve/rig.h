// SPDX-License-Identifier: Apache-2.0
// What the measurements of the server share: objects, a Service in this process, and the program
// `tessera serve` in another.
//
// Racks have 18 trays of 4 GPUs, and 8 racks are a zone. Any refusal ends the program.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "server/http/client.h"
#include "server/service/service.h"

namespace tessera::bench {

using Writes = std::vector<api::Write>;

std::string node_name(int i);
/// One line of JSON each. `images`: bytes of a list of images, as real nodes have it.
std::string node_text(int i, std::size_t images = 0);
/// Topology, flavor, ClusterQueue and LocalQueue.
std::string queues_text();
/// 8 pods in one rack, with a label value of its own.
std::string job_text(std::uint64_t i, int gpus = 1);
std::string pod_text(std::uint64_t job, const std::string& node);
Writes writes_of(const std::string& text, api::Write::Verb verb = api::Write::Verb::kApply);

[[noreturn]] void give_up(const std::string& why);
double seconds_now();
/// Of all threads of this process.
double processor_seconds();
double quantile(std::vector<double> values, double share);
/// Bytes of a process; 0: of this one.
double resident(pid_t pid = 0);
/// One line of the table. `target`: "at least 10000"; empty: none.
void report(const std::string& what, double value, const std::string& unit, double least = 0,
            double most = 0);

class InProcess {
 public:
  /// Recovers from what the folder holds.
  explicit InProcess(const std::string& folder, const std::string& profile = "default");

  /// Waits while more than `window` requests are open.
  void send(Writes writes, int window = 0, std::function<void()> done = {});
  void drain() { send({}); }
  /// Nodes, queues, and jobs 0 to `jobs`.
  void load(int nodes, int jobs, std::size_t images = 0);
  /// The same Job as job_text(), without parsing.
  api::Write job(std::uint64_t i, bool deletes = false) const;
  server::Service& service() { return *service_; }
  std::size_t admitted() const;
  /// Seconds of each commit since the last call.
  std::vector<double> take_commits();
  /// Those that were finished so far.
  int snapshots() const { return snapshots_; }
  /// After a load: until a quiet server has stored all of it.
  void await_snapshot();

 private:
  std::mutex mutex_;
  std::condition_variable answered_;
  int open_ = 0;
  std::atomic<int> snapshots_ = 0;
  double commit_began_ = 0;
  std::vector<double> commits_;
  api::Write job_ = writes_of(job_text(0))[0];
  std::unique_ptr<server::Service> service_;
};

class Program {
 public:
  /// Returns when it is ready.
  Program(const std::string& binary, const std::string& folder);
  /// kill -9
  ~Program();

  static http::Target target();
  static void post(http::Client& client, const std::string& path, std::string body);
  pid_t pid() const { return pid_; }

 private:
  pid_t pid_;
};

}  // namespace tessera::bench
