// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/settings.h"

#include <algorithm>
#include <span>
#include <utility>

#include "ingest/fields/shown_names.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

/// A setting that is not honoured. Its values are plain keys with blanks around each.
struct DroppedSetting {
  const char* name;
  std::string_view harmless = {};  // the values that change nothing
  std::string_view only = {};      // if not empty: the only values that change something
};

constexpr DroppedSetting kDroppedOfCluster[] = {
    {"AccountingStorageEnforce", " 0 none nojobs nosteps "},
    {"CliFilterPlugins"},
    {"JobSubmitPlugins"},
    {"MaxTasksPerNode", " 512 "},
    {"MCSPlugin", " mcsnone "},
    {"NodeFeaturesPlugins"},
    {"PreemptMode", " off "},
    {"PreemptType", " preemptnone "},
    {"SchedulerParameters", "", " bfbusynodes bftopoptenable maxswitchwait packserialatend "},
    {"SchedulerType", " schedbackfill "},
    {"SelectTypeParameters", "", " crlln cronetaskpercore crsocket crsocketmemory "},
    {"TopologyParam", "", " dragonfly topomaxsizeunroll topooptional "}};

constexpr DroppedSetting kDroppedOfPartition[] = {
    {"AllocNodes", " all "},
    {"AllowAccounts", " all "},
    {"AllowGroups", " all "},
    {"AllowQos", " all "},
    {"Alternate"},
    {"DenyAccounts"},
    {"DenyQos"},
    {"Exclusive", "", " user "},
    {"ExclusiveUser", " no "},
    {"LLN", " no "},
    {"MaxCPUsPerSocket", " 0 unlimited infinite "},
    {"OverSubscribe", " no exclusive "},
    {"PreemptMode", " off "},
    {"Priority", " 1 "},
    {"PriorityJobFactor", " 1 "},
    {"PriorityTier", " 1 "},
    {"QOS"},
    {"ReqResv", " no "},
    {"RootOnly", " no "},
    {"SelectTypeParameters", "", " crsocket crsocketmemory socket "},
    {"Shared", " no exclusive "}};

/// The other keys of a partition: they are honoured, or do not change where a job runs.
constexpr std::string_view kPartitionKeys =
    "PartitionName Nodes CpuBind Default DefaultTime DefCpuPerGPU DefMemPerCPU DefMemPerGPU "
    "DefMemPerNode DefSegmentSize DisableRootJobs ExclusiveTopo GraceTime Hidden MaxCPUsPerNode "
    "MaxMemPerCPU "
    "MaxMemPerNode MaxNodes MaxTime MinNodes OverTimeLimit PowerDownOnIdle ResumeTimeout State "
    "SuspendTime SuspendTimeout Topology TRESBillingWeights";

bool is_among(std::string_view text, std::string_view words) {
  return words.find(" " + plain_key(text) + " ") != std::string_view::npos;
}

/// `partition`: empty for the cluster.
void drop(Site& site, const std::string& what, const Field& field, const std::string& partition) {
  Site::Dropped& dropped =
      site.dropped.try_emplace({!partition.empty(), what}, Site::Dropped{site.at(field.line)})
          .first->second;
  if (!partition.empty()) dropped.partitions.insert(partition);
}

void find_dropped(Site& site, const Record& record, std::span<const DroppedSetting> settings,
                  const std::string& partition) {
  for (const DroppedSetting& setting : settings) {
    const Field& field = record[plain_key(setting.name)];
    for (const std::string& part : split(field ? field.text : "", ",")) {
      const std::string value = part.substr(0, part.find('='));
      if (setting.only.empty() && !is_among(value, setting.harmless))
        drop(site, setting.name, field, partition);
      if (is_among(value, setting.only)) drop(site, setting.name + ("=" + value), field, partition);
    }
  }
}

/// 0 if the field says that there is no bound.
std::int64_t bound_of(const Field& field, bool of_memory) {
  if (is_among(field.text, " unlimited infinite ")) return 0;
  return (of_memory ? field.size() : field.count()).value_or(0);
}

