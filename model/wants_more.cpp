// SPDX-License-Identifier: Apache-2.0
#include "model/wants_more.h"

namespace tessera::core {

bool wants_more(const Workload& workload, const Admission& held) {
  if ((!workload.gang.is_tree() && !workload.elastic) || held.is_delayed()) return false;
  return held.pods() < workload.total_pods() && !held.has_open_slots();
}

}  // namespace tessera::core
