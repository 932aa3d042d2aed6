// SPDX-License-Identifier: Apache-2.0
// Kills and power cuts under load. The clients keep the ledger. `make crash` runs 500 of each.
//
// The kills come at random moments and at failpoints, including during startup and around each
// commit of a preemption. A power cut drops, truncates and reorders unsynced writes. Two deliberate
// bugs must be detected: synchronous=OFF, and a response before the commit.
#include <gtest/gtest.h>

#include <atomic>
#include <csignal>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <random>
#include <set>
#include <thread>

#include "tests/app/daemon/running_server.h"
#include "tests/support/soak.h"

namespace tessera::app_test {
namespace {

constexpr const char* kAllWorkloads = "/apis/kueue.x-k8s.io/v1beta1/workloads";
constexpr const char* kJobsPath = "/apis/batch/v1/namespaces/default/jobs";

struct CrashFigures {
  int crashes = 0, acknowledged = 0, lost = 0, double_booked = 0;
  std::size_t admissions = 0;
};

class CrashRun {
 public:
  CrashRun(bool power, std::string bug, unsigned seed)
      : power_(power), bug_(std::move(bug)), random_(seed) {
    server_.configure(
        ", limits: {requestsPerSecond: 1000000}",
        "store: {dataDir: " + server_.data + ", snapshotInterval: 20ms, retainJournal: 100ms}\n");
  }

  /// Ends early when something is lost.
  CrashFigures run(int crashes) {
    for (; figures_.crashes < crashes && figures_.lost == 0; ++figures_.crashes) {
      constexpr std::array kPoints = {"append",  "durable", "answered", "snapshot",
                                      "compact", "none",    "none",     "none"};
      const std::string point = power_ ? "power" : kPoints[random_() % kPoints.size()];
      const std::size_t most = power_ ? 1500 : point == "snapshot" || point == "compact" ? 3 : 60;
      // One of five comes early, often while the server starts.
      if (start(point, 1 + random_() % (random_() % 5 == 0 ? 1 + most / 40 : most)) && audit())
        load(point == "none" ? 1 + static_cast<int>(random_() % 150) : 2000);
      if (server_.end(SIGKILL) != 128 + SIGKILL) ++figures_.lost, fault_ = server_.log;
    }
    if (figures_.lost == 0 && !(start("none", 0) && audit())) ++figures_.lost, fault_ = server_.log;
    figures_.admissions = ever_seen_.size();
    std::printf(
        "%d %s, %d acknowledged changes, %zu admissions seen: %d lost, %d double-booked\n%s",
        figures_.crashes, power_ ? "power cuts" : "kills", figures_.acknowledged,
        figures_.admissions, figures_.lost, figures_.double_booked, fault_.c_str());
    return figures_;
  }

 private:
  bool start(const std::string& point, std::size_t count) {
    return server_.start(
        {TESSERA_CRASH_SERVER, server_.config, point, std::to_string(count), bug_});
  }

  /// Three clients write and one looks, until the server is dead. It is killed after so many
  /// answers.
  void load(int answers) {
    if (!has_nodes_)
      has_nodes_ =
          server_.call({"POST", "/apis/tessera.dev/v1alpha1/batch", {}, rack_nodes(32)}).code ==
          200;
    answers_left_ = answers;
    std::vector<std::jthread> clients;
    for (std::size_t i = 0; i < ledgers_.size(); ++i)
      clients.emplace_back([this, i, seed = random_()] { write(i, std::mt19937(seed)); });
    for (api::Json list; !(list = server_.get(kAllWorkloads)).is_null();) {
      for (const api::Json& each : list["items"]) {
        if (api::at(each, "status.admission").is_null()) continue;
        seen_[api::text_at(each, "metadata.uid")] = {api::text_at(each, "metadata.name"),
                                                     api::text_at(each, "status.admission")};
        ever_seen_.insert(api::text_at(each, "metadata.uid"));
      }
    }
  }

