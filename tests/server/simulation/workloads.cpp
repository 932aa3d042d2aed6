// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/workloads.h"

namespace tessera::simulation {
namespace {

/// The Job controller waits this long after that many failures.
std::int64_t real_backoff(std::int64_t failures) {
  constexpr std::int64_t kLongest = 600 * kSecond;
  return failures == 0
             ? 0
             : std::min(kLongest, 10 * kSecond << std::min<std::int64_t>(failures - 1, 6));
}

}  // namespace

Workloads::Workloads(EventLoop& loop, FakeApiServer& server, const Controllers& nodes)
    : loop_(loop), server_(server), nodes_(nodes) {
  server.observe(std::bind_front(&Workloads::follow, this));
}

const Json& Workloads::owner(const std::string& name) {
  for (const char* resource : {"jobs", "statefulsets"}) {
    if (const Json& found = server_.get(resource, name); !found.is_null()) return found;
  }
  return server_.get("deployments", name);
}

void Workloads::patch(const std::string& name, const Json& change) {
  server_.patch(resource_of(owner(name)), name, change);
}

void Workloads::follow(const std::string& resource, const Json& before, const Json& after) {
  const Json& object = after.is_null() ? before : after;
  // An update can give an orphan a reference to an owner that no longer exists.
  const auto is_owned = [](const Json& each) {
    return !text(each, {"metadata", "ownerReferences", "uid"}).empty();
  };
  if (resource == "gangs" && (before.is_null() || (!is_owned(before) && is_owned(after))))
    queue(owner_of(object));
  if (resource == "jobs" || resource == "statefulsets" || resource == "deployments" ||
      resource == "poddisruptionbudgets")
    queue(name_of(object));
  if (resource != "pods") return;
  if (before.is_null()) pods_[app_of(object)].insert(name_of(object));
  if (after.is_null()) pods_[app_of(object)].erase(name_of(object));
  if (is_live(before) && !is_live(after) && !uncounted_.contains(name_of(before)))
    note_failure(app_of(before));
  queue(app_of(object));
}

void Workloads::note_failure(const std::string& name) {
  if (restarts_whole_.contains(name)) return void(restarting_.insert(name));
  ++failures_[name];
  if (const auto found = backoffs_.find(name); found != backoffs_.end()) {
    JobBackoff& own = found->second;
    const std::int64_t pause = real_backoff(++own.failures) / (own.pace == Pace::kReal ? 1 : 20);
    own.until = loop_.now() + pause;
    loop_.after(pause, [=, this] { queue(name); });
  }
  if (coupled_.contains(name) && !is_crashing_)
    loop_.after(loop_.between(0, 2 * kSecond), [=, this] { crash(name); });
}

std::int64_t Workloads::longest_backoff(const std::string& name) {
  return real_backoff(number(server_.get("jobs", name), {"status", "failed"}));
}

bool Workloads::is_any_backing_off() const {
  return std::any_of(backoffs_.begin(), backoffs_.end(),
                     [this](const auto& each) { return each.second.until > loop_.now(); });
}

/// Returns true once no old pod is left.
bool Workloads::delete_old_pods(const std::string& name) {
  for (const std::string& pod : pods_of(name)) server_.delete_pod(pod);
  return pods_of(name).empty() && restarting_.erase(name) > 0;
}

void Workloads::crash(const std::string& name) {
  is_crashing_ = true;
  for (const std::string& each : pods_of(name)) {
    const Json& pod = server_.get("pods", each);
    if (is_running(pod) && !nodes_.is_dead(node_of(pod)))
      server_.patch("pods", each, {{"status", {{"phase", "Failed"}, {"conditions", nullptr}}}});
  }
  is_crashing_ = false;
}

void Workloads::queue(const std::string& name) {
  if (!queued_.insert(name).second) return;
  loop_.after(loop_.between(0, 500 * kMillisecond), [=, this] {
    queued_.erase(name);
    if (stopped_.contains(name)) return;
    collect_garbage(name);
    const std::string kind = text(owner(name), {"kind"});
    if (kind == "Job") sync_job(name);
    if (kind == "StatefulSet") sync_stateful_set(name);
    if (kind == "Deployment") sync_deployment(name);
    sync_budget(name);
  });
}

void Workloads::collect_garbage(const std::string& name) {
  const auto is_garbage = [&](const Json& object) {
    const std::string& kind = text(object, {"metadata", "ownerReferences", "kind"});
    if (kind == "ReplicaSet") return owner(name).is_null();
    return (kind == "Job" || kind == "StatefulSet") && owner_of(object) == name &&
           text(object, {"metadata", "ownerReferences", "uid"}) !=
               text(owner(name), {"metadata", "uid"});
  };
  if (owner(name).is_null()) server_.erase("replicasets", name);
  for (const std::string& pod : pods_of(name)) {
    if (is_garbage(server_.get("pods", pod))) server_.delete_pod(pod);
  }
  for (const auto& [own, gang] : server_.all("gangs")) {
    if (!is_garbage(gang)) continue;
    queue(name);
    return server_.erase("gangs", own);
  }
}

void Workloads::count_finished(const std::string& name) {
  const std::int64_t completions = number(owner(name), {"spec", "completions"});
  auto& finished = finished_[name];
  if (finished.empty()) return;
  finished.erase(finished.lower_bound(completions), finished.end());
  Json status{{"completedIndexes", ""}, {"failedIndexes", ""}};
  status["succeeded"] =
      std::count_if(finished.begin(), finished.end(), [](const auto& each) { return each.second; });
  for (const auto& [index, succeeded] : finished) {
    auto& list = status[succeeded ? "completedIndexes" : "failedIndexes"].get_ref<std::string&>();
    list.append(list.empty() ? "" : ",").append(std::to_string(index));
  }
  if (text(owner(name), {"spec", "completionMode"}) == "NonIndexed")
    status["completedIndexes"] = status["failedIndexes"] = nullptr;
  if (std::ssize(finished) == completions)
    status["conditions"][0] = {{"type", "Complete"}, {"status", "True"}};
  patch(name, {{"status", status}});
}

void Workloads::sync_job(const std::string& name) {
  count_finished(name);
  const Json& job = owner(name);
  if (enforces_backoff_limits_ && failures_[name] > 0) {
    patch(name, {{"status", {{"failed", failures_[name]}}}});
    if (failures_[name] > job["spec"].value("backoffLimit", 6)) fail_job(name);
  }
  const std::int64_t wanted = job["spec"]["suspend"] == true ? 0 : wanted_pods(job);
  if (wanted > 0 && field(job, {"status", "startTime"}).is_null())
    patch(name, {{"status", {{"startTime", timestamp(loop_.wall_time())}}}});
  if (restarting_.contains(name) && !delete_old_pods(name)) return;
  std::set<std::int64_t> active;
  for (const std::string& each : pods_of(name)) {
    const Json& pod = server_.get("pods", each);
    if (has_ended(pod) || is_terminating(pod)) continue;
    if (index_of(pod) >= number(job, {"spec", "completions"}) || std::ssize(active) == wanted) {
      uncounted_.insert(each);
      server_.delete_pod(each);
    } else {
      active.insert(index_of(pod));
    }
  }
  if (loop_.now() < creates_from(name)) return;
  const std::int64_t most = is_limited(name) ? std::min(wanted, limits_[name]) : wanted;
  for (std::int64_t index = 0; std::ssize(active) < most; ++index) {
    if (finished_[name].contains(index) || !active.insert(index).second) continue;
    create_pod(job, index);
    if (loop_.percent(20)) return;  // The other pods come with the next batch.
  }
}

void Workloads::sync_stateful_set(const std::string& name) {
  const Json& set = owner(name);
  for (const std::string& each : pods_of(name)) {
    const Json& pod = server_.get("pods", each);
    if (owner_of(pod).empty())
      server_.patch("pods", each, {{"metadata", {{"ownerReferences", reference_to(set)}}}});
    if (has_ended(pod) || index_of(pod) >= size_of(set)) server_.delete_pod(each);
  }
  std::string outdated;
  bool all_run = true;
  for (std::int64_t index = 0; index < size_of(set); ++index) {
    const Json& pod = server_.get("pods", name + "-" + std::to_string(index));
    if (field(pod, {"metadata", "labels", "revision"}) !=
        field(set, {"spec", "template", "metadata", "labels", "revision"}))
      outdated = name_of(pod);
    if (pod.is_null() && !(is_limited(name) && index >= limits_[name]) &&
        (all_run || text(set, {"spec", "podManagementPolicy"}) == "Parallel"))
      create_pod(set, index);
    all_run = all_run && is_ready(pod);
  }
  if (all_run) server_.delete_pod(outdated);
}

/// Its one ReplicaSet has the same name.
void Workloads::sync_deployment(const std::string& name) {
  Json set = named(name);
  set["metadata"]["ownerReferences"] = reference_to(owner(name));
  set["spec"] = owner(name)["spec"];
  server_.put("replicasets", set);
  std::int64_t live = 0;
  for (const std::string& each : pods_of(name)) {
    const Json& pod = server_.get("pods", each);
    live += is_live(pod) ? 1 : 0;
    if (has_ended(pod) || live > size_of(owner(name))) server_.delete_pod(each);
  }
  for (; live < size_of(owner(name)); ++live) create_pod(server_.get("replicasets", name), 0);
}

bool Workloads::differs_from_template(const std::string& name) {
  const Json& own = owner(name);
  if (own.is_null()) return false;
  return limits_.contains(name) || gpus_of(next_pod(own, 0)) != gpus_of(own["spec"]["template"]);
}

void Workloads::sync_budget(const std::string& name) {
  const Json& budget = server_.get("poddisruptionbudgets", name);
  if (budget.is_null()) return;
  const std::int64_t desired =
      budget["spec"].contains("minAvailable")
          ? number(budget, {"spec", "minAvailable"})
          : std::max<std::int64_t>(
                0, size_of(owner(name)) - number(budget, {"spec", "maxUnavailable"}));
  std::int64_t healthy = 0;
  for (const std::string& pod : pods_[name]) healthy += is_ready(server_.get("pods", pod)) ? 1 : 0;
  const Json status{{"currentHealthy", healthy},
                    {"desiredHealthy", desired},
                    {"disruptionsAllowed", std::max<std::int64_t>(0, healthy - desired)}};
  server_.patch("poddisruptionbudgets", name, {{"status", status}});
}

Json Workloads::next_pod(const Json& owner, std::int64_t index) {
  Json pod = owner["spec"]["template"];
  Json& metadata = pod["metadata"];
  metadata["name"] = name_of(owner) + "-" + std::to_string(index) +
                     (is_service(owner) ? "" : "-" + std::to_string(pods_created_));
  metadata["labels"][kIndexLabel] = metadata["labels"]["apps.kubernetes.io/pod-index"] =
      std::to_string(index);
  if (text(owner, {"spec", "completionMode"}) == "NonIndexed")
    metadata["name"] = name_of(owner) + "-x" + std::to_string(pods_created_ * 7919 % 10007);
  metadata["ownerReferences"] = reference_to(owner);
  pod["status"]["phase"] = "Pending";
  // The admission plugin DefaultTolerationSeconds adds this.
  pod["spec"]["tolerations"].push_back({{"key", kUnreachableTaint},
                                        {"operator", "Exists"},
                                        {"effect", "NoExecute"},
                                        {"tolerationSeconds", 300}});
  const Json& priority = server_.get("priorityclasses", text(pod, {"spec", "priorityClassName"}));
  if (!priority.is_null()) pod["spec"]["priority"] = priority["value"];
  for (const std::string& name : {std::string(), name_of(owner)}) {
    for (const auto& webhook : webhooks_[name]) webhook(pod);
  }
  return pod;
}

void Workloads::create_pod(const Json& owner, std::int64_t index) {
  ++pods_created_;
  server_.put("pods", next_pod(owner, index));
}

void Workloads::finish_pod(const std::string& pod, bool succeeds) {
  const Json& own = server_.get("pods", pod);
  if (!is_running(own) || nodes_.is_dead(node_of(own)) || is_service(owner(app_of(own)))) return;
  uncounted_.insert(pod);
  if (succeeds && backoffs_.contains(app_of(own))) backoffs_[app_of(own)].failures = 0;
  finished_[app_of(own)][index_of(own)] = succeeds;
  server_.patch(
      "pods", pod,
      {{"status", {{"phase", succeeds ? "Succeeded" : "Failed"}, {"conditions", nullptr}}}});
}

void Workloads::finish_job(const std::string& name) {
  for (const std::string& pod : pods_of(name)) finish_pod(pod);
}

void Workloads::fail_job(const std::string& name) {
  Json status;
  status["conditions"][0] = {{"type", "FailureTarget"}, {"status", "True"}};
  if (wanted_pods(owner(name)) > 0) server_.patch("jobs", name, {{"status", status}});
}

void Workloads::resize(const std::string& name, std::int64_t pods) {
  const Json& own = owner(name);
  if (wanted_pods(own) == 0) return;
  Json spec{{is_service(own) ? "replicas" : "parallelism", pods}};
  if (text(own, {"spec", "completionMode"}) == "Indexed" &&
      size_of(own) == number(own, {"spec", "completions"}))
    spec["completions"] = pods;
  patch(name, {{"spec", spec}});
  if (spec.contains("completions")) count_finished(name);
}

void Workloads::roll(const std::string& name, std::int64_t gpus) {
  change_template(
      name, {{"containers", pod_manifest({.name = name, .gpus = gpus})["spec"]["containers"]}});
}

void Workloads::roll_to(const std::string& name, const Json& node_selector) {
  change_template(name, {{"nodeSelector", node_selector}});
}

void Workloads::change_template(const std::string& name, const Json& spec) {
  Json pod{{"spec", spec}};
  pod["metadata"]["labels"]["revision"] = std::to_string(++pods_created_);
  server_.patch("statefulsets", name, {{"spec", {{"template", pod}}}});
}

void Workloads::orphan(const std::string& name) {
  const Json change{{"metadata", {{"ownerReferences", nullptr}}}};
  patch(name, {{"metadata", {{"deletionTimestamp", timestamp(loop_.wall_time())}}}});
  for (const std::string& pod : pods_of(name)) server_.patch("pods", pod, change);
  for (const auto& [own, gang] : server_.all("gangs")) {
    if (owner_of(gang) == name) server_.patch("gangs", own, change);
  }
  server_.erase(resource_of(owner(name)), name);
}

void Workloads::add_budget(const std::string& name, std::int64_t max_unavailable) {
  Json budget = named(name);
  budget["spec"] = {{"maxUnavailable", max_unavailable},
                    {"selector", {{"matchLabels", {{"app", name}}}}}};
  server_.put("poddisruptionbudgets", budget);
}

void Workloads::limit_pods(const std::string& name, std::int64_t most) {
  limits_[name] = most;
  queue(name);
}

}  // namespace tessera::simulation
