// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/replica.h"

#include <stdexcept>

#include "actors/engine/local_engine.h"
#include "model/slots.h"
#include "server/objects/gang_life.h"

namespace tessera::simulation {
namespace {

/// Under the profile `reserving`, a blocked gang gets its reservation at once.
std::string configuration_of(const ReplicaOptions& options, PlantedBug bug) {
  const bool misreads_size = bug == PlantedBug::kDisplacesProtected && options.protected_gpus > 0;
  const std::string replacement =
      "replacement: {maxWait: " + std::to_string(options.max_wait_seconds) +
      "s, openSlots: " + options.open_slots + ", protectedGpus: " +
      std::to_string(options.protected_gpus + (misreads_size ? kGpusPerNode : 0)) + "}";
  return R"(
apiVersion: tessera.dev/v1alpha1
kind: Configuration
threads: {solver: 1}
profiles:
- {name: hasty, extends: default, )" +
         replacement + R"(}
- {name: reserving, extends: backfill, )" +
         replacement + R"(,
   backfill: {limitWeight: 0, workWeight: 0, noLimitDelay: 0s}}
- {name: patient, extends: reserving, preemption: {maxPatience: 60s}}
)" + options.configuration;
}

void plant(PlantedBug bug, live::Manifest& copy) {
  std::string& metadata = copy.body.metadata;
  if (bug == PlantedBug::kNoPodCharge) hide("cluster-queue", metadata);
  if (bug == PlantedBug::kDisplacesHigher && copy.kind == "Job")
    hide("priorityClassName", copy.body.spec);
  const std::size_t at = metadata.find("\"tessera.dev/scheduled");
  if (bug == PlantedBug::kIgnoresMinimum && copy.kind == "Job" && at != std::string::npos &&
      metadata.find("min-member") == std::string::npos)
    metadata.insert(at, R"("kueue.x-k8s.io/job-min-parallelism":"1",)");
}

void plant(PlantedBug bug, server::Commit& commit) {
  for (auto& [before, after] : commit.gangs) {
    if (bug != PlantedBug::kNoReason || !after || after->reason != core::Reason::kQuota) continue;
    const auto silent = std::make_shared<core::WorkloadState>(*after);
    silent->reason = core::Reason::kNone;
    after = silent;
  }
}

void offer_again(std::vector<core::Handover> all, server::Scheduler& scheduler, std::int64_t now) {
  std::erase_if(all, [](const core::Handover& each) { return !each.is_taken; });
  for (core::Handover& each : all) std::tie(each.is_taken, each.ended) = std::pair(false, now);
  if (!all.empty()) scheduler.order(core::HandoverList{all}, now);
}

void plant(PlantedBug bug, core::GangOrder& order) {
  using enum core::GangOrder::What;
  if (bug == PlantedBug::kEvictsForOneSlot && order.what == kRevise && !order.evicting)
    order.what = kEvict;
  if (bug == PlantedBug::kEvictsAtTakeover && order.what == kAdopt &&
      order.reason == core::EvictionReason::kWithdrawn)
    order.evicting = true;
  if (bug == PlantedBug::kIgnoresSpares && order.admission) {
    std::vector<core::Slot> slots = core::slots_of(*order.admission);
    for (core::Slot& slot : slots) {
      if (!slot.wanted) continue;
      const auto nowhere = std::make_shared<core::PodShape>(*slot.wanted);
      nowhere->filter.required.emplace(1);
      slot.wanted = nowhere;
    }
    order.admission = std::make_shared<core::Admission>(core::with_slots(*order.admission, slots));
  }
}

}  // namespace

Replica::Replica(Network& network, const std::string& identity, ReplicaOptions options)
    : network_(network), options_(std::move(options)), process_(network.loop, identity) {
  const auto require = [](const Result<void>& result) {
    if (!result) throw std::runtime_error(result.error().text());
  };
  auto scheduler = std::make_unique<server::Scheduler>([this](auto state, const auto& setup) {
    auto engine = server::local_engine(std::move(state), setup);
    engine_ = &dynamic_cast<core::LocalEngine&>(*engine);
    ++engines_;
    return engine;
  });
  scheduler_ = scheduler.get();
  network.server.observe(
      [this](const std::string& resource, const Json& before, const Json& after) {
        if (resource == "leases") note_lease(before, after);
      });
  require(scheduler->recover(options_.journal, false));
  for (const server::ItemChange& each : scheduler->everything().items)
    recovered_.push_back(each.item);
  server::Setup setup{configuration_of(options_, network.bug), options_.profile};
  setup.role = server::ClusterRole::kStandby;
  require(intake_.emplace(std::move(scheduler), 0, arrivals_)
              .configure(setup, options_.settings, process_.wall_time()));
  // The connector of a real server starts after the first turn, and reads only its basis.
  end_turn();
  if (!options_.disk_full) {
    undurable_.back().commit.gangs.clear();
    undurable_.back().commit.seats.clear();
  }
  commit();
  connector_.start({});
  tick();
}

