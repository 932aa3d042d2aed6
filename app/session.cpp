// SPDX-License-Identifier: Apache-2.0
#include "app/session.h"

#include <algorithm>
#include <deque>
#include <map>
#include <set>

#include "actors/planner/evaluation/sharing.h"
#include "actors/preemption/displacement.h"
#include "app/client/live_cluster.h"
#include "app/client/saved_state.h"
#include "app/console/command_error.h"
#include "app/console/terminal.h"
#include "app/console/usage_error.h"
#include "app/stream_check.h"
#include "config/profile_rules.h"
#include "config/schema.h"
#include "ingest/fields/alike_messages.h"
#include "ingest/fields/shown_names.h"
#include "ingest/load/find_workload.h"
#include "ingest/objects/not_honoured.h"
#include "ingest/reader/load_settings.h"
#include "output/text/names.h"
#include "output/text/node_summary.h"
#include "output/text/replacement_text.h"
#include "server/http/clocks.h"
#include "topology/text/hostlist.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

void tell_error(const Error& error, Messages& messages, ExitCode& exit) {
  if (error.code == ErrorCode::kUsage) throw UsageError(error.text());
  messages.error(error);
  exit.add(error.code == ErrorCode::kNotFound ? Exit::kNotFound : Exit::kInvalid);
}

[[noreturn]] void end_without_answer(const std::string& what, Messages& messages,
                                     const ExitCode& exit) {
  messages.note("no answer is given, because a part of " + what + " could not be read");
  throw CommandError(static_cast<Exit>(exit.value()), "");
}

/// The listed workloads, then those of the trace.
std::vector<const core::Workload*> decided(const ingest::Loaded& input,
                                           const std::vector<std::size_t>& list) {
  std::vector<const core::Workload*> workloads;
  workloads.reserve(list.size() + input.trace.size());
  for (const std::size_t i : list) workloads.push_back(&input.inventory.workloads[i]);
  for (const ingest::TraceEntry& entry : input.trace) workloads.push_back(entry.workload.get());
  return workloads;
}

void tell_rules_for_cluster_queues(const config::Settings& settings, const core::Inventory& state,
                                   Messages& messages) {
  for (const config::ProfileRule& rule : settings.profile_rules) {
    const auto is_named = [&](const auto& queue) { return queue.name == rule.queue; };
    if (std::any_of(state.cluster_queues.begin(), state.cluster_queues.end(), is_named) &&
        std::none_of(state.local_queues.begin(), state.local_queues.end(), is_named) &&
        std::none_of(state.kai_queues.begin(), state.kai_queues.end(), is_named))
      messages.warning("profileRules name the ClusterQueue " + rule.queue +
                       ", but a rule matches the LocalQueue of a workload, so the profile " +
                       rule.profile + " is not used for it");
  }
}

/// Returns the profile of --profile, or else that of the rules.
config::Profile choose_profile(const config::Settings& settings, const std::string& named,
                               const ingest::Loaded& input, Messages& messages) {
  if (!named.empty()) return named_profile(settings, named);
  if (settings.named_profile.empty()) {
    if (const std::string note = config::unselected_profiles_note(settings); !note.empty())
      messages.note(note);
    tell_rules_for_cluster_queues(settings, input.inventory, messages);
  }
  return settings.profile_with_rules();
}

/// Settings for each further way in which these profiles read an input.
std::deque<config::Settings> other_settings(const config::Settings& settings,
                                            const std::vector<config::Profile>& profiles) {
  std::deque<config::Settings> out;
  for (const config::Profile& profile : profiles) {
    const auto reads_it = [&](const config::Settings& each) {
      return config::read_alike(each.profile_for(), profile);
    };
    if (reads_it(settings) || std::any_of(out.begin(), out.end(), reads_it)) continue;
    config::Settings& added = out.emplace_back(settings);
    added.profiles = {profile};
    added.named_profile = profile.name;
  }
  return out;
}