void read_job_rules(const Record& record, JobRules& rules) {
  for (const auto& [key, member] : {std::pair("defcpupergpu", &JobRules::cpus_per_gpu),
                                    {"defmempercpu", &JobRules::memory_per_cpu},
                                    {"defmempergpu", &JobRules::memory_per_gpu},
                                    {"defmempernode", &JobRules::memory_per_node},
                                    {"maxmempercpu", &JobRules::max_memory_per_cpu},
                                    {"maxmempernode", &JobRules::max_memory_per_node}}) {
    if (record[key].given())
      rules.*member = bound_of(record[key], member != &JobRules::cpus_per_gpu);
  }
  if (record["defsegmentsize"]) rules.segment = record["defsegmentsize"].count();
  Consumables counts;
  bool says = false;
  for (const std::string& word : split(record["selecttypeparameters"].text, ",")) {
    const bool memory = is_among(word, " crcorememory crcpumemory crsocketmemory crmemory memory "),
               cores = is_among(word, " crcore crcorememory crsocket crsocketmemory core socket ");
    says = says || memory || cores || is_among(word, " crcpu cpu ");
    counts = {counts.memory || memory, counts.cores || cores};
  }
  if (says) rules.counted = counts;
}

/// scontrol prints the defaults for GPUs as JobDefaults=DefCpuPerGPU=8,DefMemPerGPU=1000.
Record with_job_defaults(Record record) {
  const Field list = record["jobdefaults"];
  for (const std::string& entry : split(list.text, ",")) {
    if (const std::size_t sign = entry.find('='); sign != std::string::npos)
      record.set({entry.substr(0, sign), entry.substr(sign + 1), list.line});
  }
  return record;
}

/// Slurm does not start with such a key, but a later version may know it.
void warn_of_unknown_keys(const Site& site, const Record& record) {
  std::string known(kPartitionKeys);
  for (const DroppedSetting& setting : kDroppedOfPartition) known.append(" ").append(setting.name);
  try {
    record.allow(known);
  } catch (Fault& fault) {
    fault.error.where.file = site.file;
    site.warn(std::move(fault.error.message), std::move(fault.error.where));
  }
}

/// The keys of slurm.conf, and where the JSON of a partition has their values.
constexpr std::pair<const char*, const char*> kPartitionPaths[] = {
    {"PartitionName", "name"},
    {"Nodes", "nodes/configured"},
    {"AllocNodes", "nodes/allowed_allocation"},
    {"AllowAccounts", "accounts/allowed"},
    {"AllowGroups", "groups/allowed"},
    {"AllowQos", "qos/allowed"},
    {"Alternate", "alternate"},
    {"DefMemPerCPU", "defaults/partition_memory_per_cpu"},
    {"DefMemPerNode", "defaults/partition_memory_per_node"},
    {"DenyAccounts", "accounts/deny"},
    {"DenyQos", "qos/deny"},
    {"Exclusive", "partition/exclusive"},
    {"JobDefaults", "defaults/job"},
    {"MaxCPUsPerNode", "maximums/cpus_per_node"},
    {"MaxCPUsPerSocket", "maximums/cpus_per_socket"},
    {"MaxMemPerCPU", "maximums/partition_memory_per_cpu"},
    {"MaxMemPerNode", "maximums/partition_memory_per_node"},
    {"MaxNodes", "maximums/nodes"},
    {"MaxTime", "maximums/time"},
    {"MinNodes", "minimums/nodes"},
    {"OverSubscribe", "partition/oversubscribe"},
    {"PriorityJobFactor", "priority/job_factor"},
    {"PriorityTier", "priority/tier"},
    {"QOS", "qos/assigned"},
    {"SelectTypeParameters", "select_type"},
    {"State", "partition/state"},
    {"Topology", "topology"}};

}  // namespace

bool is_cluster_setting(std::string_view key) {
  return is_among(key,
                  " slurmctldhost selecttype selecttypeparameters defcpupergpu defmempercpu "
                  "defmempergpu defmempernode defsegmentsize maxmempercpu maxmempernode ");
}

