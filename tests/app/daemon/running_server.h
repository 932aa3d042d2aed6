// SPDX-License-Identifier: Apache-2.0
// RunningServer: `tessera serve` in another process, on a scratch folder and an address of its own.
//
// It waits for the server's lines on stderr, never for a time.
#pragma once

#include <sys/types.h>

#include <cstdio>
#include <string>
#include <vector>

#include "server/api/api_json.h"
#include "server/http/client.h"
#include "tests/app/run_tessera.h"

namespace tessera::app_test {

/// JSON lines: nodes n0, n1, ... of 4 GPUs in racks of four; and a Job of pods in one rack.
std::string rack_nodes(int count);
std::string rack_job(const std::string& name, int pods, int gpus = 4,
                     const std::string& mark = "0");

class RunningServer {
 public:
  /// `server`: more keys of that map, each after a comma. `rest`: more lines of the configuration.
  explicit RunningServer(const std::string& server = "", const std::string& rest = "");
  ~RunningServer();

  void configure(const std::string& server, const std::string& rest) const;
  /// False: it ended before it was ready. `command`: in place of `tessera serve`.
  bool start(std::vector<std::string> command = {});
  /// False: it ended without such a line.
  bool await_line(const std::string& words);
  void signal(int number) const;
  /// Waits for the end. Returns the exit code, or 128 + the signal.
  int end(int signal_number);

  /// Code 0: no answer came.
  http::Response call(const http::Request& request) const;
  api::Json get(const std::string& path) const;
  /// `tessera` with these arguments and --server.
  Answer run(std::vector<std::string> arguments, const std::string& input = "") const;

  const Scratch scratch;
  const std::string host, config = scratch.path("config.yaml"), data = scratch.path("data");
  http::Target target{host + ":7272"};
  std::string log;  // the lines that were read

 private:
  pid_t pid_ = 0;
  std::FILE* stderr_ = nullptr;
};

}  // namespace tessera::app_test
