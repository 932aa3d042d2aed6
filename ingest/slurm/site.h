// SPDX-License-Identifier: Apache-2.0
// Site: what the files of a Slurm cluster say, before it becomes nodes, topologies and workloads.
//
// The readers of this folder fill it in any order. One thread. A host list of a few bytes names
// many hosts, so all lists of one input share a budget.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/objects/read_context.h"
#include "ingest/slurm/record.h"

namespace tessera::ingest::slurm {

using topology::Amounts;
using topology::Symbol;
using Hosts = std::vector<Symbol>;

// Labels of nodes. The name of a partition, feature or type follows.
inline const std::string kPartitionLabel = "slurm.partition/", kFeatureLabel = "slurm.feature/",
                         kGresLabel = "slurm.gres/";

Symbol memory_resource();
/// A node has kJobSlots of it. A job takes one, an exclusive job all.
Symbol slots_resource();
inline constexpr std::int64_t kJobSlots = 1000;
inline constexpr std::int64_t kMostNodesOfJob = 65'536;  // a range of a host list has no more

struct Gres {
  Amounts amounts;
  std::vector<std::string> types;  // "gpu.h100"
};

struct NodeState {
  enum class Load : std::uint8_t { kIdle, kSome, kFull, kClosed };  // kClosed: whatever runs there
  Load load = Load::kIdle;
  bool down = false, drained = false, planned = false, asleep = false, degraded = false;
};

/// What one line says of each of its nodes. What it does not say is absent.
struct NodeFacts {
  enum class Source : std::uint8_t {
    kConfiguration,
    kDownNodes,
    kSinfo,
    kScontrol
  };  // the later wins
  Source source = Source::kConfiguration;
  Hosts hosts;
  std::optional<std::int64_t> cpus, cpus_per_core, memory, used_cpus, used_memory, weight;
  bool rough = false;  // "16+": the sizes are those of its smallest node
  std::optional<Gres> gres, used_gres;
  std::optional<Amounts> drained;  // This much of a degraded node is out of service.
  std::optional<std::vector<std::string>> features;
  std::optional<NodeState> state;
};

/// What SelectTypeParameters counts: memory, and whole cores instead of their threads.
struct Consumables {
  bool memory = false, cores = false;
};

/// The defaults and limits that both the cluster and a partition can set. 0: it is not set.
struct JobRules {
  std::int64_t cpus_per_gpu = 0, memory_per_cpu = 0, memory_per_gpu = 0, memory_per_node = 0;
  std::int64_t max_memory_per_cpu = 0, max_memory_per_node = 0;
  std::optional<Consumables> counted;
  std::optional<std::int64_t> segment;  // With 0, a partition has none whatever the cluster says.
};

struct Partition {
  Hosts hosts;  // also ALL and names of node sets
  std::string topology;
  bool is_default = false, stopped = false, exclusive = false, exclusive_blocks = false;
  std::optional<std::int64_t> max_seconds, max_nodes;
  std::int64_t min_nodes = 0, max_cpus_per_node = 0;
  JobRules rules;
};

/// A switch, block, ring or torus.
struct Unit {
  Symbol name;
  Hosts hosts, children;
  Where where;
};

struct WrittenLayout {
  enum class Kind : std::uint8_t { kBlock, kTree, kRing, kTorus, kFlat };
  std::string name;
  Kind kind = Kind::kFlat;
  bool is_default = false, of_yaml = false;
  std::vector<Unit> units = {};  // in the order of the file
  std::set<std::int64_t> block_sizes = {};
  Where where = {};
  bool of_links = false;  // topograph's graph: units of one name add up, and have no order
};
inline constexpr const char* kLayoutWords[] = {"block", "tree", "ring", "torus3d", "flat"};

/// "2-8:2" in --nodes.
struct NodeRange {
  std::int64_t least = 0, most = 0, step = 1;
};

/// What a job asks for. 0: it does not say.
struct Job {
  std::string name, partition;
  std::string slurm_name;  // as Slurm shows it; `name` becomes a name of Kubernetes
  Where where;
  Role role = Role::kState;
  std::int64_t nodes = 0, tasks = 0, tasks_per_node = 0, segment = 0, switches = 0;
  std::vector<NodeRange> node_ranges;  // if --nodes leaves a choice; `nodes` is then the least
  Amounts per_node, per_task, per_gpu, per_job;
  std::int64_t memory_per_cpu = 0;
  bool names_cpus = false;  // for each task or GPU
  bool all_memory = false;  // --mem=0
  std::vector<std::string> gres_types;
  bool exclusive = false, exclusive_blocks = false, spread = false, consolidate = false;
  bool takes_default_segment = false;  // Slurm has not seen it yet, and it has no --segment.
  Field constraint, nodelist, exclude;
  std::optional<std::int64_t> seconds;
  std::int64_t priority = 0;
  std::optional<std::int64_t> submitted, started, ended;  // nanoseconds
  /// Slurm expects to start the pending job on these hosts, at this time in seconds.
  Hosts planned_hosts;
  std::optional<std::int64_t> planned_start;  // 0 means that Slurm has not said when.
  bool has_id = false, of_history = false;
  std::map<std::string, int> lines;                 // of its options
  std::map<std::string, std::string> variables;     // the SBATCH_* that set each option
  std::vector<std::pair<Symbol, Amounts>> running;  // by host
  bool gres_unknown = false;                        // of `running`
  std::string held_by;
  std::vector<std::string> not_honoured;
  std::vector<Error> invalid;
};

struct Site {
  /// A setting that is not honoured.
  struct Dropped {
    Where where;  // of the first line that has it
    std::set<std::string> partitions = {};
  };

