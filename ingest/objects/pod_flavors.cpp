// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/pod_flavors.h"

#include <algorithm>

namespace tessera::ingest {

std::string flavors_text(const core::ResourceFlavors& flavors) {
  std::string text;
  for (const auto& [resource, flavor] : flavors)
    text.append(text.empty() ? "" : ",").append(resource.view()).append("=").append(flavor.view());
  return text;
}

core::ResourceFlavors flavors_in(std::string_view text) {
  core::ResourceFlavors flavors;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view pair = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(rest.size(), pair.size() + 1));
    if (const std::size_t at = pair.find('='); at != std::string_view::npos)
      flavors.set(topology::Symbol(pair.substr(0, at)), topology::Symbol(pair.substr(at + 1)));
  }
  return flavors;
}

}  // namespace tessera::ingest
