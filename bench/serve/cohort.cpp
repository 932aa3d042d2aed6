// SPDX-License-Identifier: Apache-2.0
#include "bench/serve/cohort.h"

#include <algorithm>
#include <filesystem>
#include <future>
#include <random>
#include <thread>

#include "app/simulate/generated_cluster.h"
#include "bench/serve/rig.h"

namespace tessera::bench {
namespace {

using std::to_string;
using Verb = api::Write::Verb;

constexpr int kQueues = 40, kLenders = 4, kBacklog = 10'000, kEvents = 40;

struct Setup {
  const char* profile;
  int racks;
  int priorities;  // With more than two, the running gangs have all of them too.
};

/// Milliseconds of processor time.
struct EventCosts {
  double end_of_gang = 0, foreign_pod = 0;
};

/// Every rack is full. The first queues use half of their quota, and the others borrow the rest.
/// The lenders' gangs are still patient, so each event makes them search without evicting.
class Cohort {
 public:
  Cohort(const std::string& folder, Setup setup, bool preempts)
      : rig_(folder, setup.profile), setup_(setup) {
    std::string text;
    app::generate_cluster({.racks = setup.racks, .queues = kQueues, .preemption = preempts},
                          [&](std::string_view line) { text += line; });
    for (const char* value : {"0", "1", "2"}) {
      text += std::string(R"({"apiVersion":"kueue.x-k8s.io/v1beta2",)") +
              R"("kind":"WorkloadPriorityClass","value":)" + value + R"(,"metadata":{"name":"p)" +
              value + "\"}}\n";
    }
    rig_.send(writes_of(text));
    fill_racks();
    // Nobody is patient with a victim that started in the second of its own creation.
    std::this_thread::sleep_for(std::chrono::seconds(2));
    add_backlog();
    rig_.await_snapshot();
  }

