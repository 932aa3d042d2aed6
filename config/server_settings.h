// SPDX-License-Identifier: Apache-2.0
// ServerSettings: the parts `server`, `store`, `effects`, `log`, `metrics` and `kubernetes` of the
// configuration.
//
// A plain value. No decision depends on it, so the journal does not hold it. server_keys.cpp says
// what each member means. Times are nanoseconds, sizes are bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace tessera::config {

inline constexpr std::int64_t kNanosPerSecond = 1'000'000'000, kMebibyte = 1 << 20;

struct NodeCondition {
  std::string type, status;
  friend bool operator==(const NodeCondition&, const NodeCondition&) = default;
};
using NodeConditions = std::vector<NodeCondition>;

enum class OnDiskFull : std::uint8_t { kReadOnly, kExit };
enum class LogLevel : std::uint8_t { kDebug, kInfo, kWarning, kError, kOff };
enum class LogFormat : std::uint8_t { kAuto, kText, kJson };
enum class ClusterMode : std::uint8_t { kSchedule, kObserve };
enum class SuspendedJobs : std::uint8_t { kAuto, kManage, kIgnore };
enum class MaxExecTime : std::uint8_t { kWhenBlocking, kAlways };
enum class PodsReadyScope : std::uint8_t { kAll, kBatchJobs };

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

  std::string data_dir = "/var/lib/tessera";
  OnDiskFull on_disk_full = OnDiskFull::kReadOnly;
  std::int64_t group_commit_delay = 2'000'000, snapshot_interval = 600 * kNanosPerSecond;
  std::int64_t retain_journal = 720 * (3600 * kNanosPerSecond);
  std::int64_t max_journal_bytes = 16'384 * kMebibyte;
  std::int64_t retain_finished = 3600 * kNanosPerSecond, max_finished = 100'000;
  std::int64_t retain_finished_jobs = 0;

  std::string effects_url;
  std::int64_t effects_timeout = 10 * kNanosPerSecond;
  LogLevel log_level = LogLevel::kInfo;
  LogFormat log_format = LogFormat::kAuto;
  bool per_domain = false;

  ClusterMode mode = ClusterMode::kSchedule;
  std::string scheduler_name = "tessera";
  SuspendedJobs suspended_jobs = SuspendedJobs::kAuto;
  std::vector<std::string> queue_files;
  MaxExecTime max_exec_time = MaxExecTime::kWhenBlocking;
  PodsReadyScope pods_ready_scope = PodsReadyScope::kAll;
  bool reclaim_ignores_budgets = false, force_delete_stuck_pods = false;
  NodeConditions unhealthy_node_conditions;
  std::int64_t evict_below_priority = 0;
  std::int64_t bind_timeout = 120 * kNanosPerSecond, max_requests_in_flight = 32;
  bool provisions = false;
  std::vector<std::string> template_labels;  // Each is KEY=VALUE.
  std::int64_t join_timeout = 900 * kNanosPerSecond, settle_time = 30 * kNanosPerSecond;
  std::string lease_namespace = "tessera-system", lease_name = "tessera";
  std::int64_t lease_duration = 15 * kNanosPerSecond, retry_period = 2 * kNanosPerSecond;
  std::string labelled_pod;  // Only the flag --label-pod sets it.
  friend bool operator==(const ServerSettings&, const ServerSettings&) = default;
};

}  // namespace tessera::config