void read_paths(const InputFlags& flags, ingest::Loader& loader) {
  std::size_t stdins = 0;
  for (const auto* paths : {&flags.interfaces, &flags.cluster, &flags.request, &flags.trace}) {
    stdins += static_cast<std::size_t>(std::count(paths->begin(), paths->end(), "-"));
  }
  if (stdins > 1) throw UsageError("stdin (-) can be read once only");
  if (!flags.has_state() && flags.request.empty() && flags.interfaces.empty()) {
    throw UsageError(
        "nothing to read: name a cluster with --live, --server or -C PATH, or workloads with -f "
        "PATH");
  }
  for (const std::string& path : flags.interfaces) loader.read_path(path, ingest::Role::kState);
  for (const std::string& path : flags.cluster) loader.read_path(path, ingest::Role::kState);
  for (const std::string& path : flags.request) loader.read_path(path, ingest::Role::kRequest);
  for (const std::string& path : flags.trace) loader.read_trace(path);
}

/// Warns if workloads ask for GPUs and no node has any: usually the device plugin does not run.
void tell_missing_gpus(const ingest::Loaded& input, const std::vector<std::size_t>& list,
                       Messages& messages) {
  const core::Inventory& inventory = input.inventory;
  const bool have = std::any_of(
      inventory.nodes.begin(), inventory.nodes.end(),
      [](const auto& node) { return node.allocatable.get(topology::gpu_resource()) > 0; });
  if (have || inventory.nodes.empty()) return;
  for (const core::Workload* workload : decided(input, list)) {
    if (workload->total_gpus() == 0) continue;
    messages.warning("no node has nvidia.com/gpu, but " + ingest::full_name(*workload) +
                     " asks for it: " +
                     (workload->origin.kind == ingest::kSlurmJobKind
                          ? "do the nodes have a Gres such as gpu:4 in Slurm's files?"
                          : "does the device plugin run?"));
    return;
  }
}

std::string first_and_others(const std::vector<const core::Workload*>& workloads) {
  return ingest::full_name(*workloads[0]) +
         (workloads.size() == 1 ? "" : " and " + std::to_string(workloads.size() - 1) + " more");
}

/// One note for all workloads whose level comes from a ComputeDomain.
void tell_compute_domains(const ingest::Loaded& input, const std::vector<std::size_t>& list,
                          Messages& messages) {
  std::vector<const core::Workload*> workloads = decided(input, list);
  std::erase_if(workloads, [](const core::Workload* each) { return each->compute_domain.empty(); });
  if (workloads.empty()) return;
  messages.note(first_and_others(workloads) + ": ComputeDomain " + workloads[0]->compute_domain +
                " asks for one NVLink domain, or for few if none is large enough");
}

/// One note for all workloads whose leader may get another domain than its workers.
void tell_separate_leaders(const ingest::Loaded& input, const std::vector<std::size_t>& list,
                           Messages& messages) {
  std::vector<const core::Workload*> workloads = decided(input, list);
  std::erase_if(workloads, [](const core::Workload* each) {
    const std::vector<solver::PodSet>& sets = each->gang.pod_sets;
    if (each->gang.is_tree() || sets.size() != 2) return true;
    const std::optional<topology::Symbol> level = sets[0].topology.required;
    return !level || level == topology::hostname_label() || sets[1].topology.required != level ||
           std::min(sets[0].count, sets[1].count) != 1 || !sets[0].unit.empty();
  });
  if (workloads.empty()) return;
  const std::vector<solver::PodSet>& sets = workloads[0]->gang.pod_sets;
  messages.note(first_and_others(workloads) + ": " + sets[0].name + " and " + sets[1].name +
                " may get different domains of " + sets[0].topology.required.value().str() +
                "; to share one, give both the same kueue.x-k8s.io/podset-group-name");
}

/// Node names or domains: folded, or the first few.
std::string places_text(const std::vector<std::string>& places) {
  constexpr std::size_t kLongest = 160, kShown = 5;
  std::string folded = output::fold_hosts(places);
  if (folded.size() <= kLongest) return folded;
  std::vector<std::string> first = places;
  first.resize(std::min(kShown, places.size()));
  std::string text = output::fold_hosts(first);
  if (places.size() > kShown) text += " and " + std::to_string(places.size() - kShown) + " more";
  return text;
}

