// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/sources.h"

#include <algorithm>
#include <utility>

#include "server/kubernetes/reading/volumes.h"
#include "server/objects/unreadable_queues.h"
#include "server/service/log.h"
#include "topology/text/wording.h"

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
  awaited_ = true;
  ask_again_ = asking_;
  refresh();
}

void Sources::refresh() {
  if (std::exchange(asking_, true)) return;
  ports_.asker->post([this] {
    const auto call = [this](Request request) {
      return ports_.reflector.api.call(std::move(request));
    };
    ports_.reflector.actor->post([this, found = kubernetes::discover(call)] {
      // A group is skipped only if it fails twice.
      if (found && (found->failures.size() <= found_.failures.size() || backoff_.failures() > 0))
        return take(*found);
      const std::int64_t pause =
          backoff_.next(ports_.reflector.runtime, found ? Answer() : found.error());
      ports_.reflector.actor->post_after(pause, [this] {
        asking_ = ask_again_ = false;
        refresh();
      });
    });
  });
}

void Sources::take(Discovery found) {
  backoff_ = {};
  asking_ = awaited_ = false;
  for (const Discovery::Failure& failure : found.failures) {
    const auto is_of_it = [&](const auto& each) {
      return each.group == failure.group && each.version == failure.version;
    };
    if (std::none_of(found_.failures.begin(), found_.failures.end(), is_of_it))
      server::write_log(server::LogLevel::kWarning, failure.text());
    // Its kinds stay as they were, because their objects have not been deleted.
    for (const Resource& known : found_.served) {
      if (!is_of_it(known)) continue;
      std::erase_if(found.served,
                    [&](const Resource& each) { return each.stored == known.stored; });
      found.served.push_back(known);
    }
  }
  found_ = std::move(found);
  ports_.discovered(found_);
  wanted_ = found_.served;
  // The mirror keeps these itself, so the scheduler gets none.
  std::erase_if(wanted_, [](const Resource& each) { return each.stored->is_of_volumes(); });
  wanted_.push_back(
      {"apiextensions.k8s.io", "v1", "CustomResourceDefinition", "customresourcedefinitions"});
  wanted_.insert(wanted_.end(), further_.begin(), further_.end());
  if (!observes_) {
    std::erase_if(wanted_, [this](const Resource& each) {
      return each.stored == &live::workload_kind() && !reads_workloads_;
    });
    wanted_.push_back(gang_resource());
    wanted_.push_back({"policy", "v1", "PodDisruptionBudget", "poddisruptionbudgets"});
    wanted_.insert(wanted_.end(), Volumes::resources().begin(), Volumes::resources().end());
  }
  follow();
  if (std::exchange(ask_again_, false)) return discover();
  ports_.followed();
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
    // How a job or a pod is read depends on its Gang.
    if (is_member(resource) && !members_ && resource != gang_resource()) continue;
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

void Sources::catch_up_members() {
  for (const auto& [name, reflector] : reflectors_) {
    if (is_member(reflector->resource())) reflector->catch_up();
  }
}

void Sources::drop_unlisted_members() {
  for (const auto& [name, reflector] : reflectors_) {
    if (!is_member(reflector->resource()) || reflector->state() == Reflector::State::kListed)
      continue;
    reflector->end();
    reflector->list();
  }
}

bool Sources::loaded() const {
  return !awaited_ && !reflectors_.empty() &&
         std::all_of(reflectors_.begin(), reflectors_.end(), [](const auto& each) {
           const Reflector::State state = each.second->state();
           return state == Reflector::State::kListed || (state == Reflector::State::kUnavailable &&
                                                         !is_essential(each.second->resource()));
         });
}

std::string Sources::trouble() const {
  constexpr std::int64_t kStaleAge = 90 * kSecond;
  if (!observes_ && !found_.missing_gang_field.empty())
    return "the installed definition of Gang lacks status." + found_.missing_gang_field +
           ": run `tessera update-crd`";
  for (const auto& [name, reflector] : reflectors_) {
    if (!is_essential(reflector->resource())) continue;
    if (reflector->is_failing()) return name + " cannot be listed: " + reflector->failure();
    if (reflector->age() > kStaleAge) return name + " have not been read for 90 seconds";
  }
  return {};
}

bool Sources::has_outdated_pods() const {
  const Reflector* pods = find(pod_resource());
  return pods != nullptr && pods->is_listing();
}

std::map<std::string, std::string> Sources::unavailable() const {
  std::map<std::string, std::string> all;
  for (const auto& [name, reflector] : reflectors_) {
    if (reflector->state() != Reflector::State::kUnavailable && !reflector->is_failing()) continue;
    const live::ApiKind* kind = reflector->resource().stored;
    all[kind == nullptr ? name : kind->resource()] = reflector->failure();
  }
  if (!has_skipped_groups()) return all;
  for (const live::ApiKind* kind : live::api_kinds()) {
    if (found_.hides(*kind)) all[kind->resource()] = "the discovery of its group fails";
  }
  return all;
}

bool Sources::is_denied(const std::string& kind) const {
  const auto found = reflectors_.find(kind);
  return found != reflectors_.end() && found->second->is_denied();
}

server::Visibility Sources::visibility() const {
  server::Visibility out;
  const std::map<std::string, std::string> missing = unavailable();
  if (missing.empty()) return out;
  for (const live::ApiKind* kind : live::api_kinds()) {
    if (!missing.contains(kind->resource())) continue;
    if (kind->is_claim()) out.sees_claims = false;
    if (live::defines_queues(*kind)) out.unreadable.insert(kind->resource());
  }
  return out;
}

std::map<std::string, std::int64_t> Sources::ages() const {
  std::map<std::string, std::int64_t> all;
  for (const auto& [name, reflector] : reflectors_) all[name] = reflector->age();
  return all;
}

std::string Sources::progress() const {
  std::int64_t nodes = 0, pods = 0, others = 0;
  for (const auto& [name, reflector] : reflectors_)
    (name == "nodes" ? nodes : name == "pods" ? pods : others) += std::ssize(*reflector);
  return counted(nodes, "node", "nodes") + ", " + counted(pods, "pod", "pods") + " and " +
         counted(others, "other object", "other objects");
}

Reflector* Sources::find(const Resource& resource) const {
  const auto found = reflectors_.find(resource.name());
  return found == reflectors_.end() ? nullptr : found->second.get();
}

}  // namespace tessera::kubernetes
