// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/leading/role_label.h"

#include "server/kubernetes/ports/resource.h"

namespace tessera::kubernetes {

void RoleLabel::set(bool leads) {
  if (pod_.empty()) return;
  actor_->post([this, leads] {
    leads_ = leads;
    if (!is_writing_) write();
  });
}

void RoleLabel::write() {
  is_writing_ = written_ != leads_;
  if (!is_writing_) return;
  written_.reset();  // A request that fails may still take effect.
  const Name name = Name::of_key(pod_);
  const std::string role = leads_ ? "leader" : "standby";
  api_.send({"patch", "pods", pod_resource().path(name.namespace_name, name.name),
             R"({"metadata":{"labels":{"tessera.dev/role":")" + role + R"("}}})", kMergePatch},
            actor_, [this, sent = leads_](Answer& answer) {
              if (!answer.ok())
                return actor_->post_after(backoff_.next(runtime_, answer), [this] { write(); });
              backoff_ = {};
              written_ = sent;
              write();
            });
}

}  // namespace tessera::kubernetes
