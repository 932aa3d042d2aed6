// SPDX-License-Identifier: Apache-2.0
// The canonical text of model values: one line of JSON with sorted keys, whole numbers and no white
// space. Values equal to their default are left out. It holds names and explicit domains only: no
// interned ids, no positions in trees, and no measured figures.
//
// Equal values have equal texts. The server stores these texts in its journal, and the decision
// hash is made over them. Texts are UTF-8, as ingest/ reads them.
#pragma once

#include <string>
#include <string_view>

#include "model/cycle_record.h"
#include "model/workload_state.h"

namespace tessera::core {

/// Appends what the cycle decided: the record without its inputs. The decision hash is made
/// over these texts.
void append_decisions_text(const CycleRecord& record, std::string& text);

/// The text of an Input, Workload, Admission, PodRecord,
/// WorkloadState, StoredObject, UseRecord, GangOrder, InheritedUse, BudgetChanges, HandoverList.
template <class T>
std::string text_of_value(const T& value);
/// Takes one of the last six off the front of a text that this program wrote. False:
/// it is none.
template <class T>
bool read_value(std::string_view& text, T& out);

/// Returns nothing unless the text is a UseRecord whose numbers are in their ranges.
std::optional<UseRecord> read_use_record(std::string_view text);

}  // namespace tessera::core
