// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/domain_watch.h"

#include "model/nvlink_domains.h"

namespace tessera::server {

std::string DomainWatch::note(const live::GangPtr& before, const live::GangPtr& after,
                              live::ObjectStore& objects) {
  const auto claims = [](const live::GangPtr& gang) {
    return gang && gang->admission && !gang->workload->claimed_domain.empty();
  };
  if (!claims(before) && !claims(after)) return {};
  if (!gangs_) {
    gangs_.emplace();
    for (const auto& [key, gang] : objects.gangs().all()) {
      if (claims(gang)) (*gangs_)[gang->workload->claimed_domain][key] = gang;
    }
  }
  if (claims(before)) {
    auto& own = (*gangs_)[before->workload->claimed_domain];
    own.erase(before->workload->key());
    if (own.empty()) gangs_->erase(before->workload->claimed_domain);
  }
  if (!claims(after)) return {};
  auto& all = (*gangs_)[after->workload->claimed_domain];
  all[after->workload->key()] = after;
  const auto level = core::nvlink_level_of(*objects.cluster().definitions());
  if (!level || all.size() < 2 || (before && before->admission == after->admission)) return {};
  core::DomainNames domains;
  const auto add = [&](const core::WorkloadState& gang) {
    core::add_claiming_domains(
        *gang.workload, *gang.admission, *level,
        [&](topology::Symbol host) { return objects.cluster().node_of(host); }, domains);
  };
  if (claims(before)) add(*before);
  for (const auto& [key, gang] : all) {
    if (gang != after) add(*gang);
  }
  const std::size_t known = domains.size();
  add(*after);
  // A gang that is new also hears of a split that exists already.
  return domains.size() > 1 && (domains.size() > known || !claims(before))
             ? core::split_warning(after->workload->claimed_domain, domains)
             : "";
}

}  // namespace tessera::server
