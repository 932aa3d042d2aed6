// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/queue_files.h"

#include "ingest/load/load.h"
#include "ingest/reader/reader.h"
#include "server/kubernetes/reading/provisioning_catalog.h"

namespace tessera::kubernetes {
namespace {

class QueueObjects : public reader::Sink {
 public:
  explicit QueueObjects(std::vector<Error>& errors) : errors_(errors) {}

  void object(const reader::Object& object) override {
    Result<live::Manifest> read = live::manifest_of(object.root);
    const live::ApiKind* kind =
        read ? live::find_api_kind(ingest::split_api_version(read->api_version).group, read->kind)
             : nullptr;
    if (read && read->kind == kProvisioningConfigKind) return manifests.push_back(*std::move(read));
    if (kind == nullptr || kind->kind != read->kind ||
        kind->part != live::ApiKind::Part::kDefinition) {
      const reader::Position at = object.root.position();
      return error(
          {ErrorCode::kInvalidInput,
           "kubernetes.queueFiles may hold only queues, flavors, topologies and other definitions",
           {std::string(object.file), static_cast<int>(at.line), static_cast<int>(at.column), "",
            "kind"}});
    }
    if (read->namespace_name.empty()) read->namespace_name = "default";
    if (!kind->reader.namespaced) read->namespace_name.clear();
    read->uid.clear();
    manifests.push_back(*std::move(read));
  }
  void error(Error error) override { errors_.push_back(std::move(error)); }

  std::vector<live::Manifest> manifests;

 private:
  std::vector<Error>& errors_;
};

}  // namespace

std::vector<live::Manifest> read_queue_files(const config::Settings& settings,
                                             std::vector<Error>& errors) {
  ingest::Loader loader(settings);
  for (const std::string& path : settings.server.queue_files)
    loader.read_path(path, ingest::Role::kState);
  const std::vector<Error> faults = loader.finish().errors;
  errors.insert(errors.end(), faults.begin(), faults.end());
  if (!faults.empty()) return {};
  QueueObjects objects(errors);
  for (const std::string& path : settings.server.queue_files) reader::read_path(path, {}, objects);
  return std::move(objects.manifests);
}

}  // namespace tessera::kubernetes