std::map<std::string, std::int64_t> Replica::planned_gpus() {
  core::ClusterCache& cache = engine_->planner().worlds();
  cache.current().end_promises();  // Each step of the planner books them again.
  const topology::Capacity& capacity = cache.current().capacity();
  const int row = capacity.row(topology::gpu_resource());  // It is -1 if no node has GPUs.
  std::map<std::string, std::int64_t> used;
  for (std::uint32_t n = 0; n < cache.nodes().size(); ++n) {
    const topology::NodeRecord& node = cache.nodes()[n];
    const auto cells = capacity.cells().cells_of_node(topology::NodeId{n});
    if (!node.usable() || cells.empty()) continue;
    const std::int64_t left =
        row < 0 ? 0 : capacity.left(static_cast<std::uint32_t>(row), cells[0]);
    used[node.name.str()] = node.allocatable.get(topology::gpu_resource()) - left;
  }
  return used;
}

void Replica::note_lease(const Json& before, const Json& after) {
  const auto holds = [this](const Json& lease) {
    return text(lease, {"spec", "holderIdentity"}) == process_.identity();
  };
  if (holds(before) || !holds(after) || scheduler_->setup().places()) return;
  for (const auto& [name, pod] : network_.server.all("pods")) {
    if (!node_of(pod).empty() &&
        !text(pod, {"metadata", "annotations", "tessera.dev/gang"}).empty())
      released_before_[name] = text(pod, {"metadata", "uid"});
  }
}

/// A new leader must know each pod that was released before it got the Lease.
void Replica::check_takeover() {
  for (const auto& [name, uid] : std::exchange(released_before_, {})) {
    const Json& pod = network_.server.get("pods", name);
    if (text(pod, {"metadata", "uid"}) != uid || has_ended(pod)) continue;
    const live::ObjectPtr known = scheduler_->objects().find("pods/ml/" + name);
    if (!known || known->uid != uid || known->text().find("nodeName") == std::string::npos)
      network_.report(1, "the new leader does not know the release of " + name);
  }
}

void Replica::kill() {
  process_.stop();
  api_.stop();
  lease_api_.stop();
}

void Replica::write(std::vector<api::Write> writes, std::size_t,
                    std::function<void(server::Results)> done) {
  if (!writable_) return done(server::outcome_unknown());
  for (api::Write& each : writes) plant(network_.bug, each.manifest);
  arrivals_.stamp(writes, process_.wall_time());
  intake_->write(std::move(writes), std::move(done), process_.wall_time());
  end_turn();
}

void Replica::order(std::vector<core::Order> orders, std::optional<server::Visibility> lead,
                    std::function<void(bool)> done) {
  std::erase_if(orders, [this](const core::Order& any) {
    const auto* order = std::get_if<core::GangOrder>(&any);
    return network_.bug == PlantedBug::kNoAdoption && order != nullptr &&
           order->what == core::GangOrder::What::kAdopt;
  });
  for (core::Order& any : orders) {
    if (auto* order = std::get_if<core::GangOrder>(&any)) plant(network_.bug, *order);
  }
  if (lead) check_takeover();
  network_.orders += std::ssize(orders);
  intake_->order(orders, lead, process_.wall_time());
  intake_->write(
      {}, [done = std::move(done)](const server::Results& results) { done(results.has_value()); },
      process_.wall_time());
  end_turn();
}

void Replica::tick() {
  if (connector_.deposed()) return terminate();
  writable_ ? end_turn() : commit();
  process_.after(500 * kMillisecond, [this] { tick(); });
}

void Replica::end_turn() {
  server::Parcel parcel = intake_->end_turn(process_.wall_time(), server::Intake::Save::kNo);
  for (const auto& [before, after] : parcel.commit.gangs) {
    const std::string broken(after ? live::broken_invariant(*after) : "");
    if (!broken.empty()) network_.fail("invariant: " + after->workload->key() + ": " + broken);
  }
  if (parcel.commit.rows.empty() && parcel.replies.empty()) return;
  undurable_.push_back(std::move(parcel));
  process_.after(options_.least_commit_time + process_.random_up_to(20 * kMillisecond),
                 [this] { commit(); });
}

/// As in a real server, rows that cannot be written stay, and their clients hear of a failure.
void Replica::commit() {
  if (undurable_.empty()) return;
  writable_ = !options_.disk_full;
  for (server::Parcel& each : undurable_) {
    if (writable_) {
      std::move(each.commit.rows.begin(), each.commit.rows.end(),
                std::back_inserter(options_.journal));
      for (const server::LifeEvent& event : each.commit.events) metrics_.count(event);
      plant(network_.bug, each.commit);
      if (network_.bug == PlantedBug::kReusesHandover && each.commit.handovers)
        offer_again(*each.commit.handovers, *scheduler_, process_.wall_time());
      connector_.take(each.commit);
    }
    for (const server::Reply& reply : std::exchange(each.replies, {})) reply(writable_);
  }
  if (writable_) undurable_.clear();
}

}  // namespace tessera::simulation