void read_cluster_settings(Site& site, const Record& record) {
  read_job_rules(with_job_defaults(record), site.rules);
  find_dropped(site, record, kDroppedOfCluster, "");
  for (const char* key : {"selecttype", "topologyplugin"}) {
    if (record[key]) site.settings.set(record[key]);
  }
}

void read_partition(Site& site, const Record& record, bool written) {
  const std::string& name = record["partitionname"].text;
  const Hosts hosts = site.hosts(record["nodes"]);
  Partition& partition = site.partitions[name];
  partition.hosts.insert(partition.hosts.end(), hosts.begin(), hosts.end());
  if (record["topology"]) partition.topology = record["topology"].text;
  if (record["default"]) partition.is_default = record["default"].is_yes();
  if (record["state"] && plain_key(record["state"].text) != "up") partition.stopped = true;
  const std::string exclusive = plain_key(record["exclusive"].text);
  if (plain_key(record["oversubscribe shared"].text) == "exclusive" || exclusive == "node")
    partition.exclusive = true;
  if (record["exclusivetopo"].is_yes() || exclusive == "topo") partition.exclusive_blocks = true;
  if (record["maxtime"]) partition.max_seconds = record["maxtime"].seconds();
  if (const Field& most = record["maxnodes"])
    partition.max_nodes = is_among(most.text, " unlimited infinite ") ? std::nullopt : most.count();
  partition.min_nodes = record["minnodes"].count().value_or(partition.min_nodes);
  if (const Field& most = record["maxcpuspernode"]) {
    partition.max_cpus_per_node = bound_of(most, false);
    if (partition.max_cpus_per_node > 0)
      drop(site, "the sum over several jobs for MaxCPUsPerNode", most, name);
  }
  read_job_rules(with_job_defaults(record), partition.rules);
  find_dropped(site, record, kDroppedOfPartition, name);
  if (written) warn_of_unknown_keys(site, record);
}

void read_partition_object(Site& site, reader::Value object) {
  Record record;
  for (const auto& [key, path] : kPartitionPaths) {
    const std::vector<std::string> steps = split(path, "/");
    const Field found =
        Record(steps.size() == 1 ? object : object[steps[0]])[plain_key(steps.back())];
    if (found) record.set({key, found.text, found.line});
  }
  const int line = static_cast<int>(object.position().line);
  if (!record["partitionname"] || !object["nodes"]["configured"])
    Field{"partitions", "", line}.refuse(
        "the name and nodes.configured of each partition, as scontrol show partitions --json "
        "prints them");
  for (const std::string& flag : split(Record(object)["flags"].text, ",")) {
    if (is_among(flag, " default lln reqresv rootonly ")) record.set({flag, "YES", line});
  }
  // Before Slurm 26.05, the number of jobs that may share a resource stands for OverSubscribe.
  if (const std::string_view jobs = object["maximums"]["oversubscribe"]["jobs"].text();
      !jobs.empty() && jobs != "1" && !record["oversubscribe"])
    record.set({"OverSubscribe", jobs == "0" ? "EXCLUSIVE" : "YES", line});
  // Early versions have one number for the memory of a CPU and of a node.
  for (const char* part : {"defaults", "maximums"}) {
    const Field raw = Record(object[part])["memorypercpu"];
    if (raw && raw.text != "0" && !object[part]["partition_memory_per_cpu"])
      drop(site, part + std::string(".memory_per_cpu"), raw, record["partitionname"].text);
  }
  read_partition(site, record, false);
}

void warn_of_dropped_settings(const Site& site) {
  for (const auto& [key, dropped] : site.dropped) {
    std::string text = "not honoured: " + key.second;
    if (!dropped.partitions.empty())
      text.append(word_for(std::ssize(dropped.partitions), " of partition ", " of partitions "))
          .append(shown_names(dropped.partitions));
    site.warn(std::move(text), dropped.where);
  }
}

}  // namespace tessera::ingest::slurm
