// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/job_records.h"

#include <algorithm>

#include "ingest/fields/field_text.h"
#include "ingest/slurm/sbatch.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

bool says(const Field& field, std::string_view words) {
  const std::vector<std::string> all = split(lower_case(field.text), ", ");
  return std::any_of(all.begin(), all.end(), [&](const std::string& word) {
    return words.find(" " + word + " ") != std::string_view::npos;
  });
}

/// Totals are divided evenly where the job does not say what each node gives.
void read_allocation(Site& site, const Record& record, reader::Value object, Job& job) {
  const Hosts hosts = site.hosts(record["nodes"]);
  if (hosts.empty()) return;
  Amounts total = site.tres(record["tresallocstr"]),
          each = site.gres(record["trespernode"]).amounts;
  total.raise_to({{topology::cpu_resource(), 1000 * record["cpus"].count().value_or(0)}});
  total.raise_to(site.gres(record["tresperjob"]).amounts);
  for (const topology::Amount& amount : total)
    each.raise_to({{amount.resource, amount.value / std::ssize(hosts)}});
  site.spend(record["nodes"], hosts.size() * (each.size() / 4));
  job.gres_unknown = !object["gres_detail"] && each.find(topology::gpu_resource()) == nullptr;
  const reader::Value resources = object["job_resources"];
  reader::Value gres = object["gres_detail"].size() == hosts.size() ? object["gres_detail"].first()
                                                                    : reader::Value();
  reader::Value own = (resources["allocated_nodes"] ? resources["allocated_nodes"]
                                                    : resources["nodes"]["allocation"])
                          .first();
  for (const Symbol host : hosts) {
    Amounts& used = job.running.emplace_back(host, each).second;
    const auto part = [&](reader::Value value) {
      return record["jobresources"].with(value.text());
    };
    for (const topology::Amount& amount : site.gres(record["gresdetail"].with(gres.text())).amounts)
      used.set(amount.resource, amount.value);
    if (const auto cpus = part(own["cpus"]["count"]).count())
      used.set(topology::cpu_resource(), 1000 * *cpus);
    if (const auto bytes =
            part(own["memory_allocated"] ? own["memory_allocated"] : own["memory"]["allocated"])
                .size())
      used.set(memory_resource(), *bytes);
    gres = gres.next();
    own = own.next();
  }
}

void read_pending(const Site& site, const Record& record, Job& job) {
  job.nodes = record["nodecount"].count().value_or(0);
  job.tasks = record["tasks"].count().value_or(0);
  job.tasks_per_node = record["taskspernode"].count().value_or(0);
  job.per_job = site.tres(record["tresreqstr"]);
  job.per_job.raise_to({{topology::cpu_resource(), 1000 * record["cpus"].count().value_or(0)}});
  if (const auto bytes = record["memorypernode"].size())
    job.per_node.set(memory_resource(), *bytes);
  job.per_task = site.tres(record["trespertask"]);
  job.names_cpus =
      job.per_task.get(topology::cpu_resource()) > 0 || record["cpuspertask"].count() > 1;
  add_gres(site, record["trespernode"], &Job::per_node, job);
  add_gres(site, record["tresperjob"], &Job::per_job, job);
  job.segment = record["segmentsize"].count().value_or(0);
  job.switches = record["requiredswitches minimumswitches"].count().value_or(0);
  job.spread = says(record["flags"], " spread_segments ");
  job.consolidate = says(record["flags"], " consolidate_segments ");
  job.constraint = record["features"];
  job.nodelist = record["requirednodes"];
  job.exclude = record["excludednodes"];
  job.seconds = record["timelimit"].seconds();
  const std::string& reason = record["statereason"].text;
  for (const char* start : {"Dependency", "JobHeld", "BeginTime", "QOS", "Assoc", "Max", "JobArray",
                            "Licenses", "Reservation"}) {
    if (reason.starts_with(start)) job.held_by = "Slurm (" + reason + ")";
  }
  for (const auto& [key, option] : {std::pair("arraytaskstring", "--array"),
                                    {"resvname", "--reservation"},
                                    {"licenses", "--licenses"},
                                    {"prefer", "--prefer"}}) {
    if (record[key]) job.not_honoured.emplace_back(option);
  }
  if (record["hetjobid"].size(1) > 0)
    job.not_honoured.emplace_back("the common start of a heterogeneous job");
}

void read_plan(Site& site, const Record& record, Job& job) {
  if (!job.held_by.empty()) return;
  job.planned_hosts = site.hosts(record["schedulednodes"]);
  if (!job.planned_hosts.empty()) {
    job.planned_start = record["starttime"].instant().value_or(0) / 1'000'000'000;
  } else if (record["statereason"].text == "Resources") {
    job.planned_start = 0;  // It is first in line, so plans that name no job are its own.
  }
}

