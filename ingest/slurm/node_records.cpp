// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/node_records.h"

#include <re2/re2.h>

#include <algorithm>

#include "ingest/fields/field_text.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

using Source = NodeFacts::Source;

/// The cores that hold the CPUs of a list such as "0-1,56". Slurm numbers the CPUs core by core.
std::int64_t cores_of(const Field& list, std::int64_t cpus_per_core) {
  std::vector<std::pair<std::int64_t, std::int64_t>> ranges;
  for (const std::string& range : split(list.text, ",")) {
    const std::vector<std::string> ends = split(range, "-", true);
    const auto first = list.with(ends[0]).count(), last = list.with(ends.back()).count();
    if (!first || last < first || ends.size() > 2) list.refuse("must be CPUs such as 0-1,56");
    ranges.emplace_back(*first / cpus_per_core, *last / cpus_per_core + 1);
  }
  std::sort(ranges.begin(), ranges.end());
  std::int64_t cores = 0, next = 0;
  for (const auto& [begin, end] : ranges) {
    cores += std::max(end, next) - std::max(begin, next);
    next = std::max(end, next);
  }
  return cores;
}

void read_cpus(const Record& record, NodeFacts& facts) {
  const auto factor = [&](const char* keys) {
    return std::min<std::int64_t>(record[keys].count().value_or(1), 4096);
  };
  facts.cpus = record["cpuefctv effectivecpus cputot cpus procs"].count();
  const std::vector<std::string> sums = split(record["cpusaiot"].text, "/");
  if (sums.size() == 4 && facts.hosts.size() == 1) {
    facts.used_cpus = record["cpusaiot"].with(sums[0]).count();
    facts.cpus = record["cpusaiot"].with(sums[3]).count();
  }
  const std::int64_t cores =
      (record["sockets"] ? factor("sockets") : factor("boards") * factor("socketsperboard")) *
      factor("corespersocket");
  std::int64_t per_core = std::max<std::int64_t>(factor("threadspercore"), 1);
  if (!facts.cpus && record["sockets socketsperboard corespersocket"])
    facts.cpus = cores * per_core;
  if (record["cputot cpus procs"].count() == cores) per_core = 1;  // Slurm schedules its cores only
  if (record["threadspercore"]) facts.cpus_per_core = per_core;
  if (!facts.cpus || record["cpuefctv effectivecpus"]) return;
  const std::int64_t set_aside = record["cpuspeclist"]
                                     ? cores_of(record["cpuspeclist"], per_core)
                                     : record["corespeccount"].count().value_or(0);
  facts.cpus = std::max<std::int64_t>(0, *facts.cpus - set_aside * per_core);
}

void read_sizes(Site& site, const Record& record, NodeFacts& facts) {
  read_cpus(record, facts);
  if (const Field& cores = record["restrictedcorespergpu"]; cores.count() > 0)
    site.dropped.try_emplace({false, "RestrictedCoresPerGPU"}, Site::Dropped{site.at(cores.line)});
  if (const auto memory = record["realmemory memory"].size())
    facts.memory = std::max<std::int64_t>(
        0, *memory - record["memspeclimit specializedmemory"].size().value_or(0));
  const bool whole = facts.source == Source::kConfiguration;  // what it leaves out, the node lacks
  if (record["gres"].given() || whole) facts.gres = site.gres(record["gres"]);
  const Field& features = record["availablefeatures availfeatures features feature activefeatures"];
  if (features.given() || whole) facts.features = split(features ? features.text : "", ",");
  facts.rough = record["cpus"].text.ends_with('+') || record["memory"].text.ends_with('+');
  facts.weight = record["weight"].size(1);
}

/// Reads entries such as "gres/gpu(IDX:0,2-3)(reason)" and "mem(CNT:4096)(reason)".
Amounts drained_amounts(const Site& site, const Field& list) {
  static const RE2 kEntry(R"((?:^|,)(cpu|mem|gres/[^(),]+)\((IDX|CNT):([^()]*)\))");
  Amounts all;
  re2::StringPiece rest(list.text);
  for (std::string name, form, value; RE2::FindAndConsume(&rest, kEntry, &name, &form, &value);) {
    const std::string count = form == "CNT" ? value : std::to_string(cores_of(list.with(value), 1));
    all.add(site.tres(list.with(name + "=" + count)));
  }
  return all;
}

void read_use(const Site& site, const Record& record, NodeFacts& facts) {
  if (!facts.used_cpus) facts.used_cpus = record["cpualloc alloccpus"].count();
  facts.used_memory = record["allocmem allocmemory"].size();
  // AllocTRES has GPUs only where the cluster accounts for them.
  const Field& tres = record["alloctres tresused"];
  if (record["gresused"]) {
    facts.used_gres = site.gres(record["gresused"]);
  } else if ((record["cfgtres tres"].text + tres.text).find("gres/gpu") != std::string::npos) {
    facts.used_gres = {site.tres(tres), {}};
  }
  const Field& state = record["statecomplete state"];
  if (facts.source == Source::kDownNodes) facts.state = NodeState{.down = true};
  if (!state || (facts.source < Source::kSinfo && plain_key(state.text) == "unknown")) return;
  std::string unknown;
  facts.state = parse_state(state.text + "," + record["stateflags"].text, unknown);
  if (record["drainedtres"]) facts.drained = drained_amounts(site, record["drainedtres"]);
  if (facts.state->degraded && facts.drained.value_or(Amounts()).empty()) {
    facts.state->drained = true;
    site.warn("no job goes to " + folded(facts.hosts) +
                  ", because only scontrol show node says what is drained on a degraded node",
              site.at(state.line));
  }
  if (!unknown.empty())
    site.warn("state " + ingest::in_quotes(unknown) + " is not known: no job goes to " +
                  folded(facts.hosts),
              site.at(state.line));
}

