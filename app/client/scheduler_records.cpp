// SPDX-License-Identifier: Apache-2.0
#include "app/client/scheduler_records.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "app/console/command_error.h"
#include "ingest/annotations/annotation_keys.h"
#include "output/json/predecessor_json.h"
#include "server/kubernetes/reading/gang_record.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

core::Outcome outcome_of_gang(const std::string& phase, const output::WaitRecord& record) {
  if (phase != "Waiting") return core::Outcome::kPlaced;
  if (record.reason == "Invalid") return core::Outcome::kInvalid;
  const bool never_fits = record.message.contains(" can never fit");
  return never_fits ? core::Outcome::kNever : core::Outcome::kWaits;
}

/// The name of a Gang is that of its workload with a hash, and may be cut. The owner has the whole
/// name, except in a group of plain pods.
std::string origin_of_gang(const api::Json& gang) {
  const std::string name = api::text_at(gang, "metadata.name");
  std::string stem = name.substr(0, name.rfind('-'));
  const api::Json& annotations = api::at(gang, "metadata.annotations");
  const std::string replica =
      annotations.is_object()
          ? annotations.value(std::string(ingest::annotation::kComponentIndex), "")
          : "";
  for (const api::Json& owner : api::at(gang, "metadata.ownerReferences")) {
    core::Origin origin{"", api::text_at(owner, "kind"), api::text_at(owner, "name"),
                        api::text_at(owner, "uid")};
    origin.replica = replica;
    if (kubernetes::record_name("", origin).name == name) return origin.display();
  }
  if (const std::size_t dash = stem.find('-'); dash != std::string::npos) stem[dash] = '/';
  return stem;
}

RecordedGang recorded_gang(const api::Json& gang) {
  const auto text = [&](const char* path) { return api::text_at(gang, path); };
  const std::string phase = text("status.phase");
  RecordedGang out{{}, text("metadata.namespace"), text("metadata.name"), text("status.queue")};
  out.in_repair = api::at(gang, "status.lostNode") == true;
  output::WaitRecord& record = out.record;
  std::string workload = record.origin = origin_of_gang(gang);
  std::replace(workload.begin(), workload.end(), '/', '-');
  record.workload = out.namespace_name + "/" + workload;
  record.state = phase == "Evicting" ? "being evicted" : lower_case(phase);
  record.reason = text("status.reason");
  record.message = text("status.message");
  record.outcome = outcome_of_gang(phase, record);
  record.predecessor = output::predecessor_of(api::at(gang, "status.predecessor"));
  record.cluster_queue = text("status.admission.clusterQueue");
  if (const std::string profile = text("status.requeueState.profile"); !profile.empty())
    record.profile = profile;
  return out;
}

/// Returns no items if the kind does not exist, or if the user may not list it.
std::vector<api::Json> readable_items(Remote& cluster, const http::Request& request) {
  std::vector<api::Json> items;
  try {
    cluster.list(request, [&](api::Json& page) {
      items.insert(items.end(), page["items"].begin(), page["items"].end());
    });
  } catch (const CommandError& error) {
    if (error.exit() != Exit::kDenied && error.exit() != Exit::kNotFound) throw;
  }
  return items;
}

RecordedGang recorded_workload(const api::Json& workload, const std::vector<api::Json>& events) {
  RecordedGang out{{},
                   api::text_at(workload, "metadata.namespace"),
                   api::text_at(workload, "metadata.name"),
                   api::text_at(workload, "spec.queueName")};
  output::WaitRecord& record = out.record;
  record.workload = out.namespace_name + "/" + out.name;
  record.origin = "workload/" + out.name;
  for (const api::Json& owner : api::at(workload, "metadata.ownerReferences"))
    record.origin = lower_case(api::text_at(owner, "kind")) + "/" + api::text_at(owner, "name");
  const auto holds = [&](const char* type) {
    return api::text_at(api::condition_of(workload, type), "status") == "True";
  };
  if (holds("Finished") || holds("QuotaReserved")) {
    record.outcome = core::Outcome::kPlaced;
    record.state = holds("Finished") ? "finished" : holds("Evicted") ? "being evicted" : "admitted";
    return out;
  }
  record.reason = "Pending";
  record.message = "its Workload has no recent Event of Tessera";
  std::string latest;
  for (const api::Json& event : events) {
    if (api::at(event, "involvedObject.uid") != api::at(workload, "metadata.uid") ||
        api::text_at(event, "eventTime") < latest)
      continue;
    latest = api::text_at(event, "eventTime");
    record.reason = api::text_at(event, "reason");
    record.message = api::text_at(event, "message");
  }
  record.outcome = outcome_of_gang("Waiting", record);
  return out;
}

bool answers_to(const RecordedGang& gang, const std::string& name) {
  const std::string& origin = gang.record.origin;
  const std::size_t slash = name.find('/');
  const std::string type =
      slash == std::string::npos ? "" : lower_case(name.substr(0, name.find_first_of("./")));
  const std::string own = name.substr(slash + 1), kind = origin.substr(0, origin.find('/'));
  const bool is_of_kind = type.empty() || type == kind || type == kind + "s";
  return own == gang.name || gang.namespace_name + "/" + own == gang.record.workload ||
         (is_of_kind && origin == kind + "/" + own);
}