  void write(std::size_t client, std::mt19937 random) {
    auto& ledger = ledgers_[client];
    for (http::Client link(server_.target);;) {
      auto job =
          std::next(ledger.begin(),
                    ledger.empty() ? 0 : static_cast<std::ptrdiff_t>(random() % ledger.size()));
      const std::string mark = std::to_string(++marks_);
      http::Request request{"POST", kJobsPath};
      if (random() % 24 >= ledger.size()) {
        job = ledger.emplace("j" + mark, std::set<std::string>{""}).first;
        request.body =
            rack_job(job->first, 1 + static_cast<int>(random() % 4), 1 << random() % 3, mark);
      } else {
        request = {random() % 3 == 0 ? "PATCH" : "DELETE",
                   kJobsPath + ("/" + job->first),
                   {},
                   R"({"metadata":{"labels":{"mark":")" + mark + "\"}}}",
                   "application/merge-patch+json"};
      }
      const std::string after = request.method == "DELETE" ? "" : mark;
      job->second.insert(after);
      const auto answer = link.call(request);
      if (!answer) return;
      EXPECT_LT(answer->code, 300) << answer->body;
      job->second = {after};
      if (after.empty()) ledger.erase(job);
      if (const std::lock_guard lock(mutex_); ++figures_.acknowledged, --answers_left_ == 0)
        server_.signal(SIGKILL);
    }
  }

  /// False: the server died meanwhile.
  bool audit() {
    const api::Json jobs = server_.get(kJobsPath), workloads = server_.get(kAllWorkloads);
    if (jobs.is_null() || workloads.is_null()) return false;
    std::map<std::string, std::string> marks;
    for (const api::Json& each : jobs["items"])
      marks[api::text_at(each, "metadata.name")] = api::text_at(each, "metadata.labels.mark");
    std::size_t known = 0;
    for (auto& ledger : ledgers_) {
      for (auto& [name, may_be] : ledger) {
        const std::string mark = marks.contains(name) ? marks[name] : "";
        if (!may_be.contains(mark))
          ++figures_.lost, fault_ = "job " + name + " has the mark \"" + mark + "\"\n";
        may_be = {mark};
      }
      std::erase_if(ledger, [](const auto& each) { return each.second.contains(""); });
      known += ledger.size();
    }
    if (known != marks.size() || workloads["items"].size() != known)
      ++figures_.lost, fault_ = "a deletion or a Workload is lost\n";
    audit_admissions(workloads["items"]);
    return figures_.lost == 0;
  }

  /// Nothing evicts here, so an admission stands as long as its job.
  void audit_admissions(const api::Json& workloads) {
    std::map<std::string, int> gpus;
    for (const api::Json& each : workloads) {
      for (const auto& [uid, was] : seen_) {
        if (was.first == api::text_at(each, "metadata.name") &&
            (uid != api::text_at(each, "metadata.uid") ||
             was.second != api::text_at(each, "status.admission")))
          ++figures_.lost, fault_ = "the admission of " + was.first + " is another\n";
      }
      for (const api::Json& pod_set : api::at(each, "status.admission.podSetAssignments")) {
        const int of_pod =
            std::stoi(pod_set["resourceUsage"]["nvidia.com/gpu"].get<std::string>()) /
            pod_set["count"].get<int>();
        for (const api::Json& domain : api::at(pod_set, "topologyAssignment.domains"))
          gpus[domain["values"].back()] += of_pod * domain["count"].get<int>();
      }
    }
    for (const auto& [host, used] : gpus) figures_.double_booked += used > 4 ? 1 : 0;
    std::erase_if(seen_, [&](const auto& was) {
      return std::none_of(workloads.begin(), workloads.end(), [&](const api::Json& each) {
        return api::text_at(each, "metadata.uid") == was.first;
      });
    });
  }

