// SPDX-License-Identifier: Apache-2.0
#include "config/server_settings.h"

#include <algorithm>

#include "config/duration.h"
#include "topology/nodes/integer.h"
#include "topology/nodes/quantity.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::config {
namespace {

using Server = ServerSettings;
using FieldType = ServerField::Type;

ServerField text_field(std::string path, std::string Server::*member, std::string about,
                       std::vector<std::string> choices = {}) {
  const FieldType type = choices.empty() ? FieldType::kText : FieldType::kChoice;
  return {std::move(path), std::move(about), type, member, nullptr, std::move(choices)};
}

ServerField number_field(std::string path, FieldType type, std::int64_t Server::*member,
                         std::string about) {
  return {std::move(path), std::move(about), type, nullptr, member};
}

ServerField flag_field(std::string path, bool Server::*member, std::string about) {
  return {
      .path = std::move(path), .about = std::move(about), .type = FieldType::kFlag, .flag = member};
}

ServerField at_start(ServerField field) {
  field.needs_restart = true;
  return field;
}

std::vector<ServerField> listener_fields() {
  using enum ServerField::Type;
  return {
      at_start(text_field("server.address", &Server::address,
                          "HOST:PORT of the API. Beyond loopback it needs TLS and tokens.")),
      at_start(text_field("server.metricsAddress", &Server::metrics_address,
                          "HOST:PORT for /metrics and health. Empty: no such listener.")),
      at_start(text_field("server.socket", &Server::socket,
                          "Unix socket of the API. Empty: $RUNTIME_DIRECTORY/tessera.sock, if that "
                          "variable is set.")),
      text_field(
          "server.allowedHosts", &Server::allowed_hosts,
          "Further names, separated by spaces, under which a listener without tokens answers."),
      number_field("server.livenessTimeout", kTime, &Server::liveness_timeout,
                   "/livez fails while one scheduling turn, or one step of the Kubernetes "
                   "connector, has taken longer than this."),
      at_start(text_field("server.tls.certFile", &Server::cert_file,
                          "The server's certificate, as PEM. It turns TLS on.")),
      at_start(text_field("server.tls.keyFile", &Server::key_file, "Its key, as PEM.")),
      at_start(text_field("server.tls.clientCAFile", &Server::client_ca_file,
                          "Clients must show a certificate that this authority has signed.")),
      text_field("server.auth.tokensFile", &Server::tokens_file,
                 "Lines role:name:sha256:HEX, mode 0600. Empty: everybody is admin."),
      number_field("server.limits.maxBodyBytes", kBytes, &Server::max_body_bytes,
                   "A larger request gets 413."),
      number_field("server.limits.maxObjectBytes", kBytes, &Server::max_object_bytes,
                   "A larger object gets 422."),
      number_field(
          "server.limits.maxTotalBytes", kBytes, &Server::max_total_bytes,
          "All objects and their Workloads, uncompressed. Beyond it, what grows gets 507."),
      number_field("server.limits.maxUndurableChanges", kCount, &Server::max_undurable_changes,
                   "Changes that wait for the disk. More get 429."),
      number_field("server.limits.maxUndurableBytes", kBytes, &Server::max_undurable_bytes,
                   "The bytes of those changes. More get 429."),
      number_field("server.limits.requestsPerSecond", kCount, &Server::requests_per_second,
                   "For each token. More get 429. Health is not counted."),
      at_start(number_field("server.limits.maxConnections", kCount, &Server::max_connections,
                            "Of each listener. Further clients wait.")),
      at_start(number_field("server.limits.requestTimeout", kTime, &Server::request_timeout,
                            "Time for a client to send its request, or to read on.")),
      number_field("server.limits.maxWatches", kCount, &Server::max_watches,
                   "Open watches. More get 429."),
      number_field("server.limits.watchEvents", kCount, &Server::watch_events,
                   "The last changes that are kept. A watch from before them gets 410."),
      number_field(
          "server.limits.watchBufferBytes", kBytes, &Server::watch_buffer_bytes,
          "Changes that may wait for a watch. With more, it is cut if it reads nothing for 1 s."),
  };
}

std::vector<ServerField> store_fields() {
  using enum ServerField::Type;
  return {
      at_start(text_field("store.dataDir", &Server::data_dir, "The folder of the journal.")),
      number_field(
          "store.groupCommitDelay", kTime, &Server::group_commit_delay,
          "While five or more clients write at once, the least time from one commit to the next."),
      number_field("store.snapshotInterval", kTime, &Server::snapshot_interval,
                   "The longest time from a change to a snapshot that holds it."),
      number_field("store.retainJournal", kTime, &Server::retain_journal,
                   "Older rows go, once a snapshot stands for them."),
      number_field("store.maxJournalBytes", kBytes, &Server::max_journal_bytes,
                   "Beyond this size, the server writes a snapshot and deletes all older rows."),
      number_field("store.retainFinished", kTime, &Server::retain_finished,
                   "A finished Workload is deleted after this time."),
      number_field("store.maxFinished", kCount, &Server::max_finished,
                   "Beyond this number, the oldest finished Workloads are deleted at once."),
      text_field("store.onDiskFull", &Server::on_disk_full,
                 "If the journal cannot be written: serve reads and try again, or exit with 1.",
                 {"ReadOnly", "Exit"}),
      text_field("effects.url", &Server::effects_url,
                 "Gets a POST when a workload is admitted, is evicted or ends. Empty: nobody."),
      number_field("effects.timeout", kTime, &Server::effects_timeout, "Of one such POST."),
      text_field("log.level", &Server::log_level, "The least level that is written.",
                 {"debug", "info", "warning", "error"}),
      text_field("log.format", &Server::log_format,
                 "auto is text, with journald's levels under systemd.", {"auto", "text", "json"}),
      text_field("metrics.perDomain", &Server::per_domain,
                 "Free slots for each domain, and not only their sum.", {"false", "true"}),
  };
}

std::vector<ServerField> scheduling_fields() {
  using enum ServerField::Type;
  return {
      text_field("kubernetes.mode", &Server::mode,
                 "Observe only reads the cluster. The flag --mode replaces this value.",
                 {"Schedule", "Observe"}),
      text_field("kubernetes.schedulerName", &Server::scheduler_name,
                 "Tessera binds the pods that name this scheduler."),
      text_field(
          "kubernetes.suspendedJobs", &Server::suspended_jobs,
          "Whether Tessera resumes suspended jobs that have a queue label. With Auto it does "
          "so unless the cluster serves Kueue's Workloads.",
          {"Auto", "Manage", "Ignore"}),
      {.path = "kubernetes.queueFiles",
       .about = "Files or folders with queues, flavors, topologies, priority classes and "
                "ResourceInterfaces. An object in the cluster wins over one of the same name here.",
       .type = kList,
       .list = &Server::queue_files},
      number_field("kubernetes.bindTimeout", kTime, &Server::bind_timeout,
                   "How long pods may take to appear, to be bound, or to begin to stop."),
      flag_field("kubernetes.reclaimIgnoresBudgets", &Server::reclaim_ignores_budgets,
                 "If a disruption budget has blocked the return of borrowed quota for bindTimeout, "
                 "the pods are deleted."),
      flag_field(
          "kubernetes.forceDeleteStuckPods", &Server::force_delete_stuck_pods,
          "A gang's pod with the annotation kueue.x-k8s.io/safe-to-forcefully-delete is deleted by "
          "force if it still terminates on an unreachable node a minute after its grace period."),
      {.path = "kubernetes.unhealthyNodeConditions",
       .about = "A node that has one of these conditions, each with a type and a status, counts as "
                "not ready.",
       .type = kConditions,
       .conditions = &Server::unhealthy_node_conditions},
      {.path = "kubernetes.evictPodsBelowPriority",
       .about = "Pods of other schedulers with a priority below this, and below that of a gang's "
                "pods, are evicted if the gang needs their room.",
       .type = kPriority,
       .priority = &Server::evict_below_priority},
      text_field("kubernetes.enforceMaxExecTime", &Server::max_exec_time,
                 "Whether a gang that has passed its max-exec-time-seconds is deactivated only "
                 "when it blocks a reservation, or always, as in Kueue.",
                 {"WhenBlocking", "Always"}),
      text_field("kubernetes.podsReadyScope", &Server::pods_ready_scope,
                 "The gangs that the timeout of waitForPodsReady applies to. BatchJobs leaves out "
                 "services and plain pods.",
                 {"All", "BatchJobs"}),
  };
}

std::vector<ServerField> kubernetes_fields() {
  using enum ServerField::Type;
  std::vector<ServerField> fields = scheduling_fields();
  const std::vector<ServerField> others = {
      number_field(
          "kubernetes.maxRequestsInFlight", kCount, &Server::max_requests_in_flight,
          "The most requests to the API server at once, not counting watches and the Lease."),
      text_field("kubernetes.leaderElection.namespace", &Server::lease_namespace,
                 "The namespace of the Lease."),
      text_field("kubernetes.leaderElection.name", &Server::lease_name, "The name of the Lease."),
      number_field(
          "kubernetes.leaderElection.leaseDuration", kTime, &Server::lease_duration,
          "A standby takes over when this replica has not renewed the Lease for this long."),
      number_field("kubernetes.leaderElection.retryPeriod", kTime, &Server::retry_period,
                   "How often the leader renews the Lease, and a standby reads it."),
      flag_field("kubernetes.provisioning.enabled", &Server::provisions,
                 "Tessera creates the ProvisioningRequests of its gangs, unless Kueue runs."),
      number_field(
          "kubernetes.provisioning.joinTimeout", kTime, &Server::join_timeout,
          "How long a request may go unaccepted, and how long its nodes may take to join."),
      {.path = "kubernetes.provisioning.podTemplateLabels",
       .about = "Labels of the PodTemplates that a request names, each written as KEY=VALUE.",
       .type = kList,
       .list = &Server::template_labels},
      number_field("kubernetes.provisioning.settleTime", kTime, &Server::settle_time,
                   "How long each requested node must be ready before the gang starts.")};
  fields.insert(fields.end(), others.begin(), others.end());
  for (ServerField& each : fields) each.needs_restart = true;
  return fields;
}

}  // namespace