std::string mismatch_text(const core::Inventory& inventory, const core::Mismatch& mismatch) {
  using Kind = core::Mismatch::Kind;
  const std::string places = places_text(mismatch.places);
  const std::string pods = counted(mismatch.pods, "pod", "pods");
  const std::string its_pods = "its " + pods + (mismatch.pods == 1 ? " is" : " are");
  const std::string flavor = mismatch.flavor.str();
  const bool known = std::any_of(inventory.flavors.begin(), inventory.flavors.end(),
                                 [&](const core::FlavorRecord& f) { return f.name == flavor; });
  switch (mismatch.kind) {
    case Kind::kNoNode:
      return "the assignment of " + mismatch.workload + " names " + places +
             ", where no usable node is: " + its_pods + " not counted there";
    case Kind::kOtherFlavor:
      if (!known && !flavor.empty()) {
        return "ResourceFlavor " + flavor + " of " + mismatch.workload +
               " is not in the input: " + its_pods + " counted on " + places +
               ", which its assignment names";
      }
      if (flavor.empty()) {
        return "the assignment of " + mismatch.workload + " names no flavor: " + its_pods +
               " counted on " + places + ", which it names";
      }
      return "the assignment of " + mismatch.workload + " names " + places +
             ", which is not in a domain of flavor " + flavor + " now: " + its_pods +
             " counted there all the same";
    case Kind::kNoHost:
      return "the assignment of " + mismatch.workload + " names " + places +
             ", which is no leaf now: its pods are counted where they run" +
             (mismatch.pods == 0 ? ""
                                 : ", and " + std::to_string(mismatch.pods) +
                                       " that are not bound on the first nodes that could hold "
                                       "them");
    case Kind::kElsewhere:
      return pods + " of " + mismatch.workload + (mismatch.pods == 1 ? " runs" : " run") + " on " +
             places + ", beyond what the assignment names there: counted there too, and the " +
             "assignment stays held";
  }
  return {};
}

/// One warning a workload and kind, and a number for those behind the first few of a kind.
void tell_mismatches(const core::Inventory& inventory,
                     const std::vector<core::Mismatch>& mismatches, Messages& messages) {
  constexpr std::int64_t kTold = 10;
  std::map<core::Mismatch::Kind, std::int64_t> told;
  for (const core::Mismatch& mismatch : mismatches) {
    // Without flavors in the input there is one, which holds every node: nothing was lost.
    if (mismatch.kind == core::Mismatch::Kind::kOtherFlavor && !inventory.has_flavors) continue;
    if (++told[mismatch.kind] <= kTold) messages.warning(mismatch_text(inventory, mismatch));
  }
  std::int64_t more = 0;
  for (const auto& [kind, number] : told) more += std::max<std::int64_t>(0, number - kTold);
  if (more > 0) {
    messages.warning(counted(more, "more assignment differs", "more assignments differ") +
                     " from the nodes and pods of the input in these ways");
  }
}

void tell_pods(const ingest::Loaded& input, const core::Accounting& accounting,
               Messages& messages) {
  const core::Inventory& inventory = input.inventory;
  if (!accounting.unknown_owners.empty()) {
    const auto pods = std::count_if(
        inventory.pods.begin(), inventory.pods.end(),
        [](const core::PodRecord& pod) { return pod.workload.empty() && !pod.owner.empty(); });
    messages.warning(counted(pods, "bound pod belongs", "bound pods belong") + " to " +
                     counted(static_cast<std::int64_t>(accounting.unknown_owners.size()),
                             "workload that is", "workloads that are") +
                     " not in the input: counted where they run");
  }
  tell_mismatches(inventory, accounting.mismatches, messages);
  const bool empty = inventory.pods.empty() && accounting.admitted_workloads == 0;
  if (empty && !inventory.nodes.empty()) {
    messages.warning(std::string(input.has_pods ? "no running pods" : "no pods") +
                     " in the input: every node is taken as empty");
  }
}

/// If a missing field has a warning, that says which value is taken in its place.
std::vector<Error> faults_without_warning(const ingest::Loaded& input) {
  std::set<std::pair<std::string_view, std::string_view>> warned;
  for (const Error& each : input.warnings) warned.emplace(each.where.object, each.where.field);
  std::vector<Error> faults = input.name_faults;
  std::erase_if(faults, [&](const Error& each) {
    return each.message.starts_with("Required value") &&
           warned.contains({each.where.object, each.where.field});
  });
  return faults;
}

