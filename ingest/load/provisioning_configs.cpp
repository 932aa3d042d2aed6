// SPDX-License-Identifier: Apache-2.0
#include "ingest/load/provisioning_configs.h"

#include <algorithm>

#include "ingest/fields/field_tables.h"
#include "ingest/fields/field_text.h"
#include "ingest/fields/metadata.h"
#include "topology/text/nearest.h"

namespace tessera::ingest {

bool ProvisioningConfigs::take(ReadContext& context, FieldCheck& fields, ObjectHeader header,
                               reader::Value root) {
  constexpr std::string_view kKind = "ProvisioningRequestConfig";
  static constexpr std::string_view kFields = R"(@object spec{managedResources parameters
      podSetMergePolicy podSetUpdates{nodeSelector[key valueFromProvisioningClassDetail]}
      provisioningClassName retryStrategy{backoffBaseSeconds backoffLimitCount backoffMaxSeconds}})";
  if (header.group != "kueue.x-k8s.io") return false;
  const reader::Value spec = root["spec"], named = spec["parameters"]["name"];
  if (header.kind == "AdmissionCheck" && spec["parameters"]["kind"].text() == kKind)
    references_.emplace_back(named.text(), context.where(header, named, "spec.parameters.name"));
  if (header.kind != kKind) return false;
  if (!read_metadata(context, header, root, false, HeaderParts::kIdentity)) return true;
  names_.push_back(header.name);
  fields.check(field_tree_of(kFields), header, root);
  if (spec["provisioningClassName"].text().empty())
    context.warning(header, spec ? spec : root, "spec.provisioningClassName",
                    "is missing, so no nodes can be requested");
  return true;
}

void ProvisioningConfigs::finish(ReadContext& context) const {
  Speller speller;
  for (const auto& [name, where] : references_) {
    if (names_.empty() || std::find(names_.begin(), names_.end(), name) != names_.end()) continue;
    context.warnings.push_back({ErrorCode::kInvalidInput,
                                "ProvisioningRequestConfig " + ingest::in_quotes(name) +
                                    " is not in the input" + speller.did_you_mean(name, names_),
                                where});
  }
}

}  // namespace tessera::ingest
