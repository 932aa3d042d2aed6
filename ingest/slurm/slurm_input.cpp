// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/slurm_input.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "ingest/drafts/shapes.h"
#include "ingest/slurm/forms.h"
#include "ingest/slurm/job_workloads.h"
#include "ingest/slurm/plans.h"
#include "ingest/slurm/settings.h"
#include "ingest/slurm/usage.h"
#include "topology/nodes/integer.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

/// A job that was read twice counts once: as it runs, else as it was read last. Different jobs of
/// one name get numbers.
void name_jobs(std::deque<Job>& jobs) {
  std::map<std::string, std::size_t> positions;
  std::map<std::string, int> uses;
  for (Job& job : std::exchange(jobs, {})) {
    std::error_code unknown;
    const std::string identity =
        job.of_history ? job.name + "@" + std::to_string(job.submitted.value_or(0))
        : job.has_id
            ? job.name
            : std::filesystem::absolute(job.where.file, unknown).lexically_normal().string() + ":" +
                  std::to_string(job.where.line);
    const auto [at, is_new] = positions.try_emplace(identity, jobs.size());
    if (is_new) jobs.emplace_back();
    const Role role = std::max(job.role, jobs[at->second].role);
    if (jobs[at->second].running.empty() || !job.running.empty()) jobs[at->second] = std::move(job);
    jobs[at->second].role = role;
  }
  for (Job& job : jobs) {
    job.name = dns_label(job.name);
    while (!job.of_history && ++uses[job.name] > 1)
      job.name += "-" + std::to_string(uses[job.name]);
  }
}

void warn_of_history_without_gpus(const Site& site) {
  const auto has_gpus = [](const Amounts& each) { return each.get(topology::gpu_resource()) > 0; };
  const std::vector<topology::NodeRecord>& nodes = site.context.inventory.nodes;
  const bool records_gpus = std::any_of(site.jobs.begin(), site.jobs.end(),
                                        [&](const Job& each) { return has_gpus(each.per_job); });
  if (!site.jobs.empty() && !records_gpus &&
      std::any_of(nodes.begin(), nodes.end(),
                  [&](const auto& each) { return has_gpus(each.allocatable); }))
    site.warn(
        "no job of the history has GPUs, so all GPUs count as idle: Slurm records them only if "
        "AccountingStorageTRES in slurm.conf lists gres/gpu");
}

ObjectHeader header_of(const Job& job, const core::Workload& workload) {
  ObjectHeader header;
  header.api_version = workload.origin.api_version;
  header.kind = workload.origin.kind;
  header.namespace_name = kNamespace;
  header.name = job.name;
  header.role = job.role;
  header.where = job.where;
  return header;
}

}  // namespace

struct SlurmInput::State {
  Site site;
  std::set<std::string> files = {};
  bool any = false;
  std::optional<Machines> machines = {};
};

SlurmInput::SlurmInput(ReadContext& context, std::int64_t most_names)
    : state_(new State{{context, most_names}}) {}
SlurmInput::~SlurmInput() = default;

bool SlurmInput::any() const { return state_->any; }
const std::string& SlurmInput::history_fault() const { return state_->site.history_fault; }

bool SlurmInput::read(std::string_view text, std::string_view file, Role role, bool in_trace) {
  Site& site = state_->site;
  site.file = file;
  site.role = role;
  site.in_trace = in_trace;
  state_->files.insert(base_name(file));
  const bool known = read_text_form(site, text);
  state_->any = state_->any || known;
  return known;
}

bool SlurmInput::read(const reader::Object& object) {
  const bool known = read_object_form(state_->site, object);
  state_->any = state_->any || known;
  return known;
}

void SlurmInput::add_cluster(std::vector<std::string>& notes) {
  if (!any()) return;
  Site& site = state_->site;
  for (const auto& [name, where] : site.included) {
    if (!state_->files.contains(name))
      site.context.errors.push_back(
          {ErrorCode::kInvalidInput, "Include is not followed: add " + name + " with -C", where});
  }
  warn_of_dropped_settings(site);
  const std::vector<Layout>& layouts = state_->machines.emplace(site).layouts;
  std::vector<std::string> named;
  for (const auto& [key, layout] : site.layouts) {
    const bool first = !layouts.empty() && layouts[0].name == layout.name;
    if (layout.of_yaml)
      named.push_back(layout.name + " (" + kLayoutWords[static_cast<int>(layout.kind)] +
                      (first ? ", default)" : ")"));
  }
  if (named.size() > 1) notes.push_back("Slurm's topologies: " + joined(named));
}

void SlurmInput::add_jobs(std::optional<std::int64_t> now, const std::function<void(PastJob)>& past,
                          std::vector<std::string>& notes) {
  if (!any()) return;
  constexpr std::int64_t kNano = 1'000'000'000;
  Site& site = state_->site;
  auto& objects = site.context.workload_objects;
  const bool history = site.has_history;
  if (history) std::erase_if(site.jobs, [](const Job& job) { return !job.of_history; });
  if (history && site.jobs.empty() && site.history_fault.empty())
    site.history_fault = "no job is in the history";
  if (history) warn_of_history_without_gpus(site);
  name_jobs(site.jobs);
  std::map<std::string, std::size_t> written;  // Workloads that `-o json` made of jobs
  for (std::size_t i = 0; i < objects.size(); ++i) {
    for (const ObjectHeader::Owner& owner : objects[i].first.owners) {
      if (owner.kind == kSlurmJobKind) written.emplace(owner.name, i);
    }
  }
  JobWorkloads maker(site, *state_->machines);
  for (const auto& each : written) maker.expect(objects[each.second].second);
  const bool has_plans = !history && mark_planned_nodes(site, *state_->machines);
  for (Job& job : site.jobs) {
    core::Workload workload = maker.workload_of(job);
    if (has_plans) tolerate_plans(job, now ? now : site.latest_time, workload);
    ObjectHeader header = header_of(job, workload);
    if (history) {
      past({std::move(header), std::move(workload), job.submitted, job.started, job.ended,
            job.seconds > 0 ? std::optional(*job.seconds * kNano) : std::nullopt});
    } else if (const auto same = written.find(job.name); same != written.end()) {
      objects[same->second].first.role = std::max(objects[same->second].first.role, job.role);
    } else {
      objects.emplace_back(std::move(header), std::move(workload));
    }
  }
  maker.finish();
  if (history) {
    notes.emplace_back(
        "the history starts on an empty cluster: what Slurm runs now does not count");
  } else {
    add_usage(site, *state_->machines);
  }
}

}  // namespace tessera::ingest::slurm