const std::vector<ServerField>& server_fields() {
  static const std::vector<ServerField> kFields = [] {
    std::vector<ServerField> all = listener_fields();
    for (ServerField& each : store_fields()) all.push_back(std::move(each));
    for (ServerField& each : kubernetes_fields()) all.push_back(std::move(each));
    return all;
  }();
  return kFields;
}

std::string ServerField::written(const ServerSettings& settings) const {
  if (text != nullptr) return settings.*text;
  if (flag != nullptr) return settings.*flag ? "true" : "false";
  if (priority != nullptr)
    return settings.*priority ? std::to_string((settings.*priority).value_or(0)) : "null";
  if (list != nullptr) return joined(settings.*list);
  if (conditions != nullptr) {
    std::vector<std::string> entries;
    for (const NodeCondition& each : settings.*conditions)
      entries.push_back("{type: \"" + each.type + "\", status: \"" + each.status + "\"}");
    return joined(entries);
  }
  if (type == Type::kTime) return duration_text(settings.*number);
  return type == Type::kBytes ? topology::amount_text("memory", settings.*number)
                              : std::to_string(settings.*number);
}

std::string ServerField::set(ServerSettings& settings, std::string_view value) const {
  const std::string shown = "\"" + std::string(value) + "\"";
  if (list != nullptr) {
    const bool lacks_key = value.starts_with('=') || value.find('=') == std::string_view::npos;
    if (list == &Server::template_labels && lacks_key) return shown + " must be KEY=VALUE";
    (settings.*list).emplace_back(value);
    return value.empty() ? "must not be empty" : "";
  }
  if (priority != nullptr) {
    constexpr std::int64_t kHighest = 1'000'000'000;  // Higher ones belong to critical system pods.
    const std::int64_t given = topology::parse_integer(value).value_or(INT64_MAX);
    if (given < INT32_MIN || given > kHighest)
      return shown + " is not a pod priority (right: a whole number up to 1000000000, such as 0)";
    settings.*priority = given;
    return {};
  }
  if (flag != nullptr) {
    if (value != "true" && value != "false") return shown + " is neither true nor false";
    settings.*flag = value == "true";
    return {};
  }
  if (text != nullptr) {
    if (type == Type::kChoice && std::find(choices.begin(), choices.end(), value) == choices.end())
      return shown + " is not one of " + joined(choices) + did_you_mean(value, choices);
    if (text == &Server::effects_url && !value.empty() && !value.starts_with("http://") &&
        !value.starts_with("https://"))
      return shown + " must begin with http:// or https://";
    settings.*text = value;
    return {};
  }
  if (type == Type::kTime) {
    const std::int64_t least = number == &Server::group_commit_delay ? 0 : 1;
    const std::int64_t time = value == "0" ? 0 : parse_duration(value).value_or(-1);
    if (time < least) return shown + " is not a length of time (right: 2ms, 10s, 5m, 30d)";
    settings.*number = time;
    return {};
  }
  const auto quantity = topology::Quantity::parse(value);
  const std::int64_t amount = quantity ? quantity->value().value_or(0) : 0;
  const bool digits = value.find_first_not_of("0123456789") == std::string_view::npos;
  if (type == Type::kCount && (!digits || amount < 1 || amount > INT32_MAX))
    return shown + " is not a whole number from 1 to " + std::to_string(INT32_MAX);
  if (type == Type::kBytes && (amount < 1024 || amount > INT64_MAX / 8))
    return shown + " is not a size of at least 1Ki (right: 64Mi, 4Gi)";
  settings.*number = amount;
  return {};
}

}  // namespace tessera::config