  EventCosts measure() {
    const auto come_and_go = [&](int i) {
      const std::string pod =
          R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"f)" + to_string(i) +
          R"("},"spec":{"nodeName":")" + node_name(7 * i) +
          R"(","containers":[{"name":"c","image":"app","resources":{"requests":{"cpu":"10m"}}}]}})";
      rig_.send(writes_of(pod));
      rig_.send(writes_of(pod, Verb::kDelete));
    };
    std::shuffle(running_.begin(), running_.end(), random_);
    EventCosts costs;
    costs.end_of_gang = cost_of([&](int i) {
      rig_.send(writes_of(running_.at(static_cast<std::size_t>(i)), Verb::kDelete));
    });
    costs.foreign_pod = cost_of(come_and_go);
    return costs;
  }

  /// Returns the elapsed milliseconds for the last gang of the backlog, once the second engine
  /// exists.
  double explain() {
    double began = 0;
    for (const int number : {jobs_ - 2, jobs_ - 1}) {
      std::promise<void> answered;
      began = seconds_now();
      rig_.service().explain("default/job-j" + to_string(number), true,
                             [&](const auto&) { answered.set_value(); });
      answered.get_future().wait();
    }
    return 1000 * (seconds_now() - began);
  }

 private:
  static double cost_of(const std::function<void(int)>& event) {
    const double before = processor_seconds();
    for (int i = 0; i < kEvents; ++i) event(i);
    return 1000 * (processor_seconds() - before) / kEvents;
  }

  std::string job(int pods, int queue, int priority) {
    const std::string rack = R"(required-topology":"nvidia.com/gpu.clique")";
    const std::string wanted =
        pods <= 18 ? rack : "slice-" + rack + R"(,"kueue.x-k8s.io/podset-slice-size":"16")";
    return R"({"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"j)" + to_string(jobs_++) +
           R"(","labels":{"kueue.x-k8s.io/queue-name":"team-)" + to_string(queue) +
           R"(","kueue.x-k8s.io/priority-class":"p)" + to_string(priority) +
           R"("}},"spec":{"completionMode":"Indexed","parallelism":)" + to_string(pods) +
           R"(,"completions":)" + to_string(pods) + R"(,"activeDeadlineSeconds":)" +
           to_string(900 * (4 + random_() % 196)) +
           R"(,"template":{"metadata":{"annotations":{"kueue.x-k8s.io/podset-)" + wanted +
           R"(}},"spec":{"restartPolicy":"Never","containers":[{"name":"main","image":"app",)"
           R"("resources":{"limits":{"nvidia.com/gpu":"4"}}}]}}}})"
           "\n";
  }

  int any_priority() {
    return static_cast<int>(random_() % static_cast<unsigned>(setup_.priorities));
  }

  void fill_racks() {
    const std::vector<std::vector<int>> full_racks = {
        {16, 2}, {8, 8, 1, 1}, {8, 4, 2, 2, 1, 1}, {4, 4, 4, 2, 2, 1, 1}};
    const int racks_of_lenders = kLenders * (setup_.racks / kQueues / 2);
    std::vector<std::pair<int, int>> gangs;  // Each has its pods and its queue.
    for (int rack = 0; rack < setup_.racks; ++rack) {
      const int queue =
          rack < racks_of_lenders ? rack % kLenders : kLenders + rack % (kQueues - kLenders);
      for (const int pods : full_racks[random_() % full_racks.size()])
        gangs.emplace_back(pods, queue);
    }
    // The largest come first, so that all fit. They start in many instants, as real gangs do.
    std::shuffle(gangs.begin(), gangs.end(), random_);
    std::stable_sort(gangs.begin(), gangs.end(),
                     [](const auto& a, const auto& b) { return a.first > b.first; });
    const std::size_t at_once = 1 + static_cast<std::size_t>(setup_.racks) / 600;
    std::string text;
    for (const auto& [pods, queue] : gangs) {
      text += running_.emplace_back(job(pods, queue, setup_.priorities > 2 ? any_priority() : 1));
      if (running_.size() % at_once == 0 || running_.size() == gangs.size())
        rig_.send(writes_of(std::exchange(text, {})));
    }
    if (rig_.admitted() != gangs.size()) give_up("the racks of the cohort are not full");
  }

  /// The sizes are those of the mix `mixed`, from 1 to 256 pods.
  void add_backlog() {
    std::discrete_distribution<unsigned> doublings({48, 15, 12, 9, 7, 4.5, 2.5, 1.4, 0.6});
    std::string text;
    for (int i = 0; i < kBacklog; ++i) {
      const int pods = static_cast<int>(1U << doublings(random_));
      text += job(pods, i % kQueues, any_priority());
      if (i % 1000 == 999) rig_.send(writes_of(std::exchange(text, {})));
    }
  }

  InProcess rig_;
  const Setup setup_;
  // NOLINTNEXTLINE(cert-msc51-cpp): every run has the same jobs
  std::mt19937 random_{1};
  int jobs_ = 0;
  std::vector<std::string> running_;
};

}  // namespace

void report_full_cluster(const std::string& folder, int racks) {
  const Setup setup{"general", racks, 3};
  const double baseline = Cohort(folder, setup, false).measure().end_of_gang;
  std::filesystem::remove_all(folder);
  Cohort cohort(folder, setup, true);
  const double cost = cohort.measure().end_of_gang;
  report(to_string(racks) + " full racks, 40 queues, 10000 waiting: a gang ends", cost, "ms", 0,
         std::max(50.0, 3 * baseline));
  report("  against queues that never preempt", cost / baseline, "times");
  report("  /explain", cohort.explain(), "ms", 0, 200);
}

void report_cohort(const std::string& folder) {
  constexpr Setup kSetup{"goodput", 556, 2};
  const EventCosts baseline = Cohort(folder, kSetup, false).measure();
  std::filesystem::remove_all(folder);
  const EventCosts costs = Cohort(folder, kSetup, true).measure();
  report("40 queues that reclaim, 10000 waiting: a gang ends", costs.end_of_gang, "ms", 0, 60);
  report("  against queues that never preempt", costs.end_of_gang / baseline.end_of_gang, "times");
  report("  another scheduler's pod comes and goes", costs.foreign_pod, "ms", 0, 10);
  report("  against queues that never preempt", costs.foreign_pod / baseline.foreign_pod, "times");
}

}  // namespace tessera::bench