std::string detail_of(const Session& session) {
  return std::to_string(session.input->objects) + " objects, " +
         std::to_string(session.input->bytes) + " bytes; profile " + session.profile.name +
         "; configuration " +
         (session.settings.source.empty() ? "built in" : session.settings.source);
}

}  // namespace

const config::Profile& named_profile(const config::Settings& settings, const std::string& name) {
  if (const config::Profile* profile = settings.find_profile(name)) return *profile;
  std::vector<std::string> known;
  std::string list;
  for (const config::Profile& profile : settings.profiles) {
    known.push_back(profile.name);
    list += (list.empty() ? "" : ", ") + profile.name;
  }
  throw UsageError("profile \"" + name + "\" is not in the configuration (profiles: " + list + ")" +
                   did_you_mean(name, known));
}

OtherProfiles named_profiles(const std::vector<std::string>& names) {
  if (names.size() < 2) return {};
  return [names](const config::Settings& settings) {
    std::vector<config::Profile> profiles;
    for (const std::string& name : names) profiles.push_back(named_profile(settings, name));
    return profiles;
  };
}

void require_none(const std::vector<Error>& errors, Messages& messages) {
  ExitCode exit;
  for (const Error& error : errors) tell_error(error, messages, exit);
  if (!errors.empty()) throw CommandError(static_cast<Exit>(exit.value()), "");
}

Session Session::under(const config::Profile& other) const {
  Session out = *this;
  out.profile = other;
  for (const auto& [reader, read] : other_readings) {
    if (config::read_alike(reader, other)) out.input = read;
  }
  return out;
}

config::Settings read_settings(const std::string& path, Messages& messages, ExitCode& exit) {
  config::LoadedSettings loaded = config::load_settings(path);
  for (const Error& error : loaded.errors) tell_error(error, messages, exit);
  tell_warnings(loaded.warnings, messages);
  return std::move(loaded.settings);
}

Session open_session(const RunFlags& run, const InputFlags& input, Messages& messages,
                     ExitCode& exit, const OtherProfiles& others) {
  Session session;
  std::optional<StateDump> dump;
  if (input.reads_server()) dump = dump_of_server(input.server);
  if (!input.snapshot.empty()) dump = dump_of_snapshot(input.snapshot);
  // A server's state comes with the server's settings.
  const bool recorded = dump && run.config.empty();
  session.settings =
      recorded ? config::parse_settings(dump->setup.configuration, "of the server").settings
               : read_settings(run.config, messages, exit);
  if (messages.errors() > 0 && input.needs_whole_state)
    end_without_answer("the configuration", messages, exit);
  session.settings.named_profile =
      recorded && input.profile.empty() ? dump->setup.profile : input.profile;
  session.settings.kinds.elastic_topology = session.settings.kinds.grouped_slices =
      !input.like_kueue;
  if (input.dialect) session.settings.kinds.dialect = input.dialect;
  const std::deque<config::Settings> further = other_settings(
      session.settings, others ? others(session.settings) : std::vector<config::Profile>());
  const std::int64_t start = steady_nanoseconds();
  {
    check_streams(input);
    Progress progress("reading", messages.volume() != Volume::kQuiet);
    ingest::Loader loader(session.settings);
    if (input.keep_fields) loader.keep_fields();
    loader.keep(input.keep);
    if (!input.now.empty()) loader.suppose_time(read_now(input));
    loader.change_trace(input.trace_options);
    for (const config::Settings& each : further) loader.also_with(each);
    loader.suppose_namespace(input.namespace_name);
    if (dump)
      loader.read_text(dump->objects, input.snapshot.empty() ? "server" : input.snapshot,
                       ingest::Role::kState);
    if (!input.generated.empty())
      loader.read_text(input.generated, "the generated cluster", ingest::Role::kState);
    if (input.reads_kubernetes())
      session.unknown_queues = read_live(input.live, loader, progress, messages);
    read_paths(input, loader);
    std::vector<ingest::Loaded> all = loader.finish_all();
    session.input = std::make_shared<ingest::Loaded>(std::move(all[0]));
    for (std::size_t i = 0; i < further.size(); ++i)
      session.other_readings.emplace_back(further[i].profile_for(),
                                          std::make_shared<ingest::Loaded>(std::move(all[i + 1])));
  }
  session.is_of_files = !dump && !input.reads_kubernetes();
  if (dump) session.continue_from(dump->use);
  session.read_nanoseconds = steady_nanoseconds() - start;
  if (input.tells_errors)
    for (const Error& error : session.input->errors) tell_error(error, messages, exit);
  for (const auto& [reader, read] : session.other_readings) {
    for (const Error& error : read->errors) tell_error(error, messages, exit);
  }
  // A server answers in spite of the objects that it cannot read, and so does a copy of it.
  if (session.input->lacks_state && input.needs_whole_state && input.tells_errors && !dump)
    end_without_answer("the state of the cluster", messages, exit);
  session.profile = choose_profile(session.settings, input.profile, *session.input, messages);
  messages.detail(detail_of(session));
  return session;
}