  const bool power_;
  const std::string bug_;
  std::mt19937 random_;
  RunningServer server_;
  bool has_nodes_ = false;
  /// For each client, by job: the marks that it may have. "": it is not there.
  std::array<std::map<std::string, std::set<std::string>>, 3> ledgers_;
  std::map<std::string, std::pair<std::string, std::string>> seen_;  // by uid: name, admission
  std::set<std::string> ever_seen_;
  std::atomic<int> marks_ = 0;
  std::mutex mutex_;
  int answers_left_ = 0;
  CrashFigures figures_;
  std::string fault_;
};

void expect_nothing_lost(bool power) {
  const char* asked = std::getenv("TESSERA_CRASHES");
  const CrashFigures figures =
      CrashRun(power, "none", 1).run(asked != nullptr ? std::stoi(asked) : test::soaked(25, 8));
  EXPECT_EQ(figures.lost, 0);
  EXPECT_EQ(figures.double_booked, 0);
  EXPECT_GT(figures.acknowledged, figures.crashes);
  EXPECT_GT(figures.admissions, 0U);
}

TEST(Crash, KillsLoseNothing) { expect_nothing_lost(false); }
TEST(Crash, PowerCutsLoseNothing) { expect_nothing_lost(true); }

/// One rack, in a queue that preempts. Job "low" has a pod that runs on n0.
std::string contested_rack() {
  const std::string head =
      R"({"apiVersion":"kueue.x-k8s.io/v1beta2","metadata":{"name":"q"},"kind":)";
  return rack_nodes(4) + head +
         R"("Topology","spec":{"levels":[{"nodeLabel":"nvidia.com/gpu.clique"},{"nodeLabel":"kubernetes.io/hostname"}]}}
)" + head +
         R"("ResourceFlavor","spec":{"nodeLabels":{"nvidia.com/gpu.clique":"r0"},"topologyName":"q"}}
)" + head +
         R"("WorkloadPriorityClass","value":9}
)" + head +
         R"("LocalQueue","spec":{"clusterQueue":"q"}}
)" + head +
         R"("ClusterQueue","spec":{"namespaceSelector":{},"preemption":{"withinClusterQueue":"LowerPriority"},)"
         R"("resourceGroups":[{"coveredResources":["nvidia.com/gpu"],"flavors":[{"name":"q","resources":[{"name":"nvidia.com/gpu","nominalQuota":99}]}]}]}}
)" + rack_job("low", 1, 4, "");
}

/// Each request goes to a server that dies at the failpoint, or else after its answer. Returns how
/// many requests got no answer.
int preempt_between_kills(const std::string& point, int count) {
  RunningServer server;
  int unanswered = 0;
  const auto holders_after_kill = [&](const http::Request& request) {
    const bool started =
        server.start({TESSERA_CRASH_SERVER, server.config, point, std::to_string(count), "none"});
    const bool answered = started && server.call(request).code != 0;
    unanswered += started && !answered ? 1 : 0;
    server.end(SIGKILL);
    EXPECT_TRUE(server.start());
    if (!answered) server.call(request);  // refused if the first one was stored
    std::string names;
    const api::Json list = server.get(kAllWorkloads);
    for (const api::Json& each : list["items"])
      names += api::at(each, "status.admission").is_null()
                   ? ""
                   : api::text_at(each, "metadata.name") + " ";
    server.end(SIGKILL);
    return names;
  };
  const std::string pods = "/api/v1/namespaces/default/pods";
  std::string high = rack_job("high", 4, 4, "");
  high.insert(high.find("\"mark"), R"("kueue.x-k8s.io/priority-class":"q",)");
  EXPECT_EQ(holders_after_kill({"POST", "/apis/tessera.dev/v1alpha1/batch", {}, contested_rack()}),
            "job-low ");
  holders_after_kill(
      {"POST",
       pods,
       {},
       R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"p","ownerReferences":[{"apiVersion":"batch/v1","kind":"Job","controller":true,"name":"low"}]},)"
       R"("spec":{"nodeName":"n0","containers":[{"name":"c","resources":{"limits":{"nvidia.com/gpu":"4"}}}]}})"});
  EXPECT_EQ(holders_after_kill({"POST", kJobsPath, {}, high}), "job-low ");
  EXPECT_EQ(holders_after_kill({"POST", kJobsPath, {}, rack_job("small", 1, 4, "")}), "job-low ");
  EXPECT_EQ(holders_after_kill({"DELETE", pods + "/p"}), "job-high ");
  return unanswered;
}

TEST(Crash, APreemptionGoesOnAfterAKillAtEachOfItsSteps) {
  EXPECT_EQ(preempt_between_kills("none", 0), 0);
  for (const std::string point : {"append", "durable"}) {
    int unanswered = 0;
    for (int count = 1; count <= 3; ++count) {
      SCOPED_TRACE(point + " " + std::to_string(count));
      unanswered += preempt_between_kills(point, count);
    }
    EXPECT_GE(unanswered, 5) << point;
  }
}

TEST(Crash, PowerCutsFindAStoreWithoutFsync) {
  EXPECT_GT(CrashRun(true, "no-sync", 1).run(200).lost, 0);
}
TEST(Crash, KillsFindAnAnswerBeforeTheCommit) {
  EXPECT_GT(CrashRun(false, "answers-early", 1).run(500).lost, 0);
}

}  // namespace
}  // namespace tessera::app_test
