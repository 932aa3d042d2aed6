// SPDX-License-Identifier: Apache-2.0
#include "tests/ingest/objects/object_reading.h"

#include "ingest/fields/metadata.h"
#include "ingest/groups/grouping.h"
#include "ingest/kinds/registry.h"
#include "ingest/objects/pods.h"
#include "ingest/reader/reader.h"
#include "ingest/workloads/workload_object.h"

namespace tessera::test {
namespace {

class ContextSink : public reader::Sink {
 public:
  explicit ContextSink(ingest::ReadContext& context) : context_(context) {}

  void object(const reader::Object& object) override {
    ingest::ObjectHeader header;
    header.api_version = std::string(object.root["apiVersion"].text());
    header.kind = std::string(object.root["kind"].text());
    header.where.file = std::string(object.file);
    // The texts of these tests may leave out the apiVersion.
    const auto kinds = ingest::known_kinds();
    const auto kind = std::find_if(kinds.begin(), kinds.end(),
                                   [&](const auto& each) { return each.kind == header.kind; });
    if (kind == kinds.end() || !makes_workloads(*kind)) return;
    header.group = kind->group;
    header.version = ingest::split_api_version(header.api_version).version;
    if (ingest::read_metadata(context_, header, object.root, true, ingest::HeaderParts::kAll)) {
      kind->read(context_, header, object.root);
    }
  }
  void error(Error error) override { context_.errors.push_back(std::move(error)); }

 private:
  ingest::ReadContext& context_;
};

}  // namespace

ReadObjects read_objects(std::string_view text, topology::NameBudget* names) {
  ReadObjects context;
  if (names != nullptr) context.names = names;
  ContextSink sink(context);
  reader::read_text(text, "in.yaml", {}, sink);
  ingest::Grouping grouping;
  config::KindSettings like_kueue;
  like_kueue.elastic_topology = like_kueue.grouped_slices = false;
  group_objects(context, ingest::OwnerForest(context), like_kueue, ingest::Keep::kNothing,
                grouping);
  for (ingest::GangDraft& gang : grouping.gangs) {
    context.gangs.push_back(workload_of_draft(context, gang, like_kueue));
    if (gang.progress.active && context.pods.empty()) context.gangs.back().settled = true;
  }
  return context;
}

std::string findings(const std::vector<Error>& errors) {
  std::string out;
  for (const Error& error : errors) out += error.where.field + ": " + error.message + "\n";
  return out;
}

std::string request_text(const solver::PodSet& pod_set) {
  const solver::TopologyRequest& request = pod_set.topology;
  std::string out;
  if (request.required) out += " required=" + request.required->str();
  if (request.preferred) out += " preferred=" + request.preferred->str();
  if (request.unconstrained) out += *request.unconstrained ? " unconstrained" : " constrained";
  for (const solver::SliceLayer& layer : request.layers) {
    out += " slice=" + layer.level.str() + ":" + std::to_string(layer.size);
  }
  if (!pod_set.unit.empty()) out += " group=" + pod_set.unit;
  return out.empty() ? "-" : out.substr(1);
}

std::string amounts_text(const topology::Amounts& amounts) {
  std::string out;
  for (const topology::Amount& a : amounts) {
    out += (out.empty() ? "" : " ") + a.resource.str() + "=" + std::to_string(a.value);
  }
  return out;
}

}  // namespace tessera::test