// Many workloads of a trace are alike, so one warning names the first of them and counts the
// others.
void tell_not_honoured(const ingest::Loaded& input, const std::vector<std::size_t>& list,
                       Messages& messages) {
  std::vector<Error> warnings;
  for (const std::size_t i : list) {
    const core::Workload& workload = input.inventory.workloads[i];
    if (workload.not_honoured.empty()) continue;
    warnings.push_back({ErrorCode::kInvalidInput,
                        ingest::not_honoured_text(workload.not_honoured),
                        {"", 0, 0, ingest::full_name(workload), ""}});
  }
  std::map<std::string, std::pair<const core::Workload*, std::int64_t>> in_trace;
  for (const ingest::TraceEntry& entry : input.trace) {
    if (entry.workload->not_honoured.empty()) continue;
    const std::string text = ingest::not_honoured_text(entry.workload->not_honoured);
    ++in_trace.try_emplace(text, entry.workload.get(), 0).first->second.second;
  }
  for (const auto& [text, found] : in_trace) {
    const auto& [first, count] = found;
    const std::string others = count == 1 ? "" : " and " + std::to_string(count - 1) + " more";
    warnings.push_back(
        {ErrorCode::kInvalidInput, text, {"", 0, 0, ingest::full_name(*first) + others, ""}});
  }
  tell_warnings(warnings, messages);
}

void tell_warnings(std::span<const Error> warnings, Messages& messages) {
  for (const Error& each : ingest::first_of_each_kind(warnings, ingest::kMostAlike))
    messages.warning(each.text());
}

void tell_missing_cohorts(const Session& session, std::span<const core::Decision> decisions,
                          Messages& messages) {
  if (!session.is_of_files) return;
  std::set<std::string> names;
  for (const core::Decision& each : decisions) names.insert(each.missing_cohort);
  names.erase("");
  if (!names.empty())
    messages.note("no Cohort object in the input describes " + ingest::shown_names(names) +
                  ": such a cohort has only the quota of its queues");
}

std::vector<bool> chosen_workloads(const Session& session, const std::string& namespace_name,
                                   const std::string& only, Messages& messages, ExitCode& exit) {
  const core::Inventory& inventory = session.input->inventory;
  std::vector<bool> chosen;
  for (const core::Workload& each : inventory.workloads)
    chosen.push_back(only.empty() &&
                     (namespace_name.empty() || each.namespace_name == namespace_name));
  if (only.empty()) return chosen;
  const std::vector<std::size_t> found = ingest::find_workloads(inventory, only, namespace_name);
  const auto object = [&](std::size_t i) {
    const core::Workload& each = inventory.workloads[i];
    return std::tie(each.namespace_name, each.origin.kind, each.origin.name);
  };
  if (found.empty() || std::any_of(found.begin(), found.end(),
                                   [&](std::size_t i) { return object(i) != object(found[0]); })) {
    messages.error(ingest::find_workload(inventory, only, namespace_name).error());
    exit.add(found.empty() ? Exit::kNotFound : Exit::kUsage);
    return chosen;
  }
  for (const std::size_t i : found) chosen[i] = true;
  return chosen;
}

