// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/manifest_warnings.h"

#include <nlohmann/json.hpp>

#include "actors/capacity/state_hash.h"
#include "ingest/annotations/annotation_keys.h"
#include "ingest/link/managed_gangs.h"
#include "ingest/objects/not_honoured.h"
#include "server/api/api_json.h"

namespace tessera::kubernetes {

void ManifestWarnings::set(const std::string& key, const live::Manifest& object,
                           const std::vector<std::string>& notes) {
  constexpr std::size_t kMostNotes = 10;
  auto old = entries_.extract(key);
  changed_.erase(key);
  postponed_.erase(key);
  if (notes.empty()) return;
  const api::Json metadata = json_of_members(object.body.metadata);
  Entry entry{object.namespace_name,
              {object.api_version, object.kind, object.name, object.uid},
              metadata.contains("ownerReferences")};
  // The owner of a pod gets the warnings about its template.
  const bool is_managed = api::at(metadata, "annotations").contains(ingest::annotation::kScheduled);
  if (object.kind == "Pod" && (entry.has_owner || !is_managed)) return;
  const bool is_same_object = old && old.mapped().origin.uid == object.uid;
  for (std::size_t i = 0; i < std::min(notes.size(), kMostNotes); ++i)
    entry.notes[notes[i]] = is_same_object && old.mapped().notes[notes[i]];
  entries_.emplace(key, std::move(entry));
  changed_.insert(key);
}

void ManifestWarnings::add(const core::WorkloadState& gang) {
  const core::Workload& workload = *gang.workload;
  if (workload.not_honoured.empty() ||
      mirror_.job(workload.namespace_name, workload.origin) == nullptr)
    return;
  for (const std::string& phrase : ingest::ignored_in_cluster(workload)) {
    const bool needs_other_objects = phrase.find(" in ResourceClaim") != std::string::npos ||
                                     phrase.ends_with(" on pods of a PodGroup");
    if (!needs_other_objects) continue;
    Entry& entry =
        entries_.try_emplace(gang.source, Entry{workload.namespace_name, workload.origin})
            .first->second;
    if (entry.notes.emplace(ingest::not_honoured_text(phrase), false).second)
      changed_.insert(gang.source);
  }
}

bool ManifestWarnings::is_meant_for_tessera(const Entry& entry) const {
  if (entry.origin.kind == "Pod") return true;
  // Any job may name a claim. One with an owner was made from a template, which gets the warning.
  if (entry.origin.kind.starts_with("ResourceClaim")) return !entry.has_owner;
  const auto gang = gangs_.find(record_name(entry.namespace_name, entry.origin).key());
  const bool has_gang = gang != gangs_.end();
  if (has_gang && gang->second->finished()) return false;
  if (has_gang && gang->second->managed) return true;
  const Job* job = mirror_.job(entry.namespace_name, entry.origin);
  if (job == nullptr || entry.has_owner) return false;
  // A suspended job with a misspelled queue label would wait forever.
  return job->managed || (job->suspended && mirror_.options().kueue == KueueState::kReplaced);
}

std::vector<Event> ManifestWarnings::take(bool all) {
  if (all) changed_.merge(postponed_);
  std::vector<Event> events;
  for (const std::string& key : std::exchange(changed_, {})) {
    Entry& entry = entries_.at(key);
    if (!is_meant_for_tessera(entry)) {
      postponed_.insert(key);
      continue;
    }
    for (auto& [note, was_sent] : entry.notes) {
      if (was_sent) continue;
      was_sent = true;
      events.push_back({entry.namespace_name, entry.origin, "ManifestWarning", note, true,
                        "tessera-" + std::to_string(core::text_hash(entry.origin.uid + note))});
    }
  }
  return events;
}

}  // namespace tessera::kubernetes
