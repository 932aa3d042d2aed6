// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/autoscaler.h"

namespace tessera::simulation {
namespace {

constexpr Verdict kIsRecorded{"new request", "its Gang has the quota and names it"},
    kArrivedLate{"new request", "a delayed create has arrived after its admission ended", 3},
    kNoRequestLeft{"end of an admission", "its request was deleted first"},
    kLateRequestLeft{"end of an admission", "a delayed create has restored its request", 3},
    kTemplateIsUsed{"template at rest", "its Gang names its request"},
    kTemplateArrivedLate{"template at rest", "it waits for the end of its Gang after a fault", 10};

const std::string& request_of(const Json& gang) {
  return text(gang, {"status", "provisioning", "request"});
}

std::int64_t sum_of(const Json& list, Path path) {
  std::int64_t sum = 0;
  for (const Json& each : list) sum += number(each, path);
  return sum;
}

std::int64_t pods_in(const Json& request) {
  return sum_of(field(request, {"spec", "podSets"}), {"count"});
}

const std::string& owner_uid(const Json& object) {
  return text(object, {"metadata", "ownerReferences", "uid"});
}

}  // namespace

Autoscaler::Autoscaler(Cluster& cluster) : cluster_(cluster), server_(cluster.server) {
  for (const char* resource : {"admissionchecks", kRequestConfigs, kRequests})
    server_.install(resource);
  Json check = named("nodes"), config = named("nodes");
  check["spec"] = {
      {"controllerName", "kueue.x-k8s.io/provisioning-request"},
      {"parameters",
       {{"apiGroup", "kueue.x-k8s.io"}, {"kind", "ProvisioningRequestConfig"}, {"name", "nodes"}}}};
  config["spec"]["provisioningClassName"] = "atomic";
  server_.put("admissionchecks", check);
  server_.put(kRequestConfigs, config);
  server_.observe(std::bind_front(&Autoscaler::follow, this));
}

void Autoscaler::add_check_to(const std::string& queue) {
  Json change;
  change["spec"]["admissionChecksStrategy"]["admissionChecks"][0]["name"] = "nodes";
  server_.patch("clusterqueues", queue, change);
}

void Autoscaler::set_condition(const std::string& request, const std::string& type, bool holds,
                               const std::string& message) {
  Json conditions = Json::array();
  for (const Json& each : field(server_.get(kRequests, request), {"status", "conditions"})) {
    if (each["type"] != type) conditions.push_back(each);
  }
  conditions.push_back({{"type", type},
                        {"status", holds ? "True" : "False"},
                        {"message", message},
                        {"lastTransitionTime", timestamp(cluster_.loop.wall_time())}});
  cluster_.network.note("the autoscaler sets " + type + " of " + request);
  server_.patch(kRequests, request, {{"status", {{"conditions", conditions}}}});
}

const Json& Autoscaler::gang_of(const Json& object) {
  const Json& gang = server_.get("gangs", owner_of(object));
  return text(gang, {"metadata", "uid"}) == owner_uid(object) ? gang : server_.get("gangs", "");
}

void Autoscaler::follow(const std::string& resource, const Json& before, const Json& after) {
  const bool is_owned = resource == kRequests || resource == "podtemplates";
  if ((resource == "gangs" && after.is_null()) || (is_owned && before.is_null()))
    cluster_.loop.after(cluster_.loop.between(0, kSecond), [this] { collect_garbage(); });
  if (resource == "gangs" && !after.is_null()) check_gang(before, after);
  if (resource == "pods" && !before.is_null() && node_of(before).empty() && !node_of(after).empty())
    check_release(after);
  if (resource != kRequests) return;
  if (after.is_null()) late_.erase(name_of(before));
  if (!before.is_null()) return;
  created_.push_back(name_of(after));
  check_creation(after);
  later(after, [after, this] { accept(after); });
}

void Autoscaler::check_creation(const Json& request) {
  const Json& gang = gang_of(request);
  const std::string what = "the request " + name_of(request);
  if (gang.is_null()) return;  // The garbage collector deletes it.
  // A gang that has run orders no more nodes, and gives back the quota of its finished pods.
  const bool has_run = field(gang, {"status", "requeueState", "progress", "ran"}) == true;
  // The leader may already have passed on the quota of a victim whose request it did not find.
  const bool may_follow_deletion =
      text(gang, {"status", "phase"}) == "Evicting" && cluster_.network.lag.is_raised();
  if (admission_of(gang).is_null() || request_of(gang) != name_of(request) || has_run ||
      may_follow_deletion) {
    late_.insert(name_of(request));
    if (cluster_.network.lag.is_raised()) return cluster_.network.pass(kArrivedLate);
    return cluster_.checker.report(2, what + " has no reserved quota");
  }
  cluster_.network.pass(kIsRecorded);
  if (pods_in(request) != sum_of(admission_of(gang)["podSetAssignments"], {"count"}))
    cluster_.checker.report(2, what + " has other counts than its admission");
  for (const auto& [name, other] : server_.all(kRequests)) {
    if (name != name_of(request) && owner_uid(other) == owner_uid(request) && !late_.contains(name))
      cluster_.checker.report(2, what + " doubles " + name);
  }
  const std::string& queue = text(admission_of(gang), {"clusterQueue"});
  std::int64_t gpus = 0;
  for (const auto& [name, each] : server_.all(kRequests)) {
    const Json& admission = admission_of(gang_of(each));
    // A job that ends gives its quota back at once, and its request is deleted afterwards.
    const Json& job = cluster_.workloads.owner(owner_of(gang_of(each)));
    const bool has_ended = job.is_null() || is_complete(job);
    if (!has_ended && !late_.contains(name) && text(admission, {"clusterQueue"}) == queue)
      gpus += sum_of(admission["podSetAssignments"], {"resourceUsage", kGpu});
  }
  if (gpus > nominal_gpus(server_.get("clusterqueues", queue)))
    cluster_.checker.report(2, what + " exceeds the quota of " + queue);
}

void Autoscaler::check_gang(const Json& before, const Json& after) {
  const Path attempt = {"status", "provisioning", "attempt"};
  if (number(after, attempt) < number(before, attempt))
    cluster_.checker.report(2, "the attempt of " + name_of(after) + " falls");
  const std::string& request = request_of(before);
  if (request.empty() || (request_of(after) == request && !admission_of(after).is_null())) return;
  if (server_.get(kRequests, request).is_null()) return cluster_.network.pass(kNoRequestLeft);
  late_.insert(request);
  if (cluster_.network.lag.is_raised()) return cluster_.network.pass(kLateRequestLeft);
  cluster_.checker.report(2, "the request " + request + " outlives its admission");
}

void Autoscaler::check_release(const Json& pod) {
  const Json& annotations = field(pod, {"metadata", "annotations"});
  const Json& gang = server_.get("gangs", text(annotations, {"tessera.dev/gang"}));
  const std::string& request =
      text(annotations, {"autoscaling.x-k8s.io/consume-provisioning-request"});
  if (!gang.is_null() && request != request_of(gang))
    cluster_.checker.report(1, name_of(pod) + " does not name the request of its Gang");
}

void Autoscaler::check_leftovers() {
  for (const auto& [name, request] : server_.all(kRequests)) {
    const Json& gang = gang_of(request);
    if (admission_of(gang).is_null() || request_of(gang) != name)
      cluster_.checker.report(5, "the request " + name + " stays without an admission");
  }
  for (const auto& [name, each] : server_.all("podtemplates")) {
    if (name.starts_with(request_of(gang_of(each)) + "-")) {
      cluster_.network.pass(kTemplateIsUsed);
    } else if (cluster_.network.lag.was_raised_since(0)) {
      cluster_.network.pass(kTemplateArrivedLate);
    } else {
      cluster_.checker.report(5, "the template " + name + " stays without a request");
    }
  }
}

void Autoscaler::collect_garbage() {
  for (const char* resource : {kRequests, "podtemplates"}) {
    for (const auto& [name, each] : FakeApiServer::Objects(server_.all(resource))) {
      if (gang_of(each).is_null()) server_.erase(resource, name);
    }
  }
}

void Autoscaler::later(const Json& request, std::function<void()> step) {
  cluster_.loop.after(cluster_.loop.between(0, longest_delay),
                      [request, step = std::move(step), this] {
                        if (text(server_.get(kRequests, name_of(request)), {"metadata", "uid"}) ==
                            text(request, {"metadata", "uid"}))
                          step();
                      });
}

void Autoscaler::accept(const Json& request) {
  const std::string& name = name_of(request);
  const Response response = respond();
  if (response == Response::kIgnored) return;
  for (const Json& each : request["spec"]["podSets"]) {
    if (server_.get("podtemplates", text(each, {"podTemplateRef", "name"})).is_null())
      return set_condition(name, "Failed", true, "a template is missing");
  }
  set_condition(name, "Accepted", true);
  later(request, [=, this] {
    if (response == Response::kFailed) return set_condition(name, "Failed", true, "out of stock");
    if (response == Response::kPending) return set_condition(name, "Provisioned", false, "queued");
    provision(request, response);
  });
}

/// The condition comes before the nodes, which join one by one.
void Autoscaler::provision(const Json& request, Response response) {
  const std::string& name = name_of(request);
  server_.patch(kRequests, name, {{"status", {{"provisioningClassDetails", {{"Order", name}}}}}});
  set_condition(name, "Provisioned", true);
  if (response == Response::kExpired)
    return later(request, [=, this] { set_condition(name, "BookingExpired", true); });
  for (std::int64_t i = 0; response != Response::kNoNodes && i < pods_in(request); ++i) {
    if (i == 0 || response == Response::kScattered) ++racks_;
    const std::string rack = "new" + std::to_string(racks_);
    Json node = node_manifest(rack + "-" + std::to_string(i), rack);
    node["metadata"]["labels"][kOrderLabel] = name;
    cluster_.loop.after(cluster_.loop.between(0, longest_delay),
                        [node, this] { server_.put("nodes", node); });
  }
}

}  // namespace tessera::simulation
