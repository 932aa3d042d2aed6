// SPDX-License-Identifier: Apache-2.0
#include "app/result_files.h"

#include <bit>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "actors/capacity/state_hash.h"
#include "app/console/command_error.h"
#include "app/console/file_writer.h"
#include "app/samples.h"
#include "config/schema.h"
#include "config/view.h"
#include "model/codec/record_text.h"
#include "model/input.h"
#include "server/views/watch_cache.h"

namespace tessera::app {
namespace {

void add_to_hash(std::uint64_t& hash, const std::string& text) {
  hash = core::text_hash(std::to_string(hash) + " " + text);
}

/// Without what depends on the place of the workload in its file.
std::string request_text(core::Workload workload) {
  workload.where = {};
  workload.templates.clear();
  return core::text_of_value(workload);
}

void hash_state(std::uint64_t& hash, const core::Inventory& state) {
  const auto definitions = std::make_shared<core::Inventory>(state);
  for (auto& each : definitions->cluster_queues) each.where = {};
  for (auto& each : definitions->cohorts) each.where = {};
  for (auto& each : definitions->kai_queues) each.where = each.parent_where = {};
  add_to_hash(hash, core::text_of_value(core::Input(core::Redefine{definitions})));
  for (const topology::NodeRecord& node : state.nodes)
    add_to_hash(hash, core::text_of_value(core::Input(core::NodeUpdate{node})));
  for (const core::PodRecord& pod : state.pods) add_to_hash(hash, core::text_of_value(pod));
  for (const core::Workload& workload : state.workloads) add_to_hash(hash, request_text(workload));
}

/// Calls `visit` with each number of a file, in order.
template <class Visit>
void each_number(Figures& figures, const Visit& visit) {
  for (auto* kind : {&figures.waits, &figures.total_waits}) {
    for (core::Waits& waits : *kind) {
      for (std::int64_t* number :
           {&waits.gangs, &waits.p50, &waits.p95, &waits.p99, &waits.mean, &waits.max})
        visit(*number);
    }
  }
  visit(figures.left_waiting);
  for (double* share : {&figures.gpu_use_loaded, &figures.useful_share, &figures.training_share,
                        &figures.rack_ratio, &figures.fewest_racks_share}) {
    auto bits = std::bit_cast<std::int64_t>(*share);
    visit(bits);
    *share = std::bit_cast<double>(bits);
  }
}

/// The numbers, and a checksum over them and the name.
std::string result_text(const std::string& name, Figures figures) {
  std::string text;
  each_number(figures, [&](std::int64_t number) { text += std::to_string(number) + " "; });
  return text + server::hash_text(core::text_hash(name + text)) + "\n";
}

}  // namespace

ResultFiles::ResultFiles(std::string folder, const Session& session, std::size_t samples)
    : folder_(std::move(folder)) {
  std::error_code fault;
  if (!folder_.empty()) std::filesystem::create_directories(folder_, fault);
  if (fault) throw CommandError(Exit::kNotFound, "--results " + folder_ + ": " + fault.message());
  config::Settings deciding = session.settings;
  deciding.profiles = config::built_in_settings().profiles;
  deciding.profile_rules.clear();
  deciding.solver_threads = deciding.actor_threads = 0;
  const auto add_reading = [&](const Session& own) {
    std::uint64_t cluster =
        core::text_hash(TESSERA_VERSION + config::view(deciding, {.server = false}));
    hash_state(cluster, own.input->inventory);
    for (const ingest::NodeFailure& each : own.input->failures)
      add_to_hash(cluster, each.node.str() + " " + std::to_string(each.at) + " " +
                               std::to_string(each.down) + (each.drained ? " drained" : ""));
    if (own.repairs_as_cluster) add_to_hash(cluster, "--repair Cluster");
    std::vector<std::uint64_t>& hashes =
        readings_.emplace_back(own.profile, std::vector(samples, cluster)).second;
    for (std::size_t sample = 0; sample < samples; ++sample) {
      for (const ingest::TraceEntry& entry : sample_of(own, sample, samples)) {
        const std::string text =
            std::to_string(entry.start) + " " + std::to_string(entry.run) +
            (entry.checkpoint > 0 ? " " + std::to_string(entry.checkpoint) : "") +
            (entry.recovers_from_memory ? " Memory" : "") +
            (entry.resubmit.every > 0 ? " every " + std::to_string(entry.resubmit.every) + " " +
                                            std::to_string(entry.resubmit.gap)
                                      : "") +
            request_text(*entry.workload);
        add_to_hash(hashes[sample], text);
        if (readings_.size() == 1) add_to_hash(trace_, text);
      }
    }
  };
  add_reading(session);
  if (folder_.empty()) return;
  for (const auto& [profile, read] : session.other_readings) add_reading(session.under(profile));
}

std::string ResultFiles::trace_hash() const { return server::hash_text(trace_); }

std::string ResultFiles::name_of(const Cell& cell) const {
  std::uint64_t hash = 0;
  for (const auto& [reader, hashes] : readings_) {
    if (config::read_alike(reader, *cell.profile)) hash = hashes[cell.sample];
  }
  for (const config::ProfileField& field : config::profile_fields())
    add_to_hash(hash, field.written(*cell.profile));
  for (const config::GangRule& rule : cell.profile->gang_rules) {
    add_to_hash(hash, rule.queue + "\n" + rule.kind);
    for (const config::ProfileField& field : config::profile_fields())
      add_to_hash(hash, field.written(*rule.profile));
  }
  return server::hash_text(hash) + ".result";
}

std::optional<Figures> ResultFiles::find(const Cell& cell) const {
  if (folder_.empty()) return std::nullopt;
  constexpr std::size_t kLongestFile = 4096;
  const std::string name = name_of(cell);
  std::string text(kLongestFile, '\0');
  text.resize(static_cast<std::size_t>(
      std::ifstream(folder_ + "/" + name).read(text.data(), kLongestFile).gcount()));
  std::istringstream numbers(text);
  Figures figures;
  each_number(figures, [&](std::int64_t& number) { numbers >> number; });
  return text == result_text(name, figures) ? std::optional(figures) : std::nullopt;
}

void ResultFiles::keep(const Cell& cell, const Figures& figures) {
  if (folder_.empty()) return;
  const std::string name = name_of(cell);
  const std::lock_guard<std::mutex> one_writer(writing_);
  if (const Result<void> written = write_file(folder_ + "/" + name, result_text(name, figures));
      !written)
    throw CommandError(Exit::kInternal, written.error().text());
}

}  // namespace tessera::app
