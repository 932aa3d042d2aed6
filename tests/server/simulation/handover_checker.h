// SPDX-License-Identifier: Apache-2.0
// HandoverChecker: a Job may count as a successor only by the rules of docs/guide/long-jobs.md.
//
// It reads only the objects of the API server, and shares no code with the scheduler.
#pragma once

#include "tests/server/simulation/network.h"

namespace tessera::simulation {

inline constexpr const char* kRunLabel = "tessera.dev/run";

class HandoverChecker {
 public:
  HandoverChecker(Network& network, std::int64_t window);

 private:
  struct End {
    std::int64_t pods = 0;
    std::int64_t known_by = INT64_MAX;  // Any leader has heard of it by this time.
    std::string taker = {};             // This is the uid of a Job.
  };

  void follow(const std::string& resource, const Json& before, const Json& after);
  void note_end(const Json& job);
  void await_leader(const std::shared_ptr<End>& end, std::int64_t time);
  void check_successor(const Json& job);

  Network& network_;
  const std::int64_t window_;
  std::map<std::string, std::int64_t> waits_since_;                // by the uid of a Job
  std::set<std::string> have_run_;                                 // These are uids too.
  std::map<std::string, std::vector<std::shared_ptr<End>>> ends_;  // by run
};

}  // namespace tessera::simulation