/// Slurm's priorities have 32 bits without a sign, those of workloads 31. The highest, which
/// priority/basic gives, and the usual ones stay apart.
std::int64_t priority_of(const Record& record) {
  constexpr std::int64_t kHalf = std::int64_t{1} << 30;
  const std::int64_t priority = record["priority"].size(1).value_or(0);
  return priority < kHalf ? priority
                          : std::clamp<std::int64_t>(priority - 2 * kHalf, kHalf, INT32_MAX);
}

}  // namespace

void read_queued_job(Site& site, reader::Value object) {
  const Record record(object);
  for (const char* key : {"job_id", "job_state"}) {
    if (!record[plain_key(key)])
      Field{key, "", 0}.refuse("a list of jobs is read as the output of squeue --json");
  }
  const bool runs = says(record["jobstate"],
                         " running completing configuring resizing signaling stopped suspended ");
  if (!runs && !says(record["jobstate"], " pending ")) return;
  Job job;
  job.partition = record["partition"].text;
  job.has_id = true;
  job.slurm_name = record["name jobid"].text;
  job.priority = priority_of(record);
  job.submitted = record["submittime"].instant();
  job.exclusive_blocks = says(record["shared"], " topo ") || says(record["exclusive"], " topo ");
  job.exclusive = job.exclusive_blocks || says(record["shared"], " none ") ||
                  says(record["exclusive"], " true node ");
  site.latest_time =
      std::max({site.latest_time, job.submitted, record["lastschedevaluation"].instant(),
                runs ? record["starttime"].instant() : std::nullopt});
  if (runs) {
    read_allocation(site, record, object, job);
    if (job.running.empty()) return;
  } else {
    read_pending(site, record, job);
    read_plan(site, record, job);
  }
  add_job(site, std::move(job), record["jobid"].text, static_cast<int>(object.position().line));
}

void read_past_job(Site& site, const Record& row, int line) {
  constexpr std::int64_t kNano = 1'000'000'000;
  const std::string& id = row["jobid jobidraw"].text;
  if (id.find('.') != std::string::npos) return;
  Job job;
  job.of_history = true;
  if (id.find("_[") != std::string::npos)
    site.warn("the array " + ingest::in_quotes(id) +
                  " counts as one job: sacct --array lists each of its tasks",
              site.at(line));
  job.partition = row["partition"].text;
  job.started = row["start"].instant();
  job.ended = row["end"].instant();
  job.submitted = std::max(row["submit"].instant(), row["eligible"].instant());
  if (job.started) job.submitted = std::min(job.submitted.value_or(INT64_MAX), *job.started);
  const auto elapsed = row["elapsedraw"] ? row["elapsedraw"].count() : row["elapsed"].seconds();
  if (job.started && elapsed && !says(row["state"], " running suspended ") &&
      (job.ended || !row["end"].given()))
    job.ended = *job.started + *elapsed * kNano;
  if (job.ended && job.ended < job.started)
    row["end"].refuse(
        "is before Start (set SLURM_TIME_FORMAT=%s: local time goes back once a year)");
  // sacct gives a job that was cancelled in the queue its end as its start.
  const bool got_nothing = row["alloctres"].given()
                               ? !row["alloctres"]
                               : job.started == job.ended && says(row["state"], " cancelled ");
  if (got_nothing || says(row["state"], " pending ")) job.started.reset();
  if (!job.started && (row["eligible"].given() && !row["eligible"])) job.submitted.reset();
  if (!job.started && row["state"] && !says(row["state"], " pending ")) job.ended = job.submitted;
  job.seconds = row["timelimit timelimitraw"].seconds();
  const Field& tres = row["alloctres reqtres"];
  job.per_job = site.tres(tres);
  if (!tres)
    job.per_job.set(topology::cpu_resource(),
                    1000 * row["ncpus alloccpus reqcpus"].count().value_or(0));
  add_gres(site, row["allocgres reqgres"], &Job::per_job, job);
  job.nodes = row["nnodes allocnodes reqnodes"].count().value_or(0);
  for (const std::string& entry : split(tres.text, ",")) {
    if (entry.starts_with("node=")) job.nodes = tres.with(entry.substr(5)).count().value_or(0);
  }
  job.segment = row["segmentsize"].count().value_or(0);
  job.constraint = row["constraints"];
  job.priority = priority_of(row);
  add_job(site, std::move(job), id, line);
}

}  // namespace tessera::ingest::slurm
