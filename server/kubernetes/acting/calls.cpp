// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/calls.h"

#include <utility>

namespace tessera::kubernetes {

void read_again(ApiClient& api, Sources& sources, const ActorPtr& actor, const Resource& resource,
                const Name& name, std::function<void(const Answer&)> done) {
  const Reflector* known = sources.find(resource);
  api.send({"get", resource.name(), resource.path(name.namespace_name, name.name)}, actor,
           [&sources, resource, name, uid = known == nullptr ? 0 : known->uid_hash(name),
            done = std::move(done)](Answer& answer) {
             Reflector* reflector = sources.find(resource);
             if (reflector != nullptr && answer.ok())
               reflector->take_answer(std::move(answer.body));
             if (reflector != nullptr && answer.code == 404) reflector->take_absence(name, uid);
             done(answer);
           });
}

bool Calls::may_send(const std::string& purpose) {
  const auto found = attempts_.find(purpose);
  if (found == attempts_.end()) return true;
  return found->second.number == 0 && is_past(found->second.not_before);
}

bool Calls::is_past(std::int64_t time) {
  if (now() >= time) return true;
  wake_at(time);
  return false;
}

bool Calls::is_under_way(const std::string& purpose) const {
  const auto found = attempts_.find(purpose);
  return found != attempts_.end() && found->second.number != 0;
}

void Calls::send(const std::string& purpose, Call call) {
  Attempt& attempt = attempts_[purpose];
  attempt.serial = ++serials_;
  attempt.background = call.request.lane == Lane::kBackground;
  ++under_way_;
  in_background_ += attempt.background ? 1 : 0;
  Request request = std::move(call.request);
  const auto resource =
      call.resource == nullptr ? nullptr : std::make_shared<Resource>(*call.resource);
  call.resource = resource.get();
  attempt.number = api_.send(std::move(request), actor_,
                             [weak = weak_from_this(), purpose, serial = attempt.serial, resource,
                              kept = std::make_shared<Call>(std::move(call))](Answer& answer) {
                               if (const auto self = weak.lock())
                                 self->hear(purpose, serial, *kept, answer);
                             });
}

void Calls::hear(const std::string& purpose, std::uint64_t serial, const Call& call,
                 Answer& answer) {
  Reflector* reflector = call.resource == nullptr ? nullptr : sources_.find(*call.resource);
  if (reflector != nullptr && answer.ok()) reflector->take_answer(answer.body);
  if (call.answered) call.answered(answer);
  const bool stale =
      answer.ok() ? call.reads_back : answer.code == 404 || answer.code == 409 || answer.rejected();
  if (reflector == nullptr || !stale) return finish(purpose, serial, answer);
  read_again(api_, sources_, actor_, *call.resource, call.name,
             [weak = weak_from_this(), purpose, serial, answer](const Answer& read) {
               if (const auto self = weak.lock())
                 self->finish(purpose, serial, read.ok() || read.code == 404 ? answer : read);
             });
}

void Calls::end(Attempt& attempt) {
  attempt.number = attempt.serial = 0;
  --under_way_;
  in_background_ -= attempt.background ? 1 : 0;
}

void Calls::finish(const std::string& purpose, std::uint64_t serial, const Answer& answer) {
  const auto found = attempts_.find(purpose);
  if (found != attempts_.end() && found->second.serial == serial) {
    Attempt& attempt = found->second;
    end(attempt);
    const bool first_conflict = answer.code == 409 && attempt.backoff.failures() == 0;
    const std::int64_t pause = attempt.backoff.next(runtime_, answer);
    attempt.not_before = now() + (first_conflict ? 0 : pause);
    if (answer.ok()) attempts_.erase(found);
  }
  wake_();
}

void Calls::drop_background(const std::string& purpose) {
  const auto found = attempts_.find(purpose);
  if (found == attempts_.end() || found->second.number == 0 || !found->second.background) return;
  api_.cancel(found->second.number);
  end(found->second);
}

void Calls::sweep() {
  const std::int64_t old = now() - 60 * kSecond;
  std::erase_if(attempts_, [&](const auto& each) {
    return each.second.number == 0 && each.second.not_before < old;
  });
}

void Calls::wake_at(std::int64_t time) {
  if (time >= due_) return;
  due_ = time;
  actor_->post_after(std::max<std::int64_t>(0, time - now()), [weak = weak_from_this(), time] {
    const auto self = weak.lock();
    if (!self || self->due_ != time) return;
    self->due_ = INT64_MAX;
    self->wake_();
  });
}

std::function<void()> Calls::in_actor(std::function<void()> call) {
  return [actor = actor_, weak = weak_from_this(), call = std::move(call)] {
    actor->post([weak, call] {
      if (const auto self = weak.lock()) call();
    });
  };
}

}  // namespace tessera::kubernetes
