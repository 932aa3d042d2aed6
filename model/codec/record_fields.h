// SPDX-License-Identifier: Apache-2.0
// The fields of the record of a cycle in the canonical text: see fields.h.
#pragma once

#include "model/codec/input_fields.h"
#include "model/served_gang.h"
#include "model/stored_object.h"

namespace tessera::core {

template <>
inline constexpr auto kFields<CycleRecord> = fields<CycleRecord>(
    field("admitted", &CycleRecord::admitted), field("changes", &CycleRecord::changes),
    field("cycle", &CycleRecord::cycle), field("evicted", &CycleRecord::evicted),
    field("finished", &CycleRecord::finished), field("firstInput", &CycleRecord::first_input),
    undecided("hash", &CycleRecord::hash), undecided("inputs", &CycleRecord::inputs),
    field("now", &CycleRecord::now, INT64_MIN), field("planned", &CycleRecord::planned),
    field("recovers", &CycleRecord::recovers), field("refused", &CycleRecord::refused));

template <>
inline constexpr auto kFields<GangEdits> = fields<GangEdits>(
    field("active", &GangEdits::active, true), field("priority", &GangEdits::priority),
    field("status", &GangEdits::status), field("text", &GangEdits::text));
template <>
inline constexpr auto kFields<ServedGang> = fields<ServedGang>(
    field("admission", &ServedGang::admission), field("admissions", &ServedGang::admissions),
    field("checks", &ServedGang::checks), field("clusterQueue", &ServedGang::cluster_queue),
    field("deactivated", &ServedGang::deactivated), field("edits", &ServedGang::edits),
    field("evicting", &ServedGang::evicting), field("eviction", &ServedGang::eviction),
    field("expired", &ServedGang::expired), field("generation", &ServedGang::generation, 1),
    field("given", &ServedGang::given), field("message", &ServedGang::message),
    field("ofPods", &ServedGang::of_pods), field("queuedAt", &ServedGang::queued_at, INT64_MIN),
    field("reason", &ServedGang::reason), field("requeueAt", &ServedGang::requeue_at, INT64_MIN),
    field("requeues", &ServedGang::requeues), field("runs", &ServedGang::runs),
    field("since", &ServedGang::since), field("source", &ServedGang::source),
    field("started", &ServedGang::started), field("stored", &ServedGang::stored),
    field("theirs", &ServedGang::theirs), field("version", &ServedGang::version),
    field("workload", &ServedGang::workload));
template <>
inline constexpr auto kFields<StoredObject> = fields<StoredObject>(
    field("anew", &StoredObject::anew), field("apiVersion", &StoredObject::api_version),
    field("created", &StoredObject::created), field("deleted", &StoredObject::deleted),
    field("edit", &StoredObject::edit), field("fact", &StoredObject::fact),
    field("generation", &StoredObject::generation), field("kind", &StoredObject::kind),
    field("name", &StoredObject::name), field("namespace", &StoredObject::namespace_name),
    field("node", &StoredObject::node), field("pod", &StoredObject::pod),
    field("ready", &StoredObject::ready), field("sizes", &StoredObject::sizes),
    field("ties", &StoredObject::ties), field("uid", &StoredObject::uid),
    field("version", &StoredObject::version));

}  // namespace tessera::core
