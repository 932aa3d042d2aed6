// SPDX-License-Identifier: Apache-2.0
// Any bytes as files of Slurm and topograph, with a form feed between two files. Reading ends, each
// node has one name, and each valid job asks for something that can be counted.
#include <cstdint>
#include <cstdlib>

#include "ingest/reader/reader.h"
#include "ingest/slurm/record.h"
#include "ingest/slurm/slurm_input.h"

namespace tessera::ingest {
namespace {

struct SlurmSink : reader::Sink {
  ReadContext context;
  slurm::SlurmInput input{context, 2000};

  void object(const reader::Object& object) override { input.read(object); }
  void error(Error /*error*/) override {}
  bool plain_text(std::string_view text, std::string_view file) override {
    return input.read(text, file, Role::kRequest, text.starts_with("JobID"));
  }
};

void check(const core::Workload& workload) {
  for (const solver::PodSet& pods : workload.gang.pod_sets) {
    if (pods.count < 1) std::abort();
    for (const topology::Amount& amount : pods.request) {
      if (amount.value < 0) std::abort();
    }
  }
}

void read_all(std::string_view text) {
  SlurmSink sink;
  std::vector<std::string> notes;
  for (const std::string& part : slurm::split(text, "\f"))
    reader::read_text(part, std::to_string(part.size()), {}, sink);
  sink.input.add_cluster(notes);
  sink.input.add_jobs(
      {}, [](const slurm::PastJob& job) { check(job.workload); }, notes);
  for (const auto& each : sink.context.workload_objects) check(each.second);
  const auto& nodes = sink.context.inventory.nodes;
  for (std::size_t i = 1; i < nodes.size(); ++i) {
    if (nodes[i - 1].name.view() >= nodes[i].name.view()) std::abort();
  }
}

}  // namespace
}  // namespace tessera::ingest

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  tessera::ingest::read_all({reinterpret_cast<const char*>(data), size});
  return 0;
}