void join_partitions(Site& site, const Record& record, const Hosts& hosts) {
  const Field& list = record["partitions partition"];
  for (std::string name : split(list ? list.text : "", ",")) {
    const bool is_default = name.ends_with('*');
    if (is_default) name.pop_back();
    site.spend(list, hosts.size());
    Partition& partition = site.partitions[name];
    partition.hosts.insert(partition.hosts.end(), hosts.begin(), hosts.end());
    partition.is_default = partition.is_default || is_default;
    if (record["avail"]) partition.stopped = record["avail"].text != "up";
    if (record["timelimit"]) partition.max_seconds = record["timelimit"].seconds();
  }
}

}  // namespace

NodeState parse_state(std::string_view text, std::string& unknown) {
  using Load = NodeState::Load;
  NodeState state;
  state.drained = text.find_first_of("$@^%!") != std::string_view::npos;
  state.planned = text.find('-') != std::string_view::npos;
  state.asleep = text.find_first_of("~#") != std::string_view::npos;
  state.degraded = text.contains('?');
  bool silent = text.find('*') != std::string_view::npos;
  for (const std::string& written : split(text, "+,*~#!%$@^-? ")) {
    const std::string word = " " + plain_key(written) + " ";
    const auto is = [&](std::string_view words) {
      return words.find(word) != std::string_view::npos;
    };
    if (is(" mix mixed drng draining failg failing "))
      state.load = std::max(state.load, Load::kSome);
    if (is(" alloc allocated ")) {
      state.load = std::max(state.load, Load::kFull);
    } else if (is(" comp completing block blocked ")) {
      state.load = Load::kClosed;
    } else if (is(" down err error futr future inval invalid invalidreg unk unknown ")) {
      state.down = true;
    } else if (is(" notresponding norespond ")) {
      silent = true;
    } else if (is(" power powereddown poweringup powerup powup ")) {
      state.asleep = true;  // Slurm wakes it for a job
    } else if (is(" deg degraded ")) {
      state.degraded = true;
    } else if (is(" plnd planned ")) {
      state.planned = true;
    } else if (!is(" idle mix mixed cloud dynamic dynamicnorm dynamicfuture external "
                   "resume undrain rebootcanceled ")) {
      state.drained = true;
      if (!is(" drain drained drng draining fail failg failing maint maintenance resv reserved "
              "boot reboot rebootrequested rebootissued powdn powerdown poweringdown powerdrain "
              "npc perfctrs "))
        unknown = written;
    }
  }
  state.down = state.down || (silent && !state.asleep);
  return state;
}

Record node_record_of(reader::Value object) {
  Record record(object);
  std::vector<std::string> entries;
  for (reader::Value each = object["drained_tres"].first(); each; each = each.next()) {
    const Record one(each);
    const std::string amount = one["index"]   ? "IDX:" + one["index"].text
                               : one["count"] ? "CNT:" + one["count"].text
                                              : "CNT:1";
    entries.push_back(one["tresname"].text + "(" + amount + ")");
  }
  record.set({"drained_tres", joined(entries, ","), record["drainedtres"].line});
  return record;
}

void read_nodes(Site& site, const Record& record, Source source) {
  const Field& list = record["nodename name downnodes nodelist hostnames"];
  if (!list && record["nodes"].text == "0") return join_partitions(site, record, {});
  if (!list) Field{"name", "", 0}.refuse("the names of the nodes");
  NodeFacts facts;
  facts.source = source;
  facts.hosts = site.hosts(list);
  site.nodes.emplace_back(facts).state = NodeState{.down = true};
  join_partitions(site, record, facts.hosts);
  if (record["nodes"].count().value_or(std::ssize(facts.hosts)) != std::ssize(facts.hosts))
    list.refuse("these are not the " + record["nodes"].text +
                " nodes of column NODES: is the column cut?");
  read_sizes(site, record, facts);
  read_use(site, record, facts);
  site.spend(list, facts.hosts.size() *
                       ((facts.features ? facts.features->size() : 0) +
                        (facts.gres ? facts.gres->types.size() + facts.gres->amounts.size() : 0)));
  if (const std::string release = record["version"].text.substr(0, 5); release.find('.') == 2)
    site.version = std::max(site.version, release);
  if (record["topology"]) site.joins.emplace_back(facts.hosts, record["topology"]);
  site.nodes.back() = std::move(facts);
}

}  // namespace tessera::ingest::slurm
