// SPDX-License-Identifier: Apache-2.0
#include "bench/serve/changes.h"

#include "bench/serve/rig.h"

namespace tessera::bench {
namespace {

using std::to_string;

class TimedEngine : public core::Engine {
 public:
  TimedEngine(std::unique_ptr<core::Engine> engine, double& seconds)
      : engine_(std::move(engine)), seconds_(seconds) {}

  void submit(std::vector<core::Input> inputs) override {
    seconds_ -= seconds_now();
    engine_->submit(std::move(inputs));
  }
  std::vector<std::shared_ptr<const core::CycleRecord>> settle() override {
    auto records = engine_->settle();
    seconds_ += seconds_now();
    return records;
  }
  std::int64_t next_deadline() const override { return engine_->next_deadline(); }
  core::EngineCounters counters() const override { return engine_->counters(); }

 private:
  std::unique_ptr<core::Engine> engine_;
  double& seconds_;
};

class Turns {
 public:
  Turns() {
    if (!scheduler_.start(server::Setup::of(config::built_in_settings(), "default"), 0))
      give_up("no engine starts");
  }

  /// `all`: also what the server would leave for a later turn.
  void turn(Writes writes, bool all = true) {
    for (const auto& answer : scheduler_.write(std::move(writes), 0)) {
      if (!answer) give_up(answer.error().message);
    }
    scheduler_.settle(0, all);
  }

  /// Medians for one write. `most`: the target of the engine, in microseconds.
  void measure(const std::string& what, double most, const std::function<std::string(int)>& text,
               api::Write::Verb verb = api::Write::Verb::kApply) {
    constexpr int kTimes = 11;
    std::vector<double> engine, whole;
    for (int i = 0; i < kTimes; ++i) {
      Writes writes = writes_of(text(i), verb);
      const double scale = 1e6 / static_cast<double>(writes.size()), began = seconds_now();
      in_engine_ = 0;
      turn(std::move(writes));
      whole.push_back(scale * (seconds_now() - began));
      engine.push_back(scale * in_engine_);
    }
    report(what + ": in the engine", quantile(engine, 0.5), "us", 0, most);
    report("  in the whole turn", quantile(whole, 0.5), "us");
  }

  /// The median of the whole turn for one write, as the server runs it.
  void measure_turn(const std::string& what, const std::function<std::string(int)>& text) {
    constexpr int kTimes = 11;
    std::vector<double> whole;
    for (int i = 0; i < kTimes; ++i) {
      Writes writes = writes_of(text(i));
      const double began = seconds_now();
      turn(std::move(writes), false);
      whole.push_back(1e6 * (seconds_now() - began));
    }
    report(what, quantile(whole, 0.5), "us", 0, 1000);
  }

  std::string next_pods(int count) {
    std::string text;
    for (; count > 0; --count, ++job_) {
      const auto gang = scheduler_.objects().gangs().find("default/job-j" + to_string(job_));
      text += pod_text(job_, gang->admission->pod_sets[0].domains[0].values.back().str());
    }
    return text;
  }

 private:
  double in_engine_ = 0;
  std::uint64_t job_ = 0;
  server::Scheduler scheduler_{[this](auto state, const server::EngineSetup& setup) {
    return std::make_unique<TimedEngine>(server::local_engine(std::move(state), setup), in_engine_);
  }};
};

std::string kai_pod_text(int i) {
  return R"({"apiVersion":"v1","kind":"Pod","metadata":{"labels":{"kai.scheduler/queue":"k"},"name":"k)" +
         to_string(i) +
         R"("},"spec":{"schedulerName":"kai-scheduler","nodeName":"gb-r00000-n00","containers":[{"name":"c","resources":{"limits":{"cpu":"1"}}}]}})";
}

}  // namespace

