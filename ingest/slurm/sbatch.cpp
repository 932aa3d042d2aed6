// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/sbatch.h"

#include <algorithm>
#include <cstdlib>

#include "ingest/fields/field_text.h"
#include "topology/nodes/integer.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

/// What an option does in Slurm that Tessera does not follow.
enum class IgnoredEffect : std::uint8_t { kNone, kOnRun, kOnStart, kOnNodes };

struct SbatchOption {
  std::string name;
  char letter = 0;
  bool takes_value = false;
  IgnoredEffect ignored = IgnoredEffect::kNone;
};

/// "N,nodes=": its letter, its name, and = if it must have a value.
const std::vector<SbatchOption>& sbatch_options() {
  constexpr std::string_view kRead =
      "N,nodes= n,ntasks= ntasks-per-node= tasks-per-node= c,cpus-per-task= cpus-per-gpu= mincpus= "
      "mem= mem-per-cpu= mem-per-gpu= gres= G,gpus= gpus-per-node= gpus-per-task= segment= "
      "spread-segments consolidate-segments switches= exclusive C,constraint= t,time= w,nodelist= "
      "x,exclude= p,partition= J,job-name= H,hold";
  constexpr std::string_view kHarmless =
      "A,account= acctg-freq= D,chdir= comment= container= container-id= container-image= "
      "container-mounts= container-name= container-workdir= cpu-freq= e,error= export= "
      "export-file= get-user-env gid= gpu-bind= gpu-freq= ignore-pbs i,input= kill-on-invalid-dep= "
      "kv= max-pids= relay-io= runtime= "
      "mail-type= mail-user= mem-bind= k,no-kill no-requeue oom-kill-step open-mode= o,output= "
      "parsable profile= propagate Q,quiet requeue signal= stepmgr test-only tres-bind= uid= "
      "v,verbose W,wait wait-all-nodes= wckey= wrap= use-min-nodes";
  constexpr std::string_view kChangeRun =
      "deadline= m,distribution= mem-update= network= nice power= priority= q,qos= resv-ports "
      "time-min=";
  constexpr std::string_view kDelayStart = "bb= bbf= b,begin= d,dependency= L,licenses= reboot";
  constexpr std::string_view kChangeNodes =
      "a,array= batch= cluster-constraint= M,clusters= contiguous S,core-spec= cores-per-socket= "
      "delay-boot= extra= B,extra-node-info= gpus-per-socket= gres-flags= hint= mcs-label= "
      "F,nodefile= ntasks-per-core= ntasks-per-gpu= ntasks-per-socket= O,overcommit "
      "s,oversubscribe prefer= reservation= sockets-per-node= spread-job thread-spec= "
      "threads-per-core= tmp= tres-per-task=";
  static const std::vector<SbatchOption> kAll = [&] {
    std::vector<SbatchOption> all;
    for (const auto& [table, ignored] : {std::pair(kRead, IgnoredEffect::kNone),
                                         {kHarmless, IgnoredEffect::kNone},
                                         {kChangeRun, IgnoredEffect::kOnRun},
                                         {kDelayStart, IgnoredEffect::kOnStart},
                                         {kChangeNodes, IgnoredEffect::kOnNodes}}) {
      for (const std::string& word : split(table, " "))
        all.push_back({"--" + split(word, ",=").back(), word[1] == ',' ? word[0] : '\0',
                       word.ends_with('='), ignored});
    }
    return all;
  }();
  return kAll;
}

/// A long name may be cut while only one option begins so. Null: a plugin of the site may know it.
const SbatchOption* find_option(const Field& word) {
  std::vector<std::string> names, begun;
  const SbatchOption* found = nullptr;
  for (const SbatchOption& each : sbatch_options()) {
    if (each.name == word.text || word.text == std::string{'-', each.letter}) return &each;
  }
  for (const SbatchOption& each : sbatch_options()) {
    names.push_back(each.name);
    if (each.name.starts_with(word.text)) begun.push_back((found = &each)->name);
  }
  if (begun.size() > 1) word.refuse("may mean " + joined(begun, " or "));
  const std::string near = did_you_mean(word.text, names);
  if (found == nullptr && (!near.empty() || word.text[1] != '-'))
    word.refuse("sbatch has no such option" + near);
  return found;
}

