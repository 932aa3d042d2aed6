// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/provisioning/provisioner.h"

#include <algorithm>

#include "actors/capacity/state_hash.h"
#include "actors/queues/admission_checks.h"
#include "model/codec/record_text.h"
#include "topology/text/wording.h"

namespace tessera::kubernetes {
namespace {

constexpr const char* kSparesNodes = "it needs no new nodes";

std::uint64_t hash_of_request(const core::Workload& workload) {
  core::Workload only;
  std::tie(only.gang, only.queue, only.claims_gpus) =
      std::tie(workload.gang, workload.queue, workload.claims_gpus);
  return core::text_hash(core::text_of_value(only));
}

bool needs_nodes(const core::Workload& workload, const ProvisioningConfig& config) {
  const std::vector<solver::PodSet>& all = workload.gang.pod_sets;
  return std::any_of(all.begin(), all.end(), [&](const solver::PodSet& pods) {
    return pods.count > 0 && uses_managed_resource(pods, config.managed_resources);
  });
}

core::GangOrder order_to_pass(std::optional<core::WorkloadCheck> check) {
  core::GangOrder order;
  order.what = core::GangOrder::What::kPassCheck;
  order.check = std::move(check);
  return order;
}

/// The scheduler tries to assign nodes from the time at which the check is passed.
std::string refusal_of_second_pass(const core::WorkloadState& gang) {
  if (!gang.passed_check || gang.reason == core::Reason::kNone) return {};
  return std::string(core::reason_name(gang.reason)) + ": " + gang.message;
}

}  // namespace

Provisioner::Provisioner(const Ports& ports)
    : shared_(ports.shared),
      calls_(ports.calls),
      record_(ports.record),
      attempt_(record_.provisioning()),
      announce_(ports.announce),
      writer_(shared_.mirror, calls_, ports.confirmation, record_,
              [this] {
                announce_("ProvisioningRequested",
                          "ProvisioningRequest " + attempt_.request +
                              " asks for nodes of the class " + attempt_.class_name,
                          false);
              }),
      is_ending_(record_.current() == nullptr || !record_.current()->has_admission) {}

bool Provisioner::has_come(std::int64_t time) const {
  return calls_.is_past(calls_.now() + (time - shared_.runtime.wall_time()));
}

std::vector<std::string> Provisioner::served_checks(const core::WorkloadState& gang) const {
  std::vector<std::string> served;
  const core::PlanQueue* queue = shared_.mirror.queues().find(gang.cluster_queue);
  if (queue == nullptr) return served;
  std::copy_if(queue->provisioning.begin(), queue->provisioning.end(), std::back_inserter(served),
               [&](const std::string& check) { return catalog().serves(check); });
  return served;
}

core::WorkloadCheck Provisioner::passed(const core::WorkloadState& gang,
                                        const std::string& check) const {
  core::WorkloadCheck out{check, core::CheckState::kReady};
  for (const solver::PodSet& pods : gang.workload->gang.pod_sets) {
    if (attempt_.node_selector.empty() || !uses_managed_resource(pods, attempt_.managed_resources))
      continue;
    topology::NodeFilter& filter =
        out.updates.emplace_back(core::WorkloadCheck::Update{pods.name, {}}).filter;
    for (const auto& [key, value] : attempt_.node_selector)
      filter.node_selector.emplace_back(key, value);
  }
  return out;
}

std::optional<Provisioner::Step> Provisioner::admitted(const core::WorkloadState& gang,
                                                       bool began) {
  if (is_ending_) end_attempt();
  writer_.remove_others(attempt_.request);
  const bool is_alone = !writer_.has_others(attempt_.request);
  if (gang.may_start()) return with_nodes(gang, began);
  const core::PlanQueue* queue = shared_.mirror.queues().find(gang.cluster_queue);
  const std::vector<std::string> open =
      queue == nullptr ? std::vector<std::string>()
                       : core::open_checks(*gang.workload, *queue, *gang.admission);
  if (open.empty() && gang.admission->is_delayed())
    return give_back("its queue no longer has the check");
  if (open.size() != 1 || !catalog().serves(open[0])) return std::nullopt;
  if (!gang.admission->is_delayed())
    return Step{kSparesNodes, {order_to_pass(passed(gang, open[0]))}};
  if (is_ending_ || (!is_alone && attempt_.request.empty()))
    return Step{"its last ProvisioningRequest is being deleted"};
  Step step = without_nodes(gang, check_ = open[0]);
  step.creates_request = step.creates_request && is_alone;
  return step;
}

/// DaemonSets come to a new node a moment after it is ready, and must get their room first.
std::optional<Provisioner::Step> Provisioner::with_nodes(const core::WorkloadState& gang,
                                                         bool began) {
  if (attempt_.request.empty() || is_ending_) return std::nullopt;
  // After a failover, a slot that moves must stay on the nodes of the request.
  if (!attempt_.node_selector.empty() && !gang.passed_check)
    return Step{"", {order_to_pass(passed(gang, "provisioning"))}};
  std::int64_t newest = 0;
  for (const core::PodSetAssignment& held : gang.admission->pod_sets) {
    for (std::size_t i = 0; !has_settled_ && !began && i < held.domains.size(); ++i) {
      const std::string node = shared_.mirror.nodes().of_host(held.domains[i].values.back());
      newest = std::max(newest, catalog().ready_since(node));
    }
  }
  if (!has_come(newest + shared_.settings.settle_time))
    return Step{"the nodes of ProvisioningRequest " + attempt_.request +
                " are new, and must be ready for kubernetes.provisioning.settleTime"};
  has_settled_ = true;
  attempt_.retry_at = 0;  // The nodes may have come just after a failure.
  forget_failures();
  return std::nullopt;
}

Provisioner::Step Provisioner::without_nodes(const core::WorkloadState& gang,
                                             const std::string& check) {
  const GangRecord* record = record_.current();
  if (record == nullptr) return {"its quota is reserved"};
  if (attempt_.request.empty()) return begin_attempt(gang, check);
  if (attempt_.has_failed()) return after_failure(check);
  if (attempt_.request != request_name({record_.name(), record->uid}, attempt_.number))
    return give_back("its Gang was deleted, together with its ProvisioningRequest");
  const SeenRequests& all = catalog().requests_of(record_.name());
  const auto seen = all.find(attempt_.request);
  const bool is_provisioned = seen != all.end() && seen->second.provisioned_at;
  if (!size_) size_ = gang.workload->total_pods();
  if (!is_provisioned && size_ != gang.workload->total_pods())
    return give_back("its size has changed, so it needs another request");
  if (seen != all.end() && !is_provisioned && is_outdated(gang, seen->second))
    return give_back("its ProvisioningRequestConfig has changed, so it needs another request");
  if (seen != all.end()) return follow_request(gang, check, seen->second);
  if (const std::string fault = catalog().fault_of(check); !fault.empty()) return {fault};
  Step step{"ProvisioningRequest " + attempt_.request + " is being created"};
  attempt_.node_selector.clear();
  if (gang.passed_check) step.directive.order = order_to_pass(std::nullopt);
  step.creates_request = !gang.passed_check;
  return step;
}

Provisioner::Step Provisioner::begin_attempt(const core::WorkloadState& gang,
                                             const std::string& check) {
  if (const std::string fault = catalog().fault_of(check); !fault.empty()) return give_back(fault);
  const ProvisioningConfig& config = *catalog().config_of(check);
  const std::vector<RequestedPods> pods =
      requested_pods(gang, shared_.mirror.queues(), config.managed_resources);
  if (pods.empty() && !gang.passed_check)
    return {kSparesNodes, {order_to_pass(passed(gang, check))}};
  if (pods.empty()) {
    const std::string refusal = refusal_of_second_pass(gang);
    return refusal.empty() ? Step{kSparesNodes} : give_back(refusal);
  }
  if (gang.workload->claims_gpus) {
    refusal_ = "its GPUs come from resource claims, for which no nodes can be requested";
  } else if (pods.size() > kMostRequestedPodSets) {
    refusal_ = "it has " + std::to_string(pods.size()) +
               " kinds of pods, but a ProvisioningRequest takes at most " +
               std::to_string(kMostRequestedPodSets);
  }
  refused_gang_ = hash_of_request(*gang.workload);
  if (!refusal_.empty()) return give_back(refusal_);
  if (attempt_.failures > config.retries)
    forget_failures();  // A user has activated the gang again.
  attempt_.retry_at = 0;
  attempt_.number = std::max(attempt_.number, record_.current()->provisioning.number) + 1;
  attempt_.request = request_name({record_.name(), record_.current()->uid}, attempt_.number);
  attempt_.class_name = config.class_name;
  attempt_.templates = std::ssize(pods);
  attempt_.managed_resources = config.managed_resources;
  has_settled_ = false;
  lacking_details_.clear();
  size_ = gang.workload->total_pods();
  return {"ProvisioningRequest " + attempt_.request + " is being created"};
}

/// The annotations of the job go before those of its first pod, and both before the config.
RequestParameters Provisioner::parameters_of(const core::WorkloadState& gang,
                                             const ProvisioningConfig& config) const {
  RequestParameters all;
  if (const Job* job = shared_.mirror.job(*gang.workload)) all = job->request_parameters;
  if (const auto& pods = shared_.mirror.members(gang.workload->uid); !pods.empty())
    all.merge(RequestParameters(pods.begin()->second->request_parameters));
  all.insert(config.parameters.begin(), config.parameters.end());
  return all;
}

/// As in Kueue, only the class and the config's own parameters count.
bool Provisioner::is_outdated(const core::WorkloadState& gang, const SeenRequest& request) const {
  const ProvisioningConfig* config = catalog().config_of(check_);
  if (config == nullptr || config->class_name.empty()) return false;
  const RequestParameters wanted = parameters_of(gang, *config);
  const auto differs = [&](const auto& each) {
    const auto own = request.parameters.find(each.first);
    return own == request.parameters.end() || own->second != wanted.at(each.first);
  };
  return config->class_name != attempt_.class_name ||
         std::any_of(config->parameters.begin(), config->parameters.end(), differs);
}

void Provisioner::create_request(const core::WorkloadState& gang) {
  const std::vector<RequestedPods> pods =
      requested_pods(gang, shared_.mirror.queues(), attempt_.managed_resources);
  // The pods have changed since the attempt was recorded, so its templates are no longer right.
  if (std::ssize(pods) != attempt_.templates) {
    is_ending_ = true;
    return calls_.wake();
  }
  writer_.create(
      attempt_, pods,
      {parameters_of(gang, *catalog().config_of(check_)), shared_.settings.template_labels});
}

Provisioner::Step Provisioner::follow_request(const core::WorkloadState& gang,
                                              const std::string& check,
                                              const SeenRequest& request) {
  const std::string name = "ProvisioningRequest " + attempt_.request;
  const std::string comment = request.message.empty() ? "" : ": " + request.message;
  const std::int64_t timeout = shared_.settings.join_timeout;
  if (!request.failure.empty()) return fail(check, name + " has the condition " + request.failure);
  if (!request.is_accepted) {
    const std::string why = "no autoscaler has accepted " + name + comment;
    return has_come(request.created + timeout) ? fail(check, why) : Step{why};
  }
  if (!request.provisioned_at) return {name + " is not provisioned yet" + comment};
  const std::string refusal = refusal_of_second_pass(gang);
  Step step{name + " is provisioned" +
            (refusal.empty() ? "" : ", but the gang does not fit: " + refusal)};
  // A new leader first lets the scheduler try, because the nodes may have joined in time.
  if (!refusal.empty() && has_come(*request.provisioned_at + timeout))
    return fail(check, step.message);
  if (gang.passed_check) return step;
  const ProvisioningConfig* config = catalog().config_of(check);
  if (config == nullptr) return give_back(catalog().fault_of(check));
  for (const auto& [label, detail] : config->label_details) {
    if (request.details.contains(detail)) {
      attempt_.node_selector[label] = request.details.at(detail);
    } else if (lacking_details_.insert(detail).second) {
      announce_("ProvisioningDetailMissing",
                std::string(name)
                    .append(" lacks the detail ")
                    .append(detail)
                    .append(", so the pods get no node selector for " + label),
                true);
    }
  }
  step.directive.order = order_to_pass(passed(gang, check));
  return step;
}

Provisioner::Step Provisioner::fail(const std::string& check, const std::string& why) {
  constexpr std::size_t kLongestFailure = 1000;
  constexpr std::int64_t kMostDoublings = 31;
  const ProvisioningConfig* known = catalog().config_of(check);
  const ProvisioningConfig config = known == nullptr ? ProvisioningConfig() : *known;
  const std::int64_t seconds =
      std::min(config.longest_backoff_seconds,
               config.first_backoff_seconds << std::min(attempt_.failures++, kMostDoublings));
  attempt_.retry_at = (shared_.runtime.wall_time() / kSecond + 1 + seconds) * kSecond;
  attempt_.last_failure = why.substr(0, kLongestFailure);
  announce_("ProvisioningFailed", why, true);
  return after_failure(check);
}

Provisioner::Step Provisioner::after_failure(const std::string& check) const {
  const ProvisioningConfig* config = catalog().config_of(check);
  Step step = give_back(attempt_.last_failure);
  step.directive.order->requeue_at = attempt_.retry_at;
  if (config != nullptr && attempt_.failures > config->retries)
    step.directive = {.why = attempt_.last_failure, .deactivates = true};
  return step;
}

/// The pause lets the scheduler hear of the cause before it tries the gang again.
Provisioner::Step Provisioner::give_back(const std::string& why) const {
  core::GangOrder order;
  order.what = core::GangOrder::What::kEvict;
  order.reason = core::EvictionReason::kWithdrawn;
  order.requeue_at = shared_.runtime.wall_time() + 5 * kSecond;
  return {why, {std::move(order), why}};
}

std::optional<core::GangOrder> Provisioner::waiting(const core::WorkloadState& gang) {
  end_attempt();
  writer_.test_denial();
  if (!refusal_.empty() && refused_gang_ != hash_of_request(*gang.workload)) refusal_.clear();
  const std::vector<std::string> served = served_checks(gang);
  const ProvisioningConfig* config = served.size() == 1 ? catalog().config_of(served[0]) : nullptr;
  const bool passes = config != nullptr && !needs_nodes(*gang.workload, *config);
  if (passes == gang.passed_check.has_value()) return std::nullopt;
  return order_to_pass(passes
                           ? std::optional(core::WorkloadCheck{served[0], core::CheckState::kReady})
                           : std::nullopt);
}

bool Provisioner::end_attempt() {
  is_ending_ = !attempt_.request.empty() && !writer_.remove(attempt_);
  if (is_ending_) return false;
  attempt_ = {attempt_.number, attempt_.failures, attempt_.last_failure, attempt_.retry_at};
  return writer_.remove_others("");
}

void Provisioner::forget_failures() {
  attempt_.failures = 0;
  attempt_.last_failure.clear();
  if (attempt_.request.empty()) attempt_.retry_at = 0;
}

void Provisioner::explain(const core::WorkloadState& gang, GangStatus& status) const {
  for (const std::string& check : served_checks(gang)) {
    const std::string fault = catalog().fault_of(check);
    if (gang.reason == core::Reason::kAdmissionCheck && !fault.empty())
      status.message = "its queue is inactive, because " + fault;
  }
  const bool is_held = gang.deactivated || gang.reason == core::Reason::kBackoff;
  if (is_held && status.message.find(attempt_.last_failure) == std::string::npos)
    status.add_to_message("; its last attempt to get nodes failed: " + attempt_.last_failure);
}

}  // namespace tessera::kubernetes
