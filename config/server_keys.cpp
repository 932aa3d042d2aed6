// SPDX-License-Identifier: Apache-2.0
// The keys that only `tessera serve` reads.
#include <algorithm>

#include "config/key_makers.h"

namespace tessera::config {
namespace {

using Server = ServerSettings;

Form count() { return {Form::Type::kCount, {}, {1, INT32_MAX}}; }
Form bytes() { return {Form::Type::kBytes, {}, {1024, INT64_MAX / 8}}; }
Form time() { return duration(kMillisecond); }

/// Sets the property of a key, and of all keys in its maps.
Key throughout(bool Key::*property, Key key) {
  key.*property = true;
  for (Key& each : key.keys) {
    if (key.form.type == Form::Type::kMap) each = throughout(property, std::move(each));
  }
  return key;
}

Key at_start(Key key) { return throughout(&Key::needs_restart, std::move(key)); }

Key limits_key() {
  return map(
      "limits", "The limits that protect the server from its clients.",
      {scalar("maxBodyBytes", &Server::max_body_bytes, bytes(), "A larger request gets 413."),
       scalar("maxObjectBytes", &Server::max_object_bytes, bytes(), "A larger object gets 422."),
       scalar("maxTotalBytes", &Server::max_total_bytes, bytes(),
              "The uncompressed size of all objects and their Workloads. A write that would exceed "
              "it gets 507."),
       scalar("maxUndurableChanges", &Server::max_undurable_changes, count(),
              "The number of changes that may wait for the disk. Further ones get 429."),
       scalar("maxUndurableBytes", &Server::max_undurable_bytes, bytes(),
              "The same limit in bytes."),
       scalar("requestsPerSecond", &Server::requests_per_second, count(),
              "The rate for each token. Further requests get 429. Health checks do not count."),
       at_start(scalar("maxConnections", &Server::max_connections, count(),
                       "The number of connections of each listener. Further clients of the API "
                       "wait.")),
       at_start(scalar("requestTimeout", &Server::request_timeout, time(),
                       "How long a client may take to send its request, or to continue reading.")),
       scalar("maxWatches", &Server::max_watches, count(),
              "The number of open watches. Further ones get 429."),
       scalar("watchEvents", &Server::watch_events, count(),
              "The number of recent changes that are kept. A watch from before them gets 410."),
       scalar("watchBufferBytes", &Server::watch_buffer_bytes, bytes(),
              "A watch is closed if more than this waits for it, and it reads nothing for 1 s.")});
}

Key effects_key() {
  const auto is_url = [](const Given& given, Item at) {
    const std::string& url = at.settings.server.effects_url;
    return given.require(url.empty() || url.starts_with("http://") || url.starts_with("https://"),
                         "\"" + url + "\" must begin with http:// or https://");
  };
  return map("effects", "Who is told of admissions, evictions and ends.",
             {with(&Key::check,
                   text("url", &Server::effects_url,
                        "If it is set, it gets a POST when a workload is admitted, is evicted or "
                        "ends."),
                   is_url),
              scalar("timeout", &Server::effects_timeout, time(),
                     "The timeout of one POST to effects.url.")});
}

Key server_key() {
  return map(
      "server", "The addresses, TLS, tokens and limits of `tessera serve`.",
      {at_start(text("address", &Server::address,
                     "HOST:PORT of the API. Beyond loopback, it needs TLS and tokens.")),
       at_start(text("metricsAddress", &Server::metrics_address,
                     "HOST:PORT for /metrics and health checks. An empty value turns it off.")),
       at_start(text("socket", &Server::socket,
                     "The Unix socket of the API. By default, it is "
                     "$RUNTIME_DIRECTORY/tessera.sock if that variable is set.")),
       text("allowedHosts", &Server::allowed_hosts,
            "Further names, separated by spaces, under which a listener without tokens answers."),
       scalar("livenessTimeout", &Server::liveness_timeout, time(),
              "/livez fails while one scheduling turn, or one step of the Kubernetes connector, "
              "has taken longer than this."),
       at_start(map("tls",
                    "The files for TLS. A change of their contents takes effect without a restart.",
                    {text("certFile", &Server::cert_file,
                          "The server's certificate, as PEM. It turns TLS on."),
                     text("keyFile", &Server::key_file, "The key of that certificate, as PEM."),
                     text("clientCAFile", &Server::client_ca_file,
                          "Clients must show a certificate that this authority has signed.")})),
       map("auth", "How clients are identified.",
           {text("tokensFile", &Server::tokens_file,
                 "A file of mode 0600 with lines role:name:sha256:HEX. Without it, the server "
                 "serves only its own user, its group and root, each as an admin.")}),
       limits_key(), with(&Key::is_alias, effects_key())});
}

Key store_key() {
  return map(
      "store", "Where the journal is, and what it keeps.",
      {at_start(text("dataDir", &Server::data_dir, "The folder of the journal.")),
       scalar("groupCommitDelay", &Server::group_commit_delay, duration(0),
              "The least time between two commits while five or more clients write at once."),
       scalar("snapshotInterval", &Server::snapshot_interval, time(),
              "The longest time from a change to a snapshot that holds it."),
       scalar("retainJournal", &Server::retain_journal, time(),
              "Older rows are deleted once a snapshot covers them."),
       scalar("maxJournalBytes", &Server::max_journal_bytes, bytes(),
              "Beyond this size, the server writes a snapshot and deletes all older rows."),
       scalar("retainFinished", &Server::retain_finished, time(),
              "A finished Workload is deleted after this time."),
       scalar("maxFinished", &Server::max_finished, count(),
              "Beyond this number, the oldest finished Workloads are deleted at once."),
       scalar("retainFinishedJobs", &Server::retain_finished_jobs, duration(0),
              "A standalone server deletes a finished job after this time. With 0s, a job stays "
              "until its ttlSecondsAfterFinished ends, or the objects take 80% of maxTotalBytes."),
       scalar("onDiskFull", &Server::on_disk_full, one_of({"ReadOnly", "Exit"}),
              "If the journal cannot be written, the server either serves reads and tries again, "
              "or exits with 1.")});
}

bool check_condition(const Given& given, Item at) {
  auto& [type, status] = owner<NodeCondition>(at);
  // Helm writes an unquoted True or False in lower case.
  if (status == "true") status = "True";
  if (status == "false") status = "False";
  const auto is_in_name = [](unsigned char each) {
    return std::isalnum(each) != 0 || each == '-' || each == '_' || each == '.' || each == '/';
  };
  return given.child("type").require(
             std::all_of(type.begin(), type.end(), is_in_name),
             "is not the type of a condition (right: AcceleratedHardwareReady)") &&
         given.child("status").require(
             status == "True" || status == "False" || status == "Unknown",
             "is not the status of a condition (right: True, False or Unknown)") &&
         given.require(type != "Ready" || status != "True",
                       "would make every working node count as broken");
}

Key conditions_key() {
  const auto part = [](const char* name, std::string NodeCondition::*member, const char* about) {
    // Without the quotes, YAML would read a status as a boolean.
    const auto quoted = [member](Item at) {
      return std::vector{"\"" + owner<NodeCondition>(at).*member + "\""};
    };
    return with(&Key::words, with(&Key::is_required, text(name, member, about)), quoted);
  };
  Key key = maps("unhealthyNodeConditions", &Server::unhealthy_node_conditions,
                 "A node that has one of these conditions counts as not ready.",
                 {part("type", &NodeCondition::type,
                       "The type of the condition, such as AcceleratedHardwareReady."),
                  part("status", &NodeCondition::status, "True, False or Unknown.")});
  key.style = Key::Style::kOneLine;
  key.check = check_condition;
  return key;
}

/// Each entry must pass the test.
Key list_of(Key key, bool (*test)(std::string_view), const char* message) {
  key.style = Key::Style::kOneLine;
  key.check = [test, message](const Given& given, Item) {
    given.for_each([&](const Given& each) { each.require(test(each.value.text()), message); });
    return true;
  };
  return key;
}

Key provisioning_key() {
  return map(
      "provisioning", "How gangs order nodes from an autoscaler.",
      {scalar("enabled", &Server::provisions, Form::flag(),
              "Tessera creates the ProvisioningRequests of its gangs, unless Kueue runs."),
       scalar("joinTimeout", &Server::join_timeout, time(),
              "How long a request may go unaccepted, and how long its nodes may take to join."),
       list_of(
           texts("podTemplateLabels", &Server::template_labels,
                 "The labels of the PodTemplates that a request names, each as KEY=VALUE."),
           [](std::string_view each) {
             return !each.starts_with('=') && each.find('=') != std::string_view::npos;
           },
           "must be KEY=VALUE"),
       scalar("settleTime", &Server::settle_time, time(),
              "How long each requested node must be ready before the gang starts.")});
}

Key lease_key() {
  return map(
      "leaderElection", "The Lease by which the replicas choose their leader.",
      {text("namespace", &Server::lease_namespace, "The namespace of the Lease."),
       text("name", &Server::lease_name, "The name of the Lease."),
       scalar("leaseDuration", &Server::lease_duration, time(),
              "A standby takes over when the leader has not renewed the Lease for this long."),
       scalar("retryPeriod", &Server::retry_period, time(),
              "How often the leader renews the Lease, and a standby reads it.")});
}

Key kubernetes_key() {
  constexpr std::int64_t kHighestPriority = 1'000'000'000;  // Higher ones are for system pods.
  return at_start(map(
      "kubernetes", "How `tessera serve` works in a cluster, with --kubeconfig or --in-cluster.",
      {scalar("mode", &Server::mode, one_of({"Schedule", "Observe"}),
              "Observe only reads the cluster. The flag --mode replaces this value."),
       text("schedulerName", &Server::scheduler_name,
            "Tessera binds the pods that name this scheduler."),
       scalar("suspendedJobs", &Server::suspended_jobs, one_of({"Auto", "Manage", "Ignore"}),
              "Whether Tessera resumes suspended jobs that have a queue label. With Auto, it does "
              "so unless the cluster serves Kueue's Workloads."),
       list_of(
           texts("queueFiles", &Server::queue_files,
                 "Files or folders with queues, flavors, topologies, priority classes and "
                 "ResourceInterfaces. An object in the cluster wins over one of the same name."),
           [](std::string_view each) { return !each.empty(); }, "must not be empty"),
       scalar("bindTimeout", &Server::bind_timeout, time(),
              "How long pods may take to appear, to be bound, or to begin to stop."),
       scalar("reclaimIgnoresBudgets", &Server::reclaim_ignores_budgets, Form::flag(),
              "If a disruption budget has blocked the return of borrowed quota for bindTimeout, "
              "the pods are deleted."),
       scalar("forceDeleteStuckPods", &Server::force_delete_stuck_pods, Form::flag(),
              "A gang's pod with the annotation kueue.x-k8s.io/safe-to-forcefully-delete is "
              "deleted by force if it still terminates on an unreachable node a minute after its "
              "grace period."),
       conditions_key(),
       scalar("evictPodsBelowPriority", &Server::evict_below_priority,
              {Form::Type::kCount, {}, {INT32_MIN, kHighestPriority}},
              "Pods of other schedulers with a priority below this, and below that of a gang's "
              "pods, are evicted if the gang needs their room. With -2147483648, none are."),
       scalar("enforceMaxExecTime", &Server::max_exec_time, one_of({"WhenBlocking", "Always"}),
              "Whether a gang that has passed its max-exec-time-seconds is deactivated only when "
              "a waiting gang could start without it, or always, as in Kueue."),
       scalar("podsReadyScope", &Server::pods_ready_scope, one_of({"All", "BatchJobs"}),
              "The gangs that the timeout of waitForPodsReady applies to. BatchJobs leaves out "
              "services and plain pods."),
       scalar("maxRequestsInFlight", &Server::max_requests_in_flight, count(),
              "The most requests to the API server at once, not counting watches and the Lease."),
       lease_key(), provisioning_key()}));
}

}  // namespace

std::vector<Key> server_keys() {
  std::vector<Key> keys{
      server_key(),
      store_key(),
      effects_key(),
      map("log", "The server's log on stderr.",
          {scalar("level", &Server::log_level, one_of({"debug", "info", "warning", "error"}),
                  "The least level that is written."),
           scalar("format", &Server::log_format, one_of({"auto", "text", "json"}),
                  "The format auto is text, with journald's levels under systemd.")}),
      map("metrics", "What /metrics reports.",
          {scalar("perDomain", &Server::per_domain, Form::flag(),
                  "The free room is reported for each domain, and not only as a sum.")}),
      kubernetes_key()};
  for (Key& each : keys)
    each = throughout(&Key::takes_null, throughout(&Key::is_of_server, std::move(each)));
  return keys;
}

}  // namespace tessera::config
