// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/sources.h"

#include <algorithm>
#include <utility>

#include "server/kubernetes/discovery.h"

namespace tessera::kubernetes {
namespace {

bool is_member(const Resource& resource) {
  return resource == gang_resource() ||
         (resource.stored != nullptr && resource.stored->part == live::ApiKind::Part::kMember);
}

bool is_essential(const Resource& resource) {
  return resource == gang_resource() || resource == pod_resource() || resource.is("", "Node");
}

}  // namespace

void Sources::discover() {
  if (std::exchange(asking_, true)) {
    ask_again_ = true;
    return;
  }
  ports_.asker->post([this] {
    ports_.reflector.actor->post([this, found = kubernetes::discover(ports_.reflector.api)] {
      if (found) return take(*found);
      ports_.reflector.actor->post_after(backoff_.next(found.error()), [this] {
        asking_ = ask_again_ = false;
        discover();
      });
    });
  });
}

void Sources::take(std::vector<Resource> served) {
  backoff_ = {};
  asking_ = false;
  ports_.discovered(served);
  wanted_ = std::move(served);
  wanted_.push_back(
      {"apiextensions.k8s.io", "v1", "CustomResourceDefinition", "customresourcedefinitions"});
  if (!observes_) {
    std::erase_if(wanted_,
                  [](const Resource& each) { return each.stored == &live::workload_kind(); });
    wanted_.push_back(gang_resource());
    wanted_.push_back({"", "v1", "PersistentVolumeClaim", "persistentvolumeclaims"});
  }
  follow();
  if (std::exchange(ask_again_, false)) return discover();
  ports_.reflector.state_changed();
}

void Sources::follow() {
  std::erase_if(reflectors_, [&](const auto& each) {
    const bool stays = std::any_of(wanted_.begin(), wanted_.end(), [&](const Resource& wanted) {
      return wanted.name() == each.first;
    });
    if (stays || is_essential(each.second->resource())) return false;
    each.second->end();
    return true;
  });
  for (const Resource& resource : wanted_) {
    if (is_member(resource) && !members_) continue;
    std::shared_ptr<Reflector>& reflector = reflectors_[resource.name()];
    if (!reflector) {
      (reflector = std::make_shared<Reflector>(resource, ports_.reflector))->list();
    } else if (reflector->resource() != resource) {
      reflector->list_as(resource);
    }
  }
}

void Sources::list_members() {
  for (const auto& [name, reflector] : reflectors_) {
    if (is_member(reflector->resource())) reflector->list();
  }
  members_ = true;
  follow();
}

bool Sources::loaded() const {
  return !asking_ && !reflectors_.empty() &&
         std::all_of(reflectors_.begin(), reflectors_.end(), [](const auto& each) {
           const Reflector::State state = each.second->state();
           return state == Reflector::State::kListed || (state == Reflector::State::kUnavailable &&
                                                         !is_essential(each.second->resource()));
         });
}

bool Sources::shows_claims() const {
  return std::none_of(reflectors_.begin(), reflectors_.end(), [](const auto& each) {
    const live::ApiKind* kind = each.second->resource().stored;
    return kind != nullptr && kind->is_claim() &&
           each.second->state() == Reflector::State::kUnavailable;
  });
}

Reflector* Sources::find(const Resource& resource) const {
  const auto found = reflectors_.find(resource.name());
  return found == reflectors_.end() ? nullptr : found->second.get();
}

}  // namespace tessera::kubernetes