/// `phrase` is an entry of Job::not_honoured. Whatever is unknown may change the nodes.
IgnoredEffect ignored_effect(std::string_view phrase) {
  for (const SbatchOption& each : sbatch_options()) {
    if (each.name == phrase && each.ignored != IgnoredEffect::kNone) return each.ignored;
  }
  // The first two begin the options of Pyxis. The others leave a choice that Slurm accepts.
  for (const char* start :
       {"--container-", "--no-container-", "uneven shares", "the time in --switches"}) {
    if (phrase.starts_with(start)) return IgnoredEffect::kOnRun;
  }
  return IgnoredEffect::kOnNodes;
}

void read_amounts(const Site& site, const Record& options, Job& job) {
  const Symbol cpu = topology::cpu_resource();
  job.tasks = options["ntasks"].count(1).value_or(0);
  job.tasks_per_node = options["ntaskspernode taskspernode"].count(1).value_or(0);
  job.per_task.set(cpu, 1000 * options["cpuspertask"].count(1).value_or(1));
  if (const auto cpus = options["cpuspergpu"].count(1)) job.per_gpu.set(cpu, 1000 * *cpus);
  if (const auto cpus = options["mincpus"].count()) job.per_node.set(cpu, 1000 * *cpus);
  if (const auto bytes = options["mem"].size()) job.per_node.set(memory_resource(), *bytes);
  if (const auto bytes = options["mempergpu"].size()) job.per_gpu.set(memory_resource(), *bytes);
  job.names_cpus = static_cast<bool>(options["cpuspertask cpuspergpu"]);
  job.all_memory = options["mem"].size() == 0;
  job.memory_per_cpu = options["mempercpu"].size().value_or(0);
  add_gres(site, options["gres"], &Job::per_node, job);
  for (const auto& [key, per] : {std::pair("gpuspernode", &Job::per_node),
                                 {"gpuspertask", &Job::per_task},
                                 {"gpus", &Job::per_job}}) {
    if (const Field& gpus = options[key])
      add_gres(site, gpus.with("gpu:" + joined(split(gpus.text, ","), ",gpu:")), per, job);
  }
}

/// "4", "2-8", "2-8:2" or a list of these.
void read_node_counts(const Field& nodes, Job& job) {
  constexpr std::size_t kMostRanges = 256;
  const auto number = [&](const std::string& text) {
    const auto count = nodes.with(text).count(1);
    if (!count) nodes.refuse("must be a number of nodes, or MIN-MAX");
    return *count;
  };
  for (const std::string& part : split(nodes.text, ",", true)) {
    const std::vector<std::string> steps = split(part, ":", true),
                                   ends = split(steps[0], "-", true);
    const NodeRange range{number(ends[0]), number(ends.back()),
                          steps.size() > 1 ? number(steps[1]) : 1};
    if (range.most < range.least || ends.size() > 2 || steps.size() > 2)
      nodes.refuse("must be a number of nodes, or MIN-MAX");
    if (job.node_ranges.size() == kMostRanges) nodes.refuse("has more than 256 parts");
    job.node_ranges.push_back(range);
    job.nodes = job.nodes > 0 ? std::min(job.nodes, range.least) : range.least;
  }
  if (job.node_ranges.size() == 1 && job.node_ranges[0].most == job.nodes) job.node_ranges.clear();
}

/// --gpus fixes the number of nodes beside --gpus-per-node, and of tasks beside --gpus-per-task.
void divide_gpus(const Field& total, Job& job) {
  const Symbol gpu = topology::gpu_resource();
  const auto parts = [&](const Amounts& each, const std::string& of) -> std::int64_t {
    if (each.get(gpu) == 0) return 0;
    if (job.per_job.get(gpu) % each.get(gpu) != 0)
      total.refuse("must be a multiple of the " + std::to_string(each.get(gpu)) + " GPUs of each " +
                   of);
    return std::min<std::int64_t>(job.per_job.get(gpu) / each.get(gpu), INT32_MAX);
  };
  if (job.tasks == 0) job.tasks = parts(job.per_task, "task");
  const std::int64_t nodes = parts(job.per_node, "node");
  if (nodes == 0) return;
  const auto has = [&](const NodeRange& range) {
    return range.least <= nodes && nodes <= range.most;
  };
  if (job.nodes > 0 && job.nodes != nodes &&
      std::none_of(job.node_ranges.begin(), job.node_ranges.end(), has))
    total.refuse("makes " + counted(nodes, "node", "nodes") +
                 " with the GPUs of each node, which --nodes does not allow");
  job.nodes = nodes;
  job.node_ranges.clear();
}

