// SPDX-License-Identifier: Apache-2.0
#include "model/pod_record.h"

#include <algorithm>

namespace tessera::core {

std::size_t PodList::find(const PodName& name) const {
  const auto at = std::lower_bound(pods_.begin(), pods_.end(), name, ByPodName());
  return at != pods_.end() && (*at)->key() == name ? static_cast<std::size_t>(at - pods_.begin())
                                                   : size();
}

void PodList::push_back(PodRecord pod) {
  pods_.push_back(std::make_shared<PodRecord>(std::move(pod)));
}

PodRecord& PodList::edit(std::size_t position) {
  const auto copy = std::make_shared<PodRecord>(*pods_[position]);
  pods_[position] = copy;
  return *copy;
}

void PodList::sort() { std::sort(pods_.begin(), pods_.end(), ByPodName()); }

}  // namespace tessera::core
