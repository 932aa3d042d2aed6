// SPDX-License-Identifier: Apache-2.0
#include "bench/serve/busy.h"

#include <future>
#include <thread>

#include "bench/serve/rig.h"

namespace tessera::bench {
namespace {

using std::to_string;
using Verb = api::Write::Verb;

constexpr int kTrays = 18, kWaitingGangs = 1000;
// These are per second. Each gang that fits ends after a second, and so does each pod.
constexpr int kPodEvents = 500, kNodeUpdates = 20, kFittingGangs = 10;
constexpr int kMeasuredSeconds = 45, kScrapeSeconds = 15;

std::string replaced(std::string text, std::string_view part, const std::string& by) {
  return text.replace(text.find(part), part.size(), by);
}

std::string preempting_queues() {
  std::string text =
      replaced(queues_text(), R"("namespaceSelector")",
               R"("preemption":{"withinClusterQueue":"LowerPriority"},"namespaceSelector")");
  for (int value = 0; value < 3; ++value) {
    text += R"({"apiVersion":"kueue.x-k8s.io/v1beta2","kind":"WorkloadPriorityClass","value":)" +
            to_string(value) + R"(,"metadata":{"name":"p)" + to_string(value) + "\"}}\n";
  }
  return text;
}

/// Its pods take whole trays of one rack.
std::string tray_job(int number, int pods, int priority, int cpus = 8) {
  std::string text = job_text(static_cast<std::uint64_t>(number), 4);
  text = replaced(text, R"(8,"completions":8)",
                  to_string(pods) + R"(,"completions":)" + to_string(pods));
  text = replaced(text, R"("cpu":"8")", R"("cpu":")" + to_string(cpus) + "\"");
  return replaced(text, R"("run")",
                  R"("kueue.x-k8s.io/priority-class":"p)" + to_string(priority) + R"(","run")");
}

std::string foreign_pod(int number, int nodes) {
  constexpr int kStride = 7919;
  return R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"f)" + to_string(number) +
         R"("},"spec":{"nodeName":")" + node_name(number * kStride % nodes) +
         R"(","containers":[{"name":"c","image":"app","resources":{"requests":{"cpu":"10m"}}}]}})"
         "\n";
}

/// One node after the other is cordoned, is uncordoned, gets a label and loses it.
std::string node_update(int number, int nodes) {
  constexpr int kStride = 104'729;
  std::string text = node_text(number / 4 * kStride % nodes);
  if (number % 4 == 0) text.insert(1, R"("spec":{"unschedulable":true},)");
  return number % 4 == 2 ? replaced(text, R"("labels":{)", R"("labels":{"checked":"yes",)") : text;
}

class BusyCluster {
 public:
  BusyCluster(const std::string& folder, int nodes) : rig_(folder), nodes_(nodes) {}

  /// A gang of high priority holds 10 trays of each rack, so the waiting gangs of 9 to 18 trays
  /// cannot start, although they may evict all other gangs.
  void fill() {
    const int racks = nodes_ / kTrays;
    rig_.load(nodes_, 0);
    rig_.send(writes_of(preempting_queues()));
    add_jobs((nodes_ + kTrays - 10) / kTrays,
             [](int number, int) { return tray_job(number, 10, 2); });
    add_jobs((nodes_ * 95 / 100 - 10 * racks) / 2,
             [](int number, int) { return tray_job(number, 2, 0); });
    admitted_ = rig_.admitted();
    add_jobs(kWaitingGangs,
             [](int number, int i) { return tray_job(number, 9 + i % 10, 1, 1 + i / 10 % 10); });
    rig_.await_snapshot();
    std::promise<void> shown;
    rig_.service().overview({output::MapScope{}}, [&](const auto&) { shown.set_value(); });
    shown.get_future().get();
  }

  /// Open loop: a gang is late from the time when it was due.
  void run() {
    const double began = seconds_now(), used = processor_seconds();
    for (int tick = 0; tick < kPodEvents * kMeasuredSeconds; ++tick) {
      const double due = began + tick / double{kPodEvents};
      std::this_thread::sleep_for(std::chrono::duration<double>(due - seconds_now()));
      send_events(tick, due);
    }
    rig_.drain();
    const double cores = (processor_seconds() - used) / (seconds_now() - began);
    if (rig_.admitted() != admitted_ + kFittingGangs) give_up("other gangs were admitted");
    const std::string name = "busy cluster of " + to_string(nodes_) + " nodes";
    report(name + ": submit to durable, p50", 1000 * quantile(waits_, 0.5), "ms");
    report("  p99", 1000 * quantile(waits_, 0.99), "ms", 0, 50);
    report("  processor time, with the sender of the load", cores, "cores", 0, 1);
    report("  resident", resident() / (1 << 30), "GiB", 0, 2);
  }

 private:
  void add_jobs(int count, std::string (*text_of)(int number, int i)) {
    for (int i = 0; i < count;) {
      std::string text;
      for (const int end = std::min(count, i + 1000); i < end; ++i) text += text_of(jobs_++, i);
      rig_.send(writes_of(text));
    }
  }

  void send(const std::string& text, Verb verb = Verb::kApply, std::function<void()> done = {}) {
    rig_.send(writes_of(text, verb), INT32_MAX, std::move(done));
  }

  void send_events(int tick, double due) {
    if (tick % 2 == 0 || tick < kPodEvents) {
      send(foreign_pod(tick, nodes_));
    } else {
      send(foreign_pod(tick - kPodEvents + 1, nodes_), Verb::kDelete);
    }
    if (const int period = kPodEvents / kNodeUpdates; tick % period == 0)
      send(node_update(tick / period, nodes_));
    if (const int period = kPodEvents / kFittingGangs; tick % period == 0) {
      // The end wakes all waiting gangs, and they come first.
      if (tick >= kPodEvents) send(tray_job(jobs_ - kFittingGangs, 1, 0), Verb::kDelete);
      send(tray_job(jobs_++, 1, 0), Verb::kApply,
           [this, due] { waits_.push_back(seconds_now() - due); });
    }
    if (tick % kPodEvents == 0) rig_.service().overview({output::MapScope{}}, [](const auto&) {});
    if (tick % (kPodEvents * kScrapeSeconds) == kPodEvents / 2)
      rig_.service().metrics([this](auto text) { scrape_ = std::async(std::launch::async, text); });
  }

  InProcess rig_;
  int nodes_, jobs_ = 0;
  std::size_t admitted_ = 0;
  std::vector<double> waits_;
  std::future<std::string> scrape_;
};

}  // namespace

void report_busy_cluster(const std::string& folder, int nodes) {
  BusyCluster cluster(folder, nodes);
  cluster.fill();
  cluster.run();
}

}  // namespace tessera::bench