bool may_list(Remote& cluster, const char* path) {
  try {
    cluster.call({"GET", path, {{"limit", "1"}}});
  } catch (const CommandError& error) {
    if (error.exit() == Exit::kDenied) return false;
    throw CommandError(error.exit(),
                       std::string("the Kubernetes API server cannot be read: ") + error.what());
  }
  return true;
}

}  // namespace

bool RecordedGang::competes() const {
  static const std::set<std::string> kHeld = {"Inactive",  "Invalid",       "Gated",
                                              "Bypassed",  "QueueMissing",  "QueueStopped",
                                              "Namespace", "AdmissionCheck"};
  return record.outcome != core::Outcome::kPlaced && !kHeld.contains(record.reason);
}

ClusterGangs::ClusterGangs(const LiveFlags& flags, const std::string& namespace_name) {
  const kubernetes::Access access = access_of(flags);
  Remote cluster(access);
  may_read_cluster_ = may_list(cluster, "/api/v1/nodes") && may_list(cluster, "/api/v1/pods");
  const std::string own = namespace_name.empty() ? access.namespace_name : namespace_name;
  listing_ = list(cluster, "");
  if (listing_ == Listing::kDenied) {
    may_read_cluster_ = false;
    listing_ = list(cluster, own);
  }
  if (!may_read_cluster_) add_workloads(cluster, own);
}

/// In a delegated queue, the record consists of a Workload and its Events.
void ClusterGangs::add_workloads(Remote& cluster, const std::string& namespace_name) {
  const kubernetes::Resource of_workloads{"kueue.x-k8s.io", "v1beta2", "Workload", "workloads"},
      of_events{"", "v1", "Event", "events"};
  const auto workloads = readable_items(cluster, {"GET", of_workloads.path(namespace_name)});
  if (workloads.empty()) return;
  const auto events = readable_items(
      cluster, {"GET",
                of_events.path(namespace_name),
                {{"fieldSelector",
                  "involvedObject.kind=Workload,reportingComponent=tessera.dev/scheduler"}}});
  for (const api::Json& each : workloads) {
    const RecordedGang gang = recorded_workload(each, events);
    gangs_.try_emplace(gang.record.workload, gang);
  }
}

ClusterGangs::Listing ClusterGangs::list(Remote& cluster, const std::string& namespace_name) {
  try {
    cluster.list({"GET", kubernetes::gang_resource().path(namespace_name, "")},
                 [&](api::Json& page) {
                   for (const api::Json& each : page["items"]) {
                     const RecordedGang gang = recorded_gang(each);
                     gangs_[gang.namespace_name + "/" + gang.name] = gang;
                   }
                 });
  } catch (const CommandError& error) {
    if (error.exit() == Exit::kDenied) return Listing::kDenied;
    if (error.exit() == Exit::kNotFound) return Listing::kNoSuchKind;
    throw;
  }
  return Listing::kRead;
}

const RecordedGang* ClusterGangs::of(const core::Workload& workload) const {
  const auto found = gangs_.find(kubernetes::record_name(workload).key());
  return found == gangs_.end() ? nullptr : &found->second;
}

const RecordedGang* ClusterGangs::named(const std::string& name,
                                        const std::string& namespace_name) const {
  const RecordedGang* found = nullptr;
  for (const auto& [key, gang] : gangs_) {
    const bool is_elsewhere = !namespace_name.empty() && gang.namespace_name != namespace_name;
    if (is_elsewhere || !answers_to(gang, name)) continue;
    if (found != nullptr)
      throw CommandError(Exit::kUsage, name + " may mean the Gangs " + found->namespace_name + "/" +
                                           found->name + " and " + key);
    found = &gang;
  }
  return found;
}

std::string ClusterGangs::why_absent() const {
  if (listing_ == Listing::kNoSuchKind)
    return "This is a forecast, because Tessera is not installed in the cluster.";
  if (listing_ == Listing::kDenied)
    return "You may not list Gangs, so the scheduler's own answer is unknown.";
  return "It has no Gang. Tessera schedules only jobs that have its gate or scheduler name, or "
         "that are suspended in a queue that it manages.";
}

ServerRecord record_of_server(const ServerFlags& flags, const core::Workload& workload) {
  Remote server(flags);
  api::Json told;
  try {
    told = server.json(
        {"GET", server.kind("wl").path(workload.namespace_name, workload.name) + "/explain"});
  } catch (const CommandError& error) {
    if (error.exit() != Exit::kNotFound) throw;
  }
  ServerRecord out{.open_effect = api::text_at(told, "openEffect.message")};
  for (const auto outcome :
       {core::Outcome::kWaits, core::Outcome::kNever, core::Outcome::kInvalid}) {
    if (api::text_at(told, "result") == core::outcome_name(outcome))
      out.wait = output::WaitRecord{workload.key(),
                                    workload.origin.display(),
                                    outcome,
                                    "waiting",
                                    api::text_at(told, "reason"),
                                    api::text_at(told, "message"),
                                    api::text_at(told, "profile"),
                                    api::text_at(told, "clusterQueue"),
                                    api::text_at(told, "podSet"),
                                    output::predecessor_of(api::at(told, "predecessor"))};
  }
  return out;
}

}  // namespace tessera::app