void report_changes_beside(int waiting, int members) {
  Turns turns;
  std::string text = queues_text() + node_text(0);
  for (int i = 0; i < waiting; ++i) text += job_text(static_cast<std::uint64_t>(i));
  turns.turn(writes_of(text));
  for (const auto& [kind, rest] :
       {std::pair("PriorityClass", R"("scheduling.k8s.io/v1","value":1)"),
        std::pair("Namespace", R"("v1")"),
        std::pair("LocalQueue", R"("kueue.x-k8s.io/v1beta2","spec":{"clusterQueue":"q"})")}) {
    const std::string head = std::string(R"({"kind":")") + kind + R"(","apiVersion":)" + rest;
    turns.measure_turn(
        std::string("an unused ") + kind + " beside " + to_string(waiting) + " waiting gangs",
        [&](int i) { return head + R"(,"metadata":{"name":"new)" + to_string(i) + "\"}}"; });
  }
  const auto set = [replicas = to_string(waiting / 10)](int ready) {
    return R"({"apiVersion":"leaderworkerset.x-k8s.io/v1","kind":"LeaderWorkerSet","metadata":{"name":"set",)"
           R"("labels":{"kueue.x-k8s.io/queue-name":"q"}},"spec":{"replicas":)" +
           replicas +
           R"(,"leaderWorkerTemplate":{"size":2,"workerTemplate":{"spec":{"containers":[{"name":"c","image":"app",)"
           R"("resources":{"limits":{"nvidia.com/gpu":"4"}}}]}}}},"status":{"readyReplicas":)" +
           to_string(ready) + "}}";
  };
  turns.turn(writes_of(set(0)));
  turns.measure_turn(
      "a new status of a LeaderWorkerSet of " + to_string(waiting / 10) + " replicas",
      [&](int i) { return set(i + 1); });
  const auto member = [](int i) {
    return R"({"apiVersion":"v1","kind":"Pod","metadata":{"annotations":{"pod-group-name":"g"},"name":"g)" +
           to_string(i) +
           R"("},"spec":{"schedulerName":"kai-scheduler","containers":[{"name":"c","resources":{"limits":{"cpu":"1"}}}]}})";
  };
  text =
      R"({"apiVersion":"scheduling.run.ai/v2alpha2","kind":"PodGroup","metadata":{"name":"g"},"spec":{"queue":"k","minMember":)" +
      to_string(2 * members) + "}}";
  for (int i = 0; i < members; ++i) text += member(i);
  turns.turn(writes_of(text));
  turns.measure_turn("a pod of an incomplete PodGroup of " + to_string(members),
                     [&](int i) { return member(members + i); });
  const double began = seconds_now();
  turns.turn({});
  report("  the turn that reads such pods, at most once a second", 1e6 * (seconds_now() - began),
         "us");
}

void report_changes(int nodes, int gangs) {
  constexpr int kRack = 18;
  constexpr double kPod = 50, kOther = 1000;
  Turns turns;
  std::string text =
      queues_text() +
      R"({"apiVersion":"scheduling.run.ai/v2","kind":"Queue","metadata":{"name":"k"},"spec":{"resources":{"cpu":{"quota":-1,"limit":-1}}}})";
  for (int i = 0; i < nodes; ++i) text += node_text(i);
  for (int i = 0; i < gangs; ++i) text += job_text(static_cast<std::uint64_t>(i));
  turns.turn(writes_of(text));

  turns.measure("a pod of an admitted gang", kPod, [&](int) { return turns.next_pods(1); });
  turns.measure("one of many in a batch", kPod,
                [&](int) { return turns.next_pods(std::min(1000, gangs / 12)); });
  turns.measure("a pod of a KAI Queue", kOther, kai_pod_text);
  turns.measure("a heartbeat of a node", 0, [](int i) { return node_text(i, 1); });
  turns.measure("a LocalQueue", kOther, [](int i) {
    return R"({"apiVersion":"kueue.x-k8s.io/v1beta2","kind":"LocalQueue","spec":{"clusterQueue":"q"},"metadata":{"name":"q)" +
           to_string(i) + "\"}}";
  });
  const auto known = [&](int i) { return node_text(nodes / 100 * i); };
  turns.measure("a node goes", kOther, known, api::Write::Verb::kDelete);
  turns.measure("it comes back", kOther, known);
  turns.measure("a new node in a known rack", kOther, [&](int i) {
    std::string node = known(i);
    for (std::size_t at = 0; (at = node.find("gb-r")) != std::string::npos;) node[at] = 'x';
    return node;
  });
  turns.measure("the first node of a new rack beside " + to_string(nodes) + " nodes", 10 * kOther,
                [&](int i) { return node_text(nodes + kRack * (i + 1)); });
}

}  // namespace tessera::bench
