// SPDX-License-Identifier: Apache-2.0
// ServerSettings: the parts `server`, `store`, `effects`, `log`, `metrics` and `kubernetes` of the
// configuration.
//
// A plain value. No decision depends on it, so the journal does not hold it. server_fields() says
// what each member means. Times are nanoseconds, sizes are bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tessera::config {

inline constexpr std::int64_t kNanosPerSecond = 1'000'000'000, kMebibyte = 1 << 20;

struct NodeCondition {
  std::string type, status;
  friend bool operator==(const NodeCondition&, const NodeCondition&) = default;
};
using NodeConditions = std::vector<NodeCondition>;

struct ServerSettings {
  std::string address = "127.0.0.1:7272", metrics_address = "127.0.0.1:9272", socket;
  std::string cert_file, key_file, client_ca_file, tokens_file;
  std::string allowed_hosts;
  std::int64_t liveness_timeout = 120 * kNanosPerSecond;

  std::int64_t max_body_bytes = 64 * kMebibyte, max_object_bytes = kMebibyte;
  std::int64_t max_total_bytes = 4096 * kMebibyte;
  std::int64_t max_undurable_changes = 16'384, max_undurable_bytes = 64 * kMebibyte;
  std::int64_t requests_per_second = 500, max_connections = 1024;
  std::int64_t request_timeout = 30 * kNanosPerSecond;
  std::int64_t max_watches = 256, watch_events = 65'536, watch_buffer_bytes = kMebibyte;

  std::string data_dir = "/var/lib/tessera", on_disk_full = "ReadOnly";
  std::int64_t group_commit_delay = 2'000'000, snapshot_interval = 600 * kNanosPerSecond;
  std::int64_t retain_journal = 720 * (3600 * kNanosPerSecond);
  std::int64_t max_journal_bytes = 16'384 * kMebibyte;
  std::int64_t retain_finished = 3600 * kNanosPerSecond, max_finished = 100'000;

  std::string effects_url;
  std::int64_t effects_timeout = 10 * kNanosPerSecond;
  std::string log_level = "info", log_format = "auto", per_domain = "false";

  std::string mode = "Schedule", scheduler_name = "tessera", suspended_jobs = "Auto";
  std::vector<std::string> queue_files;
  std::string max_exec_time = "WhenBlocking", pods_ready_scope = "All";
  bool reclaim_ignores_budgets = false, force_delete_stuck_pods = false;
  NodeConditions unhealthy_node_conditions;
  std::optional<std::int64_t> evict_below_priority;
  std::int64_t bind_timeout = 120 * kNanosPerSecond, max_requests_in_flight = 32;
  bool provisions = false;
  std::vector<std::string> template_labels;  // Each is KEY=VALUE.
  std::int64_t join_timeout = 900 * kNanosPerSecond, settle_time = 30 * kNanosPerSecond;
  std::string lease_namespace = "tessera-system", lease_name = "tessera";
  std::int64_t lease_duration = 15 * kNanosPerSecond, retry_period = 2 * kNanosPerSecond;
  std::string labelled_pod;  // Only the flag --label-pod sets it.
  friend bool operator==(const ServerSettings&, const ServerSettings&) = default;
};

/// One field of the file.
struct ServerField {
  enum class Type : std::uint8_t {
    kText,
    kChoice,
    kCount,
    kBytes,
    kTime,
    kList,
    kFlag,
    kPriority,
    kConditions
  };

  std::string path, about;
  Type type = Type::kText;
  std::string ServerSettings::*text = nullptr;     // kText, kChoice
  std::int64_t ServerSettings::*number = nullptr;  // the others
  std::vector<std::string> choices = {};
  bool needs_restart = false;
  std::vector<std::string> ServerSettings::*list = nullptr;         // kList
  bool ServerSettings::*flag = nullptr;                             // kFlag
  std::optional<std::int64_t> ServerSettings::*priority = nullptr;  // kPriority
  NodeConditions ServerSettings::*conditions = nullptr;  // kConditions, which set() does not take

  /// The value as users write it.
  std::string written(const ServerSettings& settings) const;
  /// Returns what is wrong with `value`; empty: it is set, or added to the list.
  std::string set(ServerSettings& settings, std::string_view value) const;
};

/// Fields under one map stand together.
const std::vector<ServerField>& server_fields();

}  // namespace tessera::config
