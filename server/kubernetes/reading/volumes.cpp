// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/volumes.h"

#include "ingest/objects/read_context.h"
#include "ingest/objects/volume_reader.h"

namespace tessera::kubernetes {

const std::vector<Resource>& Volumes::resources() {
  static const std::vector<Resource> kAll = {
      {"", "v1", "PersistentVolumeClaim", "persistentvolumeclaims"},
      {"", "v1", "PersistentVolume", "persistentvolumes"},
      {"storage.k8s.io", "v1", "StorageClass", "storageclasses"}};
  return kAll;
}

std::set<std::string> Volumes::put(const Resource& resource, const Name& name,
                                   reader::Value object) {
  index_.erase({resource.kind, name.namespace_name, name.name});
  if (object) {
    ingest::ObjectHeader header;
    std::tie(header.kind, header.namespace_name, header.name) =
        std::tie(resource.kind, name.namespace_name, name.name);
    ingest::ReadContext context;
    ingest::read_volume_object(context, header, object);
    ingest::VolumeObject& read = context.volume_objects[0];
    using enum ingest::VolumeObject::Phase;
    if (read.phase == kNotCreated) read.phase = kPending;
    index_.put(std::move(read));
  }
  return take_readers(name);
}

std::set<std::string> Volumes::use(const Name& claim, const std::string& pod, bool runs) {
  std::set<std::string>& users = users_[claim.key()];
  const bool changed = runs ? users.insert(pod).second : users.erase(pod) > 0;
  if (users.empty()) users_.erase(claim.key());
  return changed && index_.access(claim.namespace_name, claim.name).is_for_one_pod
             ? take_readers(claim)
             : std::set<std::string>();
}

std::set<std::string> Volumes::take_readers(const Name& name) {
  auto readers = readers_.extract(name.key());
  return readers ? std::move(readers.mapped()) : std::set<std::string>();
}

ingest::VolumeIndex::Access Volumes::access(const Name& claim, std::int64_t pods,
                                            const std::string& reader) {
  ingest::VolumeIndex::Access access = index_.access(claim.namespace_name, claim.name, pods);
  if (access.awaited || access.is_for_one_pod) readers_[claim.key()].insert(reader);
  if (access.awaited && !access.awaited->empty())
    readers_[Name{"", *access.awaited}.key()].insert(reader);
  return access;
}

std::string Volumes::user_of(const Name& claim) const {
  const auto users = users_.find(claim.key());
  return users == users_.end() ? "" : *users->second.begin();
}

std::set<std::string> Volumes::forget() {
  std::set<std::string> all;
  for (auto& [key, readers] : std::exchange(readers_, {})) all.merge(readers);
  return all;
}

}  // namespace tessera::kubernetes
