// SPDX-License-Identifier: Apache-2.0
// WrittenPod: the two halves of a pod template or of a Pod, with their field paths.
#pragma once

#include <string>
#include <string_view>

#include "model/document/value.h"

namespace tessera::ingest {

struct WrittenPod {
  reader::Value metadata, spec;
  const std::string &metadata_path, &spec_path;
  std::string_view role = {};  // of a template: the name that its controller puts into a label
};

}  // namespace tessera::ingest
