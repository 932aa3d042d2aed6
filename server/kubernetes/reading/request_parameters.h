// SPDX-License-Identifier: Apache-2.0
// The parameters that the annotations of a job or a pod give to its ProvisioningRequest.
#pragma once

#include <map>
#include <string>

#include "model/document/value.h"

namespace tessera::kubernetes {

using RequestParameters = std::map<std::string, std::string>;

inline RequestParameters request_parameters_in(reader::Value metadata) {
  constexpr std::string_view kPrefix = "provreq.kueue.x-k8s.io/";
  RequestParameters all;
  for (reader::Value each = metadata["annotations"].first(); each; each = each.next()) {
    if (each.key().starts_with(kPrefix))
      all.emplace(each.key().substr(kPrefix.size()), each.text());
  }
  return all;
}

}  // namespace tessera::kubernetes
