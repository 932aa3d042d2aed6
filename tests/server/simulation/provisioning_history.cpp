// SPDX-License-Identifier: Apache-2.0
// Random histories of a cluster that orders its nodes. Queue "a" has a provisioning check, and
// queue "b" has none.
//
// Requests fail, expire, vanish or are denied, nodes join late or scattered, and failovers are
// aimed at the writes of an attempt. A gang may have at most one request, and only within reserved
// quota. At rest, each gang with quota must run, and no other request may be left.
#include "tests/server/simulation/autoscaler.h"
#include "tests/server/simulation/failover_history.h"

namespace tessera::simulation {
namespace {

using Response = Autoscaler::Response;

class ProvisioningHistory : public FailoverHistory {
 public:
  ProvisioningHistory(std::uint64_t seed, PlantedBug bug) : FailoverHistory(seed) {
    network.bug = bug;
  }

  void play() {
    if (loop.percent(40)) add_rack("old", loop.between(1, 4));
    add_queue("a", kGpusPerNode * loop.between(4, 8));
    add_queue("b", kGpusPerNode * 2);
    for (const int value : {1, 2}) {
      Json priority = named("p" + std::to_string(value));
      priority["value"] = value;
      server.put("priorityclasses", priority);
    }
    configure();
    checker.check_deadlines(options_);
    const bool is_calm = loop.percent(35);
    const auto rate = [&] { return is_calm ? 0 : loop.one_of<std::int64_t>({0, 0, 1, 4, 15}); };
    network.rates = {rate(), rate(), rate(), rate(), rate(), rate(), rate()};
    for (std::int64_t i = loop.between(1, 6); i > 0; --i)
      sometime([=, this] { submit("job" + std::to_string(i)); });
    for (std::int64_t i = is_calm ? 0 : loop.between(0, 3); i > 0; --i)
      sometime([this] { harm_leader(); });
    if (!is_calm) server.observe(std::bind_front(&ProvisioningHistory::follow, this));
    disturb();
    keep_replicas_running();
    run(150);
    come_to_rest();
  }

 private:
  void configure() {
    options_.profile = loop.one_of<std::string>({"hasty", "kueue-0.19", "reserving", "patient"});
    options_.settings.lease_duration = 5 * kSecond;
    options_.settings.bind_timeout = kBindTimeout;
    options_.settings.provisions = true;
    options_.settings.join_timeout = 30 * kSecond;
    options_.settings.settle_time = loop.between(0, 10) * kSecond;
    autoscaler_.add_check_to("a");
    autoscaler_.longest_delay = loop.between(kSecond, 8 * kSecond);
    autoscaler_.respond = [this] {
      if (resting_ || loop.percent(60)) return Response::kOneRack;
      return loop.one_of<Response>({Response::kScattered, Response::kNoNodes, Response::kExpired,
                                    Response::kFailed, Response::kIgnored});
    };
    Json spec{
        {"retryStrategy", {{"backoffLimitCount", loop.between(0, 3)}, {"backoffBaseSeconds", 3}}}};
    if (loop.percent(50)) {
      spec["podSetUpdates"]["nodeSelector"][0] = {{"key", kOrderLabel},
                                                  {"valueFromProvisioningClassDetail", "Order"}};
    }
    autoscaler_.configure(spec);
  }

  void submit(const std::string& name) {
    const std::int64_t pods = loop.between(1, 4);
    add_job({.name = name,
             .pods = pods,
             .way = loop.one_of<Way>({Way::kSuspend, Way::kGate, Way::kBind}),
             .queue = loop.percent(85) ? "a" : "b",
             .priority_class = loop.one_of<std::string>({"p1", "p1", "p2"}),
             .slice = pods == 4 && loop.percent(50) ? 2 : 0});
    sometime([=, this] { workloads.finish_job(name); }, 30);
    sometime([=, this] { server.erase("jobs", name); }, 10);
    sometime([=, this] { set_active(name, false); }, 15);
    sometime([=, this] { set_active(name, true); }, 50);
  }

  /// An empty name stands for all.
  void set_active(const std::string& job, bool is_active) {
    for (const auto& [name, gang] : server.all("gangs")) {
      if (job.empty() || owner_of(gang) == job)
        server.patch("gangs", name, {{"spec", {{"active", is_active}}}});
    }
  }

  void erase_one(const char* resource) {
    std::vector<std::string> names;
    for (const auto& [name, each] : server.all(resource)) names.push_back(name);
    if (names.empty()) return;
    const std::string name = loop.one_of(names);
    network.note("a user deletes " + name);
    server.erase(resource, name);
  }

  void disturb() {
    config_ = server.get(kRequestConfigs, "nodes");
    sometime([this] { erase_one(kRequests); }, 25);
    sometime([this] { erase_one("nodes"); }, 25);
    sometime([this] { erase_one(kRequestConfigs); }, 10);
    sometime([this] { server.put(kRequestConfigs, config_); }, 50);
    const auto deny = [this, resource = loop.one_of<std::string>({kRequests, "podtemplates"})] {
      network.intercept = [=](const Request& request) -> std::optional<Answer> {
        if (request.verb != "create" || Target(request.path).resource != resource) return {};
        return Answer{403, "", "denied by a policy"};
      };
      sometime([this] { network.intercept = nullptr; });
    };
    sometime(deny, 15);
  }

  /// A failover often comes right after a write that belongs to a request.
  void follow(const std::string& resource, const Json& before, const Json& after) {
    const Path attempt = {"status", "provisioning"};
    const bool is_step = resource == kRequests || resource == "podtemplates" ||
                         (resource == "gangs" && field(before, attempt) != field(after, attempt));
    if (is_step && network.serves_replica && !resting_ && loop.percent(5))
      loop.after(0, [this] { harm_leader(); });
  }

  void come_to_rest() {
    resting_ = true;
    network.rates = {};
    network.intercept = nullptr;
    server.put(kRequestConfigs, config_);
    run(20);
    for (int period = 0; period < 10; ++period) {
      const std::int64_t before = network.activity();
      set_active("", true);  // An attempt can still fail, because another gang takes its nodes.
      run(130);
      if (network.activity() == before && !has_backoff()) return check_progress();
    }
    checker.report(7, "the writes, orders or reads of pods do not end");
  }

  /// The autoscaler now delivers each order, so only quota can keep a gang of "a" waiting.
  void check_progress() {
    autoscaler_.check_leftovers();
    std::int64_t free = nominal_gpus(server.get("clusterqueues", "a")), smallest = INT64_MAX;
    for (const auto& [name, job] : server.all("jobs")) {
      const std::int64_t pods = wanted_pods(job), runs = std::ssize(running(name));
      const Json status = gang_status(name);
      if (pods == 0 || text(job, {"metadata", "labels", kQueueLabel}) != "a") continue;
      free -= kGpusPerNode * runs;
      if (runs == pods) continue;
      if (runs > 0 || status.contains("admission")) checker.report(5, name + " has not settled");
      if (text(status, {"reason"}).empty()) checker.report(6, name + " waits without a reason");
      smallest = std::min(smallest, kGpusPerNode * pods);
    }
    if (smallest == INT64_MAX) return;
    if (smallest > free)
      return network.pass({"waiting gang with a check at rest", "it lacks quota"});
    checker.report(5, "a gang waits although its queue has quota");
  }

  Autoscaler autoscaler_{*this};
  Json config_;
};

}  // namespace

Outcome run_provisioning_history(std::uint64_t seed, PlantedBug bug) {
  ProvisioningHistory history(seed, bug);
  return history.outcome_of([&] { history.play(); });
}

}  // namespace tessera::simulation
