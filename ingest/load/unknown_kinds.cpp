// SPDX-License-Identifier: Apache-2.0
#include "ingest/load/unknown_kinds.h"

#include "ingest/fields/field_text.h"
#include "ingest/kinds/declared/resolution.h"
#include "ingest/kinds/registry.h"
#include "ingest/load/object_errors.h"

namespace tessera::ingest {
namespace {

std::string kind_with_hint(const std::string& api_version, const std::string& kind) {
  const std::string near = nearest_kind(split_api_version(api_version).group, kind);
  return api_version + " " + kind +
         (near.empty() ? "" : " (did you mean " + ingest::in_quotes(near) + "?)");
}

void warn_of_idle_documents(ReadContext& context) {
  for (const auto& document : context.interfaces) {
    const KindReader* kind = find_kind(document->group, document->kind);
    if (kind != nullptr && kind->role != KindRole::kJob && kind->kind != "Pod")
      context.warnings.push_back(
          {ErrorCode::kInvalidInput,
           "has no effect: a " + document->kind + " is not read as an owner of pods",
           document->where});
  }
}

}  // namespace

std::string nearest_kind(std::string_view group, std::string_view kind) {
  std::vector<std::string> known;
  for (const KindReader& one : known_kinds()) {
    if (one.group == group) known.emplace_back(one.kind);
  }
  return nearest(kind, known);
}

const KindReader* UnknownKinds::reader(const ObjectHeader& header) {
  // Dumps hold many of these.
  for (const std::string_view group :
       {"", "apiextensions.k8s.io", "coordination.k8s.io", "discovery.k8s.io", "events.k8s.io",
        "resource.k8s.io", "storage.k8s.io"}) {
    if (header.group == group && header.kind != "ReplicationController") return nullptr;
  }
  const auto [at, is_new] = readers_.try_emplace({header.group, header.kind});
  if (is_new) at->second = owner_reader(at->first.first, at->first.second);
  return &at->second;
}

void UnknownKinds::add(ReadContext& context, const ObjectHeader& header,
                       const reader::Object& object, std::optional<Error> wrong_version,
                       const std::function<void()>& read) {
  Seen& seen = seen_[{header.api_version, header.kind}];
  ++seen.count;
  if (header.role == Role::kRequest && !seen.first_of_request)
    seen.first_of_request = error_at(object, object.root["kind"], "kind", "").where;
  if (wrong_version) seen.wrong_versions.push_back(*std::move(wrong_version));
  const auto swap = [&] {
    seen.errors.swap(context.errors);
    seen.warnings.swap(context.warnings);
    seen.name_faults.swap(context.name_faults);
  };
  swap();
  read();
  swap();
}

UnknownKinds::Skipped UnknownKinds::finish(ReadContext& context) const {
  constexpr std::size_t kKindsNamed = 20;
  Skipped skipped;
  std::vector<KindCount>& kinds = skipped.kinds;
  std::string list;
  std::int64_t total = 0;
  std::erase_if(context.jobs, [&](const JobObject& job) {
    const ObjectHeader& own = job.header;
    return job.kind == nullptr && !is_declared(context, own.api_version, own.kind) &&
           find_kind(own.group, own.kind) != nullptr;
  });
  warn_of_idle_documents(context);
  const auto tell = [](const std::vector<Error>& found, std::vector<Error>& out) {
    out.insert(out.end(), found.begin(), found.end());
  };
  for (const auto& [type, seen] : seen_) {
    const auto& [api_version, kind] = type;
    if (is_declared(context, api_version, kind) &&
        readers_.contains({std::string(split_api_version(api_version).group), kind})) {
      tell(seen.errors, context.errors);
      tell(seen.warnings, context.warnings);
      tell(seen.name_faults, context.name_faults);
      continue;
    }
    tell(seen.wrong_versions, context.errors);
    if (!seen.wrong_versions.empty()) continue;
    const std::int64_t count = seen.count;
    kinds.push_back({api_version + " " + kind, count});
    total += count;
    if (seen.first_of_request && skipped.of_request.size() < kKindsNamed) {
      skipped.of_request.push_back(
          {ErrorCode::kInvalidInput,
           "-f holds no workload, and this kind is not read: " + kind_with_hint(api_version, kind) +
               (nearest_kind(split_api_version(api_version).group, kind).empty()
                    ? " (a ResourceInterface can declare it: see --interface)"
                    : ""),
           *seen.first_of_request});
    }
    if (kinds.size() > kKindsNamed) continue;
    if (!list.empty()) list += ", ";
    list += std::to_string(count) + " " + kind_with_hint(api_version, kind);
  }
  if (total == 0) return skipped;
  if (kinds.size() > kKindsNamed) {
    list += " and " + std::to_string(kinds.size() - kKindsNamed) + " more kinds";
  }
  std::string message =
      total == 1 ? "skipped 1 object of a kind that is not read: "
                 : "skipped " + std::to_string(total) + " objects of kinds that are not read: ";
  context.warnings.push_back({ErrorCode::kInvalidInput, std::move(message) + list});
  return skipped;
}

}  // namespace tessera::ingest