void Session::continue_from(const core::UseRecord& use) {
  past_use = std::make_shared<core::UseLedger>(use);
  if (use.holders.empty()) return;
  for (core::Workload& each : input->inventory.workloads)
    each.status.holds_reservation =
        std::count(use.holders.begin(), use.holders.end(), each.key()) > 0;
}

void require_queues(const Session& session) {
  if (session.unknown_queues.empty()) return;
  throw CommandError(Exit::kDenied, "the answer is unknown, because the queues cannot be read: " +
                                        session.unknown_queues +
                                        ". Pass --ignore-quota to check only the nodes");
}

core::EngineOptions engine_options(const Session& session) {
  core::EngineOptions options;
  options.profile = session.profile;
  options.fair_sharing = session.settings.fair_sharing;
  options.fair_use = session.settings.fair_use;
  options.past_use = session.past_use;
  options.shard_level = session.settings.shard_level;
  options.solver_threads = session.settings.solver_threads;
  return options;
}

void tell_accounting(const Session& session, const core::ClusterView& cluster,
                     const core::Accounting& accounting, const std::vector<std::size_t>& planned,
                     const OutputFlags& output, Messages& messages) {
  const auto names =
      output.format == "wide" ? output::HostNames::kNodeName : output::HostNames::kHostnameLabel;
  messages.line("read",
                output::node_summary_text(output::summarize_nodes(cluster, names), output.fold()));
  std::string topologies;
  std::set<std::string> told;
  for (const std::string& flavor : cluster.topology_flavors()) {
    const topology::TopologySpec& one = cluster.view(flavor)->tree().topology();
    if (one.derived && cluster.nodes().empty()) continue;  // nothing to derive it from
    if (told.insert(one.name).second) {
      topologies += "    topology " + one.name + ": " + output::levels_text(one);
    }
  }
  const auto to_place = static_cast<std::int64_t>(session.input->to_place.size());
  const auto gangs = static_cast<std::int64_t>(session.input->trace.size());
  const std::string asked = gangs > 0
                                ? counted(gangs, "gang in the trace", "gangs in the trace")
                                : counted(to_place, "workload to place", "workloads to place");
  messages.line("", counted(accounting.bound_pods, "bound pod, ", "bound pods, ") +
                        counted(accounting.admitted_workloads, "admitted workload; ",
                                "admitted workloads; ") +
                        asked + topologies);
  tell_warnings(faults_without_warning(*session.input), messages);
  tell_warnings(session.input->warnings, messages);
  tell_pods(*session.input, accounting, messages);
  tell_missing_gpus(*session.input, planned, messages);
  tell_not_honoured(*session.input, planned, messages);
  for (const std::string& warning : accounting.queue_warnings) messages.warning(warning);
  for (const std::string& warning :
       core::sharing_warnings(session.input->inventory, session.settings.fair_use, session.profile))
    messages.warning(warning);
  if (const std::string warning =
          core::displacement_warning(session.input->inventory, session.profile.protected_gpus);
      !warning.empty())
    messages.warning(warning);
  if (!accounting.shard_fault.empty()) {
    messages.warning(
        Error{ErrorCode::kInvalidInput, accounting.shard_fault, session.settings.shard_level_where}
            .text());
  }
  tell_compute_domains(*session.input, planned, messages);
  tell_separate_leaders(*session.input, planned, messages);
  for (const std::string& note : session.input->notes) messages.note(note);
  if (cluster.nodes().empty()) messages.note("the input has no nodes");
}

void tell_broken(const Session& session, Messages& messages) {
  const std::vector<core::BrokenGang> gangs = core::broken_gangs(session.input->inventory);
  if (!gangs.empty()) messages.warning(output::broken_warning(session.input->inventory, gangs));
}

int finish(const RunFlags& run, const Messages& messages, ExitCode& exit, bool exit_zero) {
  if (run.strict && messages.warnings() > 0) exit.add(Exit::kInvalid);
  return exit.value(exit_zero);
}

}  // namespace tessera::app