  ReadContext& context;
  std::int64_t names_left;
  std::int64_t new_names_left = names_left / 16;  // they stay for ever, as symbols
  std::string file = {};                          // that is being read
  Role role = Role::kState;
  bool in_trace = false;

  std::vector<NodeFacts> nodes = {};
  std::map<std::string, Partition> partitions = {};
  Record settings = {};                                          // the plugins of the cluster
  JobRules rules = {};                                           // of the cluster
  std::map<std::pair<bool, std::string>, Dropped> dropped = {};  // by "of partitions" and name
  std::map<std::string, Record> node_sets = {};
  std::map<std::pair<std::string, bool>, WrittenLayout> layouts = {};  // by name and of_yaml
  std::vector<std::pair<Hosts, Field>> joins = {};                  // Topology=NAME:UNIT of nodes
  std::vector<std::pair<Symbol, topology::Labels>> instances = {};  // of topograph
  std::deque<Job> jobs = {};
  std::map<std::string, Where> included = {};  // by the name of the file
  std::map<std::string, int> errors_of_file = {};
  std::optional<std::int64_t> latest_time = {};  // The list of jobs is at least as recent.
  std::string version = {};  // This is the newest release that a node reports, such as "25.05".
  bool has_history = false;
  std::string history_fault = {};  // why a history cannot be compared

  /// Runs `read`. False: it threw a Fault, which is an error of the context now.
  bool attempt(int line, const std::function<void()>& read);
  Where at(int line) const { return {file, line, 0, "", ""}; }
  void warn(std::string message, Where where = {}) const;
  /// "3 nodes WHAT: n[1-3]"; silent without any.
  void warn_of(const Hosts& hosts, const char* one, const char* many,
               const std::string& rest) const;

  /// Takes from the budget.
  void spend(const Field& field, std::size_t names);
  Hosts hosts(const Field& list);
  /// "gpu:h100:4(S:0-1),nic:2"
  Gres gres(const Field& list) const;
  /// "cpu=16,mem=62.50G,gres/gpu=4", as cpu, memory and generic resources.
  Amounts tres(const Field& list) const;
  WrittenLayout& layout(const std::string& name, WrittenLayout::Kind kind, bool of_yaml, int line);
};

inline std::int64_t divided_up(std::int64_t amount, std::int64_t by) {
  return amount / by + (amount % by > 0 ? 1 : 0);
}

inline std::string base_name(std::string_view path) {
  return std::string(path.substr(path.rfind('/') + 1));
}

std::string folded(const Hosts& hosts);
/// The key of a label: what a key cannot hold becomes a hash.
std::string label_key(const std::string& prefix, std::string_view name);
/// The name of an object, in the same way.
std::string object_name(const std::string& name);

}  // namespace tessera::ingest::slurm