/// An option without a value can get one from its variable, which may turn it off.
bool is_on(const Field& option) {
  return option.given() && (option.text.empty() || lower_case(option.text) == "yes" ||
                            topology::parse_integer(option.text).value_or(0) != 0);
}

void read_shape(const Record& options, Job& job) {
  const Field &switches = options["switches"], &exclusive = options["exclusive"];
  if (options["nodes"]) read_node_counts(options["nodes"], job);
  job.segment = options["segment"].count().value_or(0);
  job.takes_default_segment = !options["segment"];
  job.spread = is_on(options["spreadsegments"]);
  job.consolidate = is_on(options["consolidatesegments"]);
  const std::size_t wait = switches.text.find('@');
  job.switches = switches.with(switches.text.substr(0, wait)).count().value_or(0);
  if (wait != std::string::npos && switches.with(switches.text.substr(wait + 1)).seconds())
    job.not_honoured.emplace_back(
        "the time in --switches (the job waits for its switches without end)");
  job.exclusive_blocks = exclusive.text == "topo";
  job.exclusive = exclusive.given();
  if (exclusive.text == "user" || exclusive.text == "mcs") {
    job.not_honoured.push_back("sharing by --exclusive=" + exclusive.text +
                               " (the job gets whole nodes)");
  } else if (exclusive && !job.exclusive_blocks) {
    exclusive.refuse("must be user, mcs, topo or nothing");
  }
}

}  // namespace

/// Returns the position of its last word.
std::size_t SbatchOptions::add_option(const std::vector<std::string>& words, std::size_t at,
                                      int line) {
  const std::string& word = words[at];
  const bool is_long = word[1] == '-';
  for (std::size_t letter = 1; letter < word.size(); ++letter) {
    const std::size_t end = is_long ? std::min(word.find('='), word.size()) : letter + 1;
    const Field written{"option", is_long ? word.substr(0, end) : std::string{'-', word[letter]},
                        line};
    const SbatchOption* option = find_option(written);
    if (option == nullptr || option->ignored != IgnoredEffect::kNone)
      not_honoured_.insert(option == nullptr ? written.text : option->name);
    if (option == nullptr) break;
    Field field{option->name, "", line};
    const bool ends = is_long || option->takes_value;
    if (ends && end < word.size()) {
      field.text = word.substr(is_long ? end + 1 : end);
    } else if (option->takes_value) {
      if (++at == words.size()) field.refuse("the option needs a value");
      field.text = words[at];
    }
    record_.set(std::move(field));
    if (ends) break;
  }
  return at;
}

std::string SbatchOptions::add(const std::vector<std::string>& words, int line) {
  try {
    for (std::size_t at = 0; at < words.size(); at = add_option(words, at, line) + 1) {
      if (words[at].size() < 2 || words[at][0] != '-') return words[at];
    }
  } catch (Fault& fault) {
    if (!fault_) fault_ = std::move(fault.error);
  }
  return {};
}

void SbatchOptions::add_environment() {
  // Each entry is the name of a variable after SBATCH_, and its option if that is spelled
  // otherwise.
  constexpr std::string_view kVariables =
      "ARRAY_INX=array BATCH CLUSTER_CONSTRAINT CLUSTERS CONSOLIDATE_SEGMENTS CONSTRAINT CORE_SPEC "
      "CPUS_PER_GPU DELAY_BOOT DISTRIBUTION EXCLUSIVE GPUS GPUS_PER_NODE GPUS_PER_SOCKET "
      "GPUS_PER_TASK GRES GRES_FLAGS HINT JOB_NAME MEM_PER_CPU MEM_PER_GPU MEM_PER_NODE=mem "
      "NETWORK "
      "OVERCOMMIT PARTITION QOS REQ_SWITCH=switches RESERVATION SEGMENT_SIZE=segment SPREAD_JOB "
      "SPREAD_SEGMENTS THREAD_SPEC THREADS_PER_CORE TIMELIMIT=time TRES_PER_TASK";
  for (const std::string& entry : split(kVariables, " ")) {
    const std::vector<std::string> names = split(entry, "=");
    const std::string variable = "SBATCH_" + names[0];
    const char* value = std::getenv(variable.c_str());
    if (value == nullptr) continue;
    std::string option = "--" + lower_case(names.back());
    std::replace(option.begin(), option.end(), '_', '-');
    const bool is_plain = option == "--exclusive" && std::string_view(value) == "exclusive";
    add({option + "=" + (is_plain ? "" : value)}, 1);
    variables_[option] = variable;
  }
}

void SbatchOptions::add_script(const Site& site, Lines script) {
  constexpr std::string_view kDirective = "#SBATCH";
  bool commands = false;
  while (!fault_ && script.next()) {
    const std::string_view line = script.trimmed();
    commands = commands || (!line.empty() && line[0] != '#');
    if (!line.starts_with(kDirective)) continue;
    if (commands || script.line[0] != '#') {
      site.warn(
          "has no effect: sbatch reads #SBATCH only at the start of a line, before the first "
          "command",
          site.at(script.number));
      if (commands) return;
      continue;
    }
    const std::string other = add(shell_words(line.substr(kDirective.size())), script.number);
    if (other == "hetjob" || other == "packjob") {
      fault_ = {
          ErrorCode::kInvalidInput,
          "Unsupported value: " + other +
              ": a heterogeneous job is not read: put each component into a script of its own",
          {"", script.number, 0, "", "#SBATCH"}};
      return;
    }
    if (!other.empty())
      fault_ = {ErrorCode::kInvalidInput,
                "Invalid value: " + ingest::in_quotes(other) + ": is no option",
                {"", script.number, 0, "", "#SBATCH"}};
  }
}

void SbatchOptions::add_defaults(const SbatchOptions& script) {
  record_.add_defaults(script.record_);
  not_honoured_.insert(script.not_honoured_.begin(), script.not_honoured_.end());
  if (!fault_) fault_ = script.fault_;
}

Job& SbatchOptions::submit(Site& site, const std::string& script, int line) const {
  const Field& name = record_["jobname"];
  const std::string file = base_name(script);
  Job& job = add_job(site, {}, name ? name.text : file.substr(0, file.find('.')), line);
  job.slurm_name = name.given() ? name.text : file;
  job.not_honoured.assign(not_honoured_.begin(), not_honoured_.end());
  if (record_["distribution"].text.starts_with("arbitrary"))
    job.not_honoured.emplace_back("the hosts of an arbitrary distribution");
  job.partition = record_["partition"].text;
  job.constraint = record_["constraint"];
  job.nodelist = record_["nodelist"];
  job.exclude = record_["exclude"];
  if (record_["hold"].given()) job.held_by = "--hold";
  for (const char* key : {"nodes", "ntasks", "segment", "time", "partition", "gres", "mem"})
    job.lines[record_[key].key] = record_[key].line;
  job.variables = variables_;
  if (fault_) job.invalid.push_back(*fault_);
  try {
    read_shape(record_, job);
    read_amounts(site, record_, job);
    divide_gpus(record_["gpus"], job);
    job.seconds = record_["time"].seconds();
  } catch (Fault& fault) {
    job.invalid.push_back(std::move(fault.error));
  }
  return job;
}

bool may_change_nodes(std::string_view phrase) {
  return ignored_effect(phrase) == IgnoredEffect::kOnNodes;
}

bool may_delay_start(std::string_view phrase) {
  return ignored_effect(phrase) == IgnoredEffect::kOnStart;
}

Job& add_job(Site& site, Job job, std::string name, int line) {
  job.name = std::move(name);
  job.where = site.at(line);
  job.role = site.role;
  return site.jobs.emplace_back(std::move(job));
}

void add_gres(const Site& site, const Field& list, Amounts Job::*per, Job& job) {
  const Gres asked = site.gres(list);
  (job.*per).raise_to(asked.amounts);
  job.gres_types.insert(job.gres_types.end(), asked.types.begin(), asked.types.end());
}

}  // namespace tessera::ingest::slurm
